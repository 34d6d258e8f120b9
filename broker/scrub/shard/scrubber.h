// Scrubber: the passes that a shard makes by itself, and the differences that any pass has found.
//
// On the shard's loop. The main loop stores its record (scrub_progress.h).
// 1. A pass begins an interval after the one before began; the first one within an hour. After a
//    restart it goes on with the partition that it had reached a minute before.
// 2. A difference stays, across restarts, until the two replicas are found equal or one of them is
//    replaced. It is never repaired: nothing tells which of the two is right.
// 3. Replicas whose damage was not repaired are read again after a restart or an install, and
//    those that have lost objects after a restart.
// 4. The regular passes of all shards read one replica at a time, and take turns.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "broker/scrub/scrub_progress.h"
#include "broker/scrub/shard/scrub_pass.h"

namespace kronika::broker {

struct ScrubOptions {
  std::int64_t interval_ms = 0;  // 0: no passes
  std::uint64_t bytes_per_second = 0;
};

class Scrubber {
 public:
  Scrubber(const ScrubEnvironment& environment, Digests& digests, SegmentRepairs& repairs,
           ScrubProgressLink progress);
  ~Scrubber() { environment_.loop.Cancel(timer_); }

  // No pass begins before the first call.
  void SetOptions(const ScrubOptions& options);
  // Reads that replica now, at full speed. kCorruption: damage is left.
  void CheckAndRepair(GroupId group, Done<void> done);
  // The outcome of a comparison by any pass.
  void Note(GroupId group, BrokerId peer, const ReplicaComparison::Outcome& outcome);

  std::vector<Finding> Differences() const;
  const ScrubOptions& options() const { return options_; }
  std::uint64_t passes() const { return passes_; }
  std::uint64_t replicas_not_compared() const { return not_compared_; }
  // Since the last whole pass ended; before the first, since this broker could make one.
  std::int64_t AgeMs() const;

 private:
  void Look();
  std::int64_t MsUntilPass() const;
  void ReadSuspects();
  void NoteDamaged();
  void BeginPass();
  void EndPass();
  bool Stands(GroupId group, const Difference& difference) const;
  void Store();

  const ScrubEnvironment& environment_;
  Digests& digests_;
  SegmentRepairs& repairs_;
  const ScrubProgressLink progress_;
  ScrubOptions options_;
  ScrubRecord record_;
  Instant started_;
  Instant stored_;
  std::unique_ptr<ScrubPass> pass_;
  std::set<GroupId> suspects_;  // damaged in a log that is closed now; to be read again
  std::unique_ptr<ScrubPass> pass_of_suspects_;
  Instant suspects_due_;
  std::map<GroupId, std::unique_ptr<ScrubPass>> urgent_passes_;
  std::uint64_t passes_ = 0;
  std::uint64_t not_compared_ = 0;
  TimerId timer_;
};

}  // namespace kronika::broker
