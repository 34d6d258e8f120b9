// ReplacedSegments: segments that have left the log, until their files are removed. Compacted or
// copied ones took their place, or nothing where they lay below the log's start.
//
// Used from the partition's loop; it lives as long as its log.
//
//   1 the new files are written and synced, their folder too      (compaction.cc)
//   2 LogCore::Swap: readers and the next manifest go by the new ones
//   3 a manifest that names them is durable                       (the owner; MarkDurable)
//   4 nobody reads the old ones any more: their files are removed
//   5 the new files take Kafka's names
//
// A crash before 3 leaves files that no manifest names, and recovery removes them; after it the
// old ones are what no manifest names, and recovery does 4 and 5 (log_recovery.h). A name with a
// compaction's number in it is used once.
#pragma once

#include "base/queue.h"
#include "wal/log/local_log.h"

namespace kronika::wal {

// Segments that a compaction replaced, and what it made of them. Their files go, and the new one's
// get Kafka's names, when the new one's manifest is durable and nobody reads the old ones any more.
struct Replaced {
  std::vector<std::shared_ptr<Segment>> old;
  std::shared_ptr<Segment> fresh;  // none: nothing was left
  std::uint64_t number = 0;        // 1, 2, … in the order of Swap
  bool durable = false;            // a manifest without the old ones is
};

class ReplacedSegments {
 public:
  void Add(Replaced run);
  // A manifest is durable that was made after replacement number `last`.
  void MarkDurable(std::uint64_t last);
  bool OldestMayGo() const;
  // Steps 4 and 5. After an error the replacement stays, to be tried again.
  void RemoveOldest(LocalLog& log, Done<void> done);

  const Queue<Replaced>& runs() const { return runs_; }
  bool empty() const { return runs_.empty(); }
  std::uint64_t last() const { return last_; }  // the number of the last one so far
  bool settling() const { return settling_; }   // RemoveOldest is under way

 private:
  Queue<Replaced> runs_;
  std::uint64_t last_ = 0;
  bool settling_ = false;
  // Step 4 must not be repeated once step 5 has begun: the new files take the old ones' names.
  bool oldest_is_removed_ = false;
};

}  // namespace kronika::wal
