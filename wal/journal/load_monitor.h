// LoadMonitor: measures the journal's load period by period, and feeds it to the RunPolicy.
//
// Called on the journal's loop.
// 1. A group commit also takes long when the loop is too busy to notice its end. So the wait for
//    the disk is counted in ticks of a short timer, of which a busy loop runs few.
// 2. The timer runs only while there is a backlog.
#pragma once

#include "wal/journal/journal_space.h"
#include "wal/journal/run_policy.h"

namespace kronika::wal {

class LoadMonitor {
 public:
  LoadMonitor(JournalSpace& space, const WriteQueue& queue, Log& log)
      : space_(space), queue_(queue), log_(log), period_began_(space.loop.Now()) {}

  void SampleIfBacklogged();
  void OnCommitBegan(std::size_t bytes) { commit_ = {.bytes = bytes}; }
  void OnCommitEnded() { commit_ = {}; }
  void CountDurable(const JournalEntry& entry);
  void EndPeriodIfDue();
  bool small_runs() const;

 private:
  struct Commit {
    std::size_t bytes = 0;
    bool sampled = false;  // it was under way at the last tick
  };
  bool HasBacklog() const;

  JournalSpace& space_;
  const WriteQueue& queue_;
  Log& log_;
  RunPolicy policy_;
  LoadPeriod period_;
  Instant period_began_;
  Commit commit_;
  bool sampling_ = false;
};

}  // namespace kronika::wal
