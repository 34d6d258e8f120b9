// See dir_history.h.
#include "cmd/daemon/disks/dir_history.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/disk/error_policy.h"

namespace kronika::cmd {
namespace {

constexpr DirHistory::Clock::duration kTakeBackPauseMin = std::chrono::seconds(5);
constexpr DirHistory::Clock::duration kTakeBackPauseMax = std::chrono::hours(1);

}  // namespace

bool DirHistory::NoteFailure(const Error& error) {
  const auto id = broker::FurtherDirOf(error, specs_);
  // kBusy: the process lacks descriptors.
  if (!id || RestartMayHelp(error) || error.code == ErrorCode::kBusy) return false;
  OfPath& noted = paths_[specs_[*id].path];
  if (!noted.problem.empty()) return true;
  noted.problem =
      fmt::format("it has failed ({}); unmount its disk, repair or replace it, and mount it again",
                  error.Describe());
  noted.waits_for_unmount = true;
  return true;
}

void DirHistory::NoteUnusable(const std::string& path, std::string problem) {
  paths_[path].problem = std::move(problem);
}

void DirHistory::NoteUnmounted(const std::string& path) {
  paths_[path].waits_for_unmount = false;
}

std::string DirHistory::ProblemOf(const std::string& path) const {
  return paths_.contains(path) ? paths_.at(path).problem : "";
}

bool DirHistory::WaitsForUnmount(const std::string& path) const {
  return paths_.contains(path) && paths_.at(path).waits_for_unmount;
}

bool DirHistory::TryTakeBack(const std::string& path, Clock::time_point now) {
  OfPath& noted = paths_[path];
  if (now < noted.taken_back + noted.pause) return false;
  const bool was_stable = now > noted.taken_back + 2 * kTakeBackPauseMax;
  const auto pause = was_stable ? Clock::duration::zero() : 2 * noted.pause;
  noted = {.taken_back = now, .pause = std::clamp(pause, kTakeBackPauseMin, kTakeBackPauseMax)};
  return true;
}

}  // namespace kronika::cmd
