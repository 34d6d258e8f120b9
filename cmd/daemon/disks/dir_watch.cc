// See dir_watch.h.
#include "cmd/daemon/disks/dir_watch.h"

#include <algorithm>
#include <utility>

#include "cmd/daemon/disks/dir_access.h"

namespace kronika::cmd {
namespace {

constexpr Duration kDirPollPeriod = std::chrono::milliseconds(500);

}  // namespace

DirWatch::DirWatch(Loop& loop, Log& log, const FurtherDirs& dirs, DirHistory& history,
                   std::function<void(const std::string&)> on_usable)
    : log_(log),
      owner_(dirs.owner()),
      specs_(dirs.specs()),
      history_(history),
      on_usable_(std::move(on_usable)),
      scope_(loop) {
  for (std::string& path : dirs.UnusedPaths()) watched_.push_back({.path = std::move(path)});
  if (!watched_.empty()) Poll();
}

void DirWatch::Poll() {
  for (Watched& watched : watched_) TakeResult(watched);
  std::string usable;
  // All that are ready share one restart.
  for (const Watched& watched : watched_) {
    if (IsUsable(watched) && history_.TryTakeBack(watched.path, DirHistory::Clock::now()))
      usable = watched.path;
  }
  if (!usable.empty()) return on_usable_(usable);
  for (Watched& watched : watched_) {
    if (!watched.job) StartJob(watched);
  }
  scope_.RunAfter(kDirPollPeriod, [this] { Poll(); });
}

void DirWatch::TakeResult(Watched& watched) {
  const std::optional<DirFinding> found = watched.job ? watched.job->Peek() : std::nullopt;
  if (!found) return;
  watched.job.reset();
  const bool is_stamped = found->kind == DirFinding::Kind::kStamped;
  // A prepared directory is a new disk, even if the change was too quick to be seen.
  const bool is_gone =
      is_stamped ? found->stamp.number == 0 : found->kind != DirFinding::Kind::kUnusable;
  if (is_gone && history_.WaitsForUnmount(watched.path)) {
    log_.Info("the failed disk of {} is unmounted; it is used again once it is back", watched.path);
    history_.NoteUnmounted(watched.path);
  }
  watched.usable_as.reset();
  if (is_stamped && watched.is_job_for_use && WhyStampIsRefused(owner_, *found).empty())
    watched.usable_as = found->stamp.number;
}

void DirWatch::StartJob(Watched& watched) const {
  watched.is_job_for_use = !history_.WaitsForUnmount(watched.path);
  watched.job.emplace([owner = owner_, path = watched.path,
                       is_for_use = watched.is_job_for_use](const ReportProgress& progress) {
    return is_for_use ? ExamineDirForUse(owner, path, progress) : ExamineDir(path);
  });
}

bool DirWatch::IsUsable(const Watched& watched) const {
  // A job that still runs may be hanging.
  if (!watched.usable_as || watched.job) return false;
  const broker::DataDirId number = *watched.usable_as;
  if (number == 0) return true;
  if (number < specs_.size() && specs_[number].is_online()) return false;
  return std::ranges::count(watched_, watched.usable_as, &Watched::usable_as) == 1;
}

}  // namespace kronika::cmd
