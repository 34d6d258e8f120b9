// PayloadWriter: where much of one group waits in the queue, it has the payloads written to that
// group's segment, so that the journal records references to them and not the bytes.
//
// Called on the journal's loop.
// 1. A reference is recorded only after its bytes are synced (SAFETY A19).
// 2. Only runs and later entries of their groups wait for segments. Any other write of that group,
//    a refusal, a failure or a timeout ends the wait, and the journal takes the payloads itself.
// 3. Few runs are written at a time. The others grow while they wait, and so need fewer syncs.
// 4. With small runs (run_policy.h) one entry is enough, and runs go in waves. The runs of a wave
//    start in one turn and are released together, so they share one commit of the file system and
//    one of the journal.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "wal/journal/journal_space.h"

namespace kronika::wal {

class PayloadWriter {
 public:
  // `wake` is called when writes that waited may go into a group commit.
  PayloadWriter(JournalSpace& space, WriteQueue& queue, std::function<void()> wake)
      : space_(space), queue_(queue), wake_(std::move(wake)) {}

  // Null: every payload goes into the journal, also those that wait now.
  void SetSink(PayloadSink sink);
  void SetSmallRuns(bool small_runs);
  // Holds back the writes that make a run, before a group commit is chosen.
  void FindRuns();
  // Nothing of the group waits for its segment any more.
  void Release(GroupId group);
  std::uint64_t timeouts() const { return timeouts_; }

 private:
  struct Writing {
    std::uint64_t number = 0;
    TimerId timeout;
  };
  struct Waiting {
    GroupId group;
    Instant since;
  };
  void StartWaiting();
  void StartWave();
  // Returns the bytes of the run; 0 if it was refused.
  std::size_t StartOldest();
  void ReleaseOldest();
  std::size_t started() const { return runs_.size() - waiting_.size(); }
  void OnWritten(GroupId group, std::uint64_t number, const Result<RunReferences>& references);
  void ReleaseAll();

  JournalSpace& space_;
  WriteQueue& queue_;
  const std::function<void()> wake_;
  PayloadSink sink_;
  std::map<GroupId, std::optional<Writing>> runs_;  // none: it is among waiting_
  std::deque<Waiting> waiting_;
  bool small_runs_ = false;
  std::vector<GroupId> wave_;     // the runs that the current wave still waits for
  std::vector<GroupId> written_;  // released when the wave ends
  TimerId wave_timer_;
  std::uint64_t last_number_ = 0;
  std::uint64_t timeouts_ = 0;
  Instant paused_until_;
};

}  // namespace kronika::wal
