// See local_disk.h.
#include "broker/shard/local_disk.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <utility>

#include "base/disk/monitored_disk.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

constexpr Duration kRunPatience = std::chrono::seconds(10);
constexpr Duration kDiskPatience = std::chrono::minutes(1);
constexpr Duration kRestartPatience = std::chrono::minutes(4);
// Other calls free an inode now and then.
constexpr std::uint64_t kFewInodes = 16;

DiskResource LackingResource(const Error& refusal, const SpaceInfo& space) {
  if (refusal.system_code == EDQUOT) return DiskResource::kQuota;
  const bool lacks_inodes = space.total_inodes > 0 && space.free_inodes < kFewInodes &&
                            space.free_bytes >= kMayBeFullBelowBytes;
  return lacks_inodes ? DiskResource::kInodes : DiskResource::kBytes;
}

// The output of a compaction or a repair would keep the room that the logs are waiting for.
bool IsNewCopyOfSegment(std::string_view path) {
  const auto name = wal::ParseCompactedFileName(path.substr(path.rfind('/') + 1));
  return name && name->file == wal::SegmentFile::kLog;
}

}  // namespace

LocalDisk::SegmentDir::SegmentDir(const Environment& environment, DataDirId id, LocalDisk& owner)
    : calls(environment.loop, environment.log,
            {.stop = environment.stop,
             .root = id == kFirstDataDir ? "" : environment.placements->dirs()[id].segments_root(),
             .on_io_error =
                 id == kFirstDataDir ? std::function<void()>() : [this] { probe.Start(); }}),
      files(MonitorFiles(
          id == kFirstDataDir ? environment.segments : *environment.further_segments[id - 1], calls,
          {std::bind_front(&LocalDisk::NoteShortage, &owner, id), IsNewCopyOfSegment})),
      probe(environment.loop, *files, environment.stop) {}

LocalDisk::LocalDisk(const Environment& environment)
    : loop_(environment.loop),
      refusals_elsewhere_(environment.refusals_elsewhere),
      // The journal is overwritten in place, and goes on without a further file.
      journal_calls_(loop_, environment.log, {.waits_for_room = false, .stop = environment.stop}),
      store_calls_(loop_, environment.log, {.stop = environment.stop}),
      journal_(MonitorFiles(environment.journal, journal_calls_)),
      dirs_(environment.further_segments.size() + 1),
      monitored_store_(MonitorKv(environment.store, store_calls_)) {
  for (DataDirId id = 0; id < dirs_.size(); ++id) {
    if (id == kFirstDataDir || environment.further_segments[id - 1] != nullptr)
      dirs_[id] = std::make_unique<SegmentDir>(environment, id, *this);
  }
  if (!environment.placements) return;
  routed_ = std::make_unique<RoutedFiles>(
      loop_, dirs(), environment.placements,
      [this](DataDirId id, const std::string& folder) { dirs_[id]->calls.RecallFrom(folder); });
}

std::vector<Files*> LocalDisk::dirs() const {
  std::vector<Files*> out;
  out.reserve(dirs_.size());
  for (const auto& dir : dirs_) out.push_back(dir ? dir->files.get() : nullptr);
  return out;
}

bool LocalDisk::LacksInodes(DataDirId dir) const {
  return dirs_[dir]->shortage && dirs_[dir]->shortage->resource == DiskResource::kInodes;
}

RoomRefusals LocalDisk::room_refusals() const {
  RoomRefusals out;
  for (DataDirId id = 0; id < dirs_.size(); ++id) {
    if (auto refusal = dirs_[id] ? dirs_[id]->calls.RoomRefusal() : std::nullopt)
      out.emplace(id, *std::move(refusal));
  }
  return out;
}

// A refusal counts from its second sighting, so that a single one moves no leader and ends no
// deleted topic.
void LocalDisk::NoteShortage(DataDirId id, SpaceInfo& space) {
  RoomRefusals refusals = room_refusals();
  if (refusals_elsewhere_) refusals.merge(refusals_elsewhere_());
  if (auto obstacle = store_.Obstacle()) refusals.emplace(kFirstDataDir, *std::move(obstacle));
  const auto found = refusals.find(id);
  const bool is_refused = found != refusals.end() && found->second.code == ErrorCode::kNoSpace;
  SegmentDir& dir = *dirs_[id];
  dir.shortage.reset();
  if (!std::exchange(dir.was_refused, is_refused) || !is_refused) return;
  const Error& refusal = found->second;
  dir.shortage = {LackingResource(refusal, space), refusal.where + ": " + refusal.text};
  space.shortage = dir.shortage->Describe();
}

bool LocalDisk::CheckpointIsOverdue(Duration stalled) const {
  if (store_.Obstacle()) return false;
  if (store_calls_.Stalled() > kDiskPatience) return true;
  if (stalled <= kDiskPatience) return false;
  Duration idle = Duration::max();
  Duration stuck = Duration::zero();
  for (const auto& dir : dirs_) {
    if (!dir) continue;
    if (dir->calls.HasWaitingCalls()) return false;
    idle = std::min(idle, dir->calls.Idle());
    stuck = std::max(stuck, dir->calls.Stuck());
  }
  // One partition may have thousands of segments to sync.
  return std::max(idle, stuck) > kDiskPatience;
}

LocalDisk::NamedCall LocalDisk::OldestCall(bool of_others) const {
  NamedCall out;
  const auto consider = [&](const DiskMonitor& calls, std::string_view folder) {
    const OpenCall* call = calls.Oldest(of_others);
    if (call != nullptr && (out.call == nullptr || call->began < out.call->began))
      out = {call, folder};
  };
  consider(journal_calls_, "");
  consider(dirs_.front()->calls, "topics/");
  for (const auto& dir : dirs_ | std::views::drop(1)) {
    if (dir) consider(dir->calls, dir->calls.options().root);
  }
  consider(store_calls_, "store/");
  return out;
}

void LocalDisk::Observe(const Work& work, Symptoms& out) {
  const Duration patience = work.run_is_overdue ? kRunPatience : kDiskPatience;
  out.segment_write_overdue = std::ranges::any_of(
      dirs_, [patience](const auto& dir) { return dir && dir->calls.Stalled() > patience; });
  out.checkpoint_overdue = CheckpointIsOverdue(work.checkpoint_stalled);
  out.shortage.reset();
  for (const auto& dir : dirs_) {
    if (dir && !out.shortage) out.shortage = dir->shortage;
  }

  const auto is_old = [this](const NamedCall& each) {
    return each.call != nullptr && loop_.Now() - each.call->began > std::chrono::seconds(1);
  };
  NamedCall oldest = OldestCall(false);
  if (!is_old(oldest)) oldest = OldestCall(true);
  if (is_old(oldest)) {
    out.oldest_call = fmt::format("{} of {}{}, for {} s", oldest.call->call.verb, oldest.folder,
                                  *oldest.call->call.path,
                                  (loop_.Now() - oldest.call->began) / std::chrono::seconds(1));
  }

  const bool is_unexplained = out.checkpoint_overdue && !is_old(oldest);
  // A standstill of the process does not count.
  const Duration passed =
      std::min(loop_.Now() - std::exchange(observed_at_, loop_.Now()), FitnessJudge::kPeriod);
  stalled_without_calls_ = is_unexplained ? stalled_without_calls_ + passed : Duration();
  if (stalled_without_calls_ < kRestartPatience) return;
  store_calls_.options().stop({ErrorCode::kTimedOut,
                               "no progress for five minutes, although the disk has completed "
                               "every call; the next start replays the journal",
                               "checkpoint"});
}

}  // namespace kronika::broker
