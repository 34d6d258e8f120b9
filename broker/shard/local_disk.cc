// See local_disk.h.
#include "broker/shard/local_disk.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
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

LocalDisk::LocalDisk(const Environment& environment)
    : loop_(environment.loop),
      refusal_elsewhere_(environment.refusal_elsewhere),
      // The journal is overwritten in place, and goes on without a further file.
      journal_calls_(loop_, environment.log, {.waits_for_room = false, .stop = environment.stop}),
      segment_calls_(loop_, environment.log, {.stop = environment.stop}),
      store_calls_(loop_, environment.log, {.stop = environment.stop}),
      journal_(MonitorFiles(environment.journal, journal_calls_)),
      segments_(
          MonitorFiles(environment.segments, segment_calls_,
                       {[this](SpaceInfo& space) { NoteShortage(space); }, IsNewCopyOfSegment})),
      monitored_store_(MonitorKv(environment.store, store_calls_)) {}

// A refusal counts from its second sighting, so that a single one moves no leader and ends no
// deleted topic.
void LocalDisk::NoteShortage(SpaceInfo& space) {
  std::optional<Error> refusal = segment_calls_.RoomRefusal();
  if (!refusal && refusal_elsewhere_) refusal = refusal_elsewhere_();
  if (!refusal) refusal = store_.Obstacle();
  const bool is_refused = refusal && refusal->code == ErrorCode::kNoSpace;
  shortage_.reset();
  if (!std::exchange(was_refused_, is_refused) || !is_refused) return;
  shortage_ = {LackingResource(*refusal, space), refusal->where + ": " + refusal->text};
  space.shortage = shortage_->Describe();
}

bool LocalDisk::CheckpointIsOverdue(Duration stalled) const {
  if (store_.Obstacle()) return false;
  if (store_calls_.Stalled() > kDiskPatience) return true;
  if (stalled <= kDiskPatience || segment_calls_.HasWaitingCalls()) return false;
  // One partition may have thousands of segments to sync.
  return std::max(segment_calls_.Idle(), segment_calls_.Stuck()) > kDiskPatience;
}

LocalDisk::NamedCall LocalDisk::OldestCall(bool of_others) const {
  NamedCall out;
  for (const NamedCall& each : {NamedCall{journal_calls_.Oldest(of_others), ""},
                                NamedCall{segment_calls_.Oldest(of_others), "topics/"},
                                NamedCall{store_calls_.Oldest(of_others), "store/"}}) {
    if (each.call != nullptr && (out.call == nullptr || each.call->began < out.call->began))
      out = each;
  }
  return out;
}

void LocalDisk::Observe(const Work& work, Symptoms& out) {
  out.segment_write_overdue =
      segment_calls_.Stalled() > (work.run_is_overdue ? kRunPatience : kDiskPatience);
  out.checkpoint_overdue = CheckpointIsOverdue(work.checkpoint_stalled);
  out.shortage = shortage_;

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
