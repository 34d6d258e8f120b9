// Checkpointer: makes state durable outside of the journal so that its files can be used again
// (SAFETY A5).
//
//   1 note where the journal stands          4 move entries out of the oldest file, if they pin it
//   2 per group: segments, then a Kv batch   5 (id, position) into the Kv store, synced
//   3 release what is durable now            6 the journal's own record, then its files are free
//   Each step waits for the one before it; only the fourth is given up when it takes long.
//
// On the shard's loop. One checkpoint is under way at a time. Nothing in it is undone when a step
// fails: the checkpoint is given up, and the next one begins anew. A turn captures one group, or
// skips or releases a thousand. Step 2 keeps to a CheckpointPace, and flushes many groups
// side by side, so that their syncs share a commit of the file system.
//
// A *blocked* group cannot be captured for a long time, and step 2 passes over it. The journal
// keeps its entries, and gets its other records again before step 5 (decision 0109).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "broker/model/store_keys.h"
#include "broker/replicas/checkpoint_mark.h"
#include "broker/replicas/checkpoint_pace.h"
#include "raft/group_manager.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

struct CheckpointerCounters {
  std::uint64_t completed = 0;
  std::uint64_t given_up = 0;
  std::uint64_t groups = 0;
  std::uint64_t rewrites = 0;
  std::uint64_t passed_over = 0;  // groups
};

class Checkpointer {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    wal::Journal& journal;
    raft::GroupManager& groups;
    Log& log;
    // No checkpoint may pass the creation of a replica that is not durable (SAFETY A3).
    std::function<bool()> creations_pending;
    // Asked before a group is captured. The result, unless null, runs once that is durable.
    std::function<Thunk(GroupId)> on_capture = nullptr;
    std::size_t segment_descriptors = SIZE_MAX;     // bounds the groups that flush at once
    std::size_t tail_cache_bytes = SIZE_MAX;        // bounds how far the flushes are spread
    std::string key = std::string(kCheckpointKey);  // of the journal's mark in the store
    // Asked of a group whose capture is refused or takes long, and of the metadata group before.
    std::function<bool(GroupId)> is_blocked = [](GroupId) { return false; };
    // Before the entries of these groups are moved forward.
    std::function<void(const std::set<GroupId>&)> on_passed_over = [](const auto&) {};
  };
  // Records reach their segments after this time at the latest, also where too little is written
  // for the journal to want a checkpoint: segment.ms, compaction and tools look at segments only.
  static constexpr Duration kPeriodMax = std::chrono::minutes(5);

  Checkpointer(Environment environment, wal::CheckpointMark last);
  ~Checkpointer();

  // Looks now and then whether the journal wants one, or one is due.
  void Start();
  // Before the groups are closed. Gives up a pass that is under way, without an answer: it would
  // take the closed groups for removed ones, and mark a position behind their records.
  void Stop();
  enum class Purpose { kRoom, kClosing };
  // It first hurries a pass that is under way, and fails with kBusy if that makes no progress.
  void Run(Purpose purpose, Done<void> done);
  const CheckpointerCounters& counters() const { return counters_; }
  // A pass is under way.
  bool running() const { return running_ != nullptr; }
  // For how long the pass under way has completed no step; zero without one.
  Duration Stalled() const { return running_ ? environment_.loop.Now() - step_at_ : Duration(); }
  // The journal has refused entries, and for some seconds a pass has been stalled, or all that were
  // wanted have failed.
  bool BlocksJournal() const;
  // The cause of that, as a clause.
  std::string DescribeBlock() const;
  // By the last pass that captured its groups.
  bool HasPassedOver(GroupId group) const { return passed_over_.contains(group); }

 private:
  struct Pass;
  struct Failures {
    Instant since;
    std::uint64_t refusals_before = 0;  // by the journal
    std::string last = {};
  };

  void OnTimer();
  void Begin(const std::shared_ptr<Pass>& pass);
  void OnOutcome(const Status& status);
  void RecordAgain(const std::shared_ptr<Pass>& pass);
  void BeginAfterRunning(const std::shared_ptr<Pass>& pass);
  void FindGroups(const std::shared_ptr<Pass>& pass);
  void StartDueGroups(const std::shared_ptr<Pass>& pass);
  void StartGroup(const std::shared_ptr<Pass>& pass, GroupId id, int tries);
  void Capture(const std::shared_ptr<Pass>& pass, raft::Group& group);
  bool MayPassOver(GroupId id) const;
  void PassOver(const std::shared_ptr<Pass>& pass, GroupId id);
  void PassOverSlowGroups(const std::shared_ptr<Pass>& pass);
  void CaptureFailed(const std::shared_ptr<Pass>& pass, GroupId id, Error error);
  void GroupFailed(const std::shared_ptr<Pass>& pass, GroupId id, Error error);
  void GroupDone(const std::shared_ptr<Pass>& pass, Status status);
  void Release(const std::shared_ptr<Pass>& pass);
  // True after the last group.
  bool ReleaseSome(Pass& pass);
  void Rewrite(const std::shared_ptr<Pass>& pass);
  void Mark(const std::shared_ptr<Pass>& pass);
  void RepeatThenMark(const std::shared_ptr<Pass>& pass);
  void BecomeIdle();
  void End(const std::shared_ptr<Pass>& pass, Status status);

  Environment environment_;
  wal::CheckpointMark last_;
  TimerId timer_;
  std::shared_ptr<Pass> running_;
  bool is_urgent_ = false;         // the flushes are not spread out
  std::shared_ptr<Pass> waiting_;  // for the one that is running
  // Since the pass began. Their logs begin behind its start, and their indexes are their own.
  std::set<GroupId> added_;
  std::set<GroupId> passed_over_;
  std::optional<Failures> failures_;  // of wanted passes, since the last that succeeded
  Instant not_before_;
  Instant due_;
  Instant step_at_;
  CheckpointerCounters counters_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
