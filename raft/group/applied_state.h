// AppliedState: a group's state machine and its applied point. Committed entries advance it,
// checkpoints capture it, and installs replace it. Part of a Group, and on its loop.
//
// Committed entries reach the state machine in order and only when this replica's own log has them,
// so that everything applied may reach segments and the Kv store (SAFETY A6). And no checkpoint
// waits for writes that wait for a checkpoint (B11).
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/queue.h"
#include "raft/group/log_store.h"
#include "raft/group/state_machine.h"

namespace kronika::raft {

class Group;
class GroupHost;
struct GroupEnvironment;

// The batch goes to the Kv store; `applied` is then what recovery starts from.
struct Checkpointed {
  KvBatch batch;
  Index applied;
};

class AppliedState {
 public:
  // `node` and `stored`, the hard state as last handed to the log store, are the group's.
  AppliedState(const GroupEnvironment& environment, Group& group, Node& node,
               const HardState& stored, std::unique_ptr<StateMachine> machine);

  Index index() const { return applied_; }
  // The applied point, as an install would start from it.
  LogStart start() const;
  // The entries that are on this disk and not applied, committed or not.
  std::vector<Entry> DurableUnapplied() const;
  StateMachine& machine() { return *machine_; }
  // For one that has to outlive its group, which may only be destroyed afterwards.
  std::unique_ptr<StateMachine> ReleaseMachine() { return std::move(machine_); }

  // Whether an install of that leader is of this replica's history. If not, the host is notified.
  bool MayInstall(BrokerId leader, const LogStart& start);
  // The state machine has found that it is not, although the terms do not show it.
  void OnOtherRecords(BrokerId leader);
  // Follower side of an install: nothing is stepped while it is under way. Its record may have
  // to wait for room in the log store, so checkpoints go on until it is durable; the swap behind it
  // waits for one that is capturing the old state, and for nothing else but the disk.
  void AdoptInstall(LogStart start, std::string manifest, Done<void> done);

  // Captures the state, which is never ahead of what this replica's own log has durably.
  void Checkpoint(Done<Checkpointed> done);
  // The same for who makes the batch durable by itself, between two checkpoints: the next one takes
  // the group again.
  void CheckpointBetween(Done<Checkpointed> done);
  // What Checkpoint captured did not reach the store, so the next one has to take this group again:
  // its records must not be passed by a mark that leaves it out.
  void CheckpointFailed() {
    wrote_since_checkpoint_ = true;
    if (std::exchange(captured_, false)) machine_->CheckpointFailed();
  }
  // The checkpoint ended before the log was released as far as the last one captured.
  void CheckpointAgain() { wrote_since_checkpoint_ = true; }
  // Else Checkpoint() is refused for the moment.
  bool may_checkpoint() const { return !swapping_ && !capturing_; }
  // Whether anything was written to the log, or applied, since the last Checkpoint call.
  bool wrote_since_checkpoint() const { return wrote_since_checkpoint_; }

  // A batch of Checkpoint() with that index is in the store.
  void OnStored(Index applied);
  // A checkpoint may pass over a group that it cannot capture. The log store then keeps the group's
  // entries, and RepeatRecords() writes its other records again. An install's cannot be, since it
  // ends the log before it.
  bool may_be_passed_over() const { return logged_install_ == Index(); }
  void RepeatRecords(Done<void> done);

  // The rest is for the group.
  void SetOnlyLogged(std::optional<Created> creation, Index install) {
    logged_creation_ = std::move(creation);
    logged_install_ = install;
  }
  const std::optional<Created>& logged_creation() const { return logged_creation_; }
  void OnWritten() { wrote_since_checkpoint_ = true; }
  void OnCommitted(std::vector<Entry>& committed);
  // Applies what is committed, up to `durable`. Whether there was anything.
  bool ApplyUpTo(Index durable);
  bool has_held_back() const { return !held_back_.empty(); }
  bool adopting() const { return adopting_; }
  Index last_control() const { return last_control_; }
  // For a new entry: the agreed time, but not before that of any earlier one.
  std::int64_t NextAppendTime();
  // See prefetch_groups.h.
  void Prefetch() const;

 private:
  void Swap(LogStart start, std::string manifest, Done<void> done);

  Group& group_;
  GroupHost& host_;
  Loop& loop_;
  LogStore& store_;
  Node& node_;
  const HardState& stored_;
  std::unique_ptr<StateMachine> machine_;
  Queue<Entry> held_back_;  // committed, but not in this replica's own log yet
  Index applied_;
  Term applied_term_;
  Index last_control_;  // the newest control entry that is applied
  std::int64_t last_append_time_ms_ = 0;
  bool wrote_since_checkpoint_ = true;
  bool captured_ = false;   // the last Checkpoint() asked the state machine
  bool capturing_ = false;  // a checkpoint waits for the state machine
  bool adopting_ = false;   // from the call of AdoptInstall to its end
  bool swapping_ = false;   // its record is durable
  Thunk swap_;              // waits for the end of a capture
  // These two until a checkpoint has stored what they say.
  std::optional<Created> logged_creation_;
  Index logged_install_;
};

}  // namespace kronika::raft
