// The upkeep of a replica's segments: retention, compaction, and freeing the files that they leave.
//
// On the shard's loop. Each replica compacts its own files by itself: which records are left may
// differ between replicas, what a reader of them knows in the end does not.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/model/deletion_gate.h"
#include "broker/partition/replica_log.h"

namespace kronika::broker {

// What retention lets go now, of an open log's segments; none where the topic keeps all.
std::optional<wal::Expiry> PlanLocalRetention(const ReplicaLog& log, const DeletionPermit& permit);

// What compaction may and should do now; none where the topic's policy does not have it, or while
// a pass is under way.
std::optional<wal::CleaningPlan> PlanCompaction(const ReplicaLog& log,
                                                std::int64_t below = INT64_MAX);
struct CompactionBudget {
  SipSeed seed;
  std::size_t map_bytes_max = 0;
  std::uint64_t bytes_per_second = 0;
};
// One pass, as planned in this turn. The permit has a time.
void CompactLog(ReplicaLog& log, const DeletionPermit& permit, const CompactionBudget& budget,
                wal::CleaningPlan plan, Done<wal::CompactionOutcome> done);

inline constexpr int kManifestTriesMax = 500;
// The manifest of now, durable in the store on its own account.
void MakeManifestDurable(ReplicaLog& log, Callback<void> done, int tries = kManifestTriesMax);

// Ages chunks that wait to be written, and frees files that were deleted or replaced.
class SegmentSweeper {
 public:
  // `log` ends before the sweeper is destroyed.
  explicit SegmentSweeper(ReplicaLog& log) : log_(log) {}

  void OnTimer(bool leads);

 private:
  void FreeWhatIsDeleted();
  void NoteReplaced();
  void RemoveOverdueSegments();

  ReplicaLog& log_;
  bool noting_replaced_ = false;
  // On an exhausted disk, segments below that offset have waited long enough at that time.
  std::int64_t overdue_below_ = 0;
  Instant overdue_at_;
};

}  // namespace kronika::broker
