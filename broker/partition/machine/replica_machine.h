// ReplicaMachine: the Raft state machine of one replica. It opens the replica's log, applies the
// committed entries to it, and makes its checkpoints and snapshots.
//
//   committed entries ──Apply──▶ log, producers, epochs, high watermark ──▶ the Replica's waiters
//   the group's status ──▶ the Replica, which leads or follows (replica.h)
//
// On the shard's loop. Its group owns it, and it owns all other parts of the replica.
// 1. What is applied depends on the entries alone: every replica has the same log, and the same
//    knowledge of producers and transactions.
// 2. The log may open later than the group: until then committed entries wait in order, and the
//    replica neither serves nor campaigns (replica_log.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/log_upkeep.h"
#include "broker/partition/machine/ahead_writer.h"
#include "broker/partition/machine/snapshot_installer.h"
#include "broker/partition/replica.h"

namespace kronika::broker {

class ReplicaMachine final : public raft::StateMachine {
 public:
  ReplicaMachine(PartitionEnvironmentPtr environment, wal::Manifest manifest,
                 metadata::TopicSettings settings);
  ~ReplicaMachine() override;

  // What its records add up to; before OpenLog.
  void KeepState(KeptState kept);
  // Null for most.
  const KeptState* kept_state() const { return kept_.get(); }
  // The folder is free now (its former owner is gone): the log may be written.
  void OpenLog();
  // Ages what depends on time alone: the ISR, and the log.
  void OnTimer();
  // The partition leaves this broker: everybody who waits for it is notified.
  void Close();

  void Apply(const raft::Entry& entry) override;
  void OnStatus(const raft::NodeStatus& status) override { replica_.OnStatus(status); }
  void OnAdvance(const raft::NodeStatus& status) override;
  void Checkpoint(raft::CheckpointPoint point, Done<KvBatch> done) override;
  void CheckpointFailed() override;
  void OpenInstallSource(raft::LogStart start,
                         Done<std::unique_ptr<raft::InstallSource>> done) override {
    snapshots_.OpenSource(std::move(start), std::move(done));
  }
  std::unique_ptr<raft::InstallSink> OpenInstallSink(raft::LogStart start) override {
    return snapshots_.OpenSink(start);
  }
  bool PrepareTransfer() override { return replica_.PrepareTransfer(); }
  void AdoptInstall(raft::LogStart start, std::string record, Done<void> done) override;

  // Calls `then` right after that entry is applied, or a later one if an install passes over it.
  using OnEntry = std::function<void(Index)>;
  void AfterEntry(Index index, OnEntry then) { after_entry_.emplace(index, std::move(then)); }
  // What is committed behind it, while the log is not open.
  const std::vector<raft::Entry>& committed_not_open() const { return committed_not_open_; }
  Replica& replica() { return replica_; }
  ReplicaLog& log() { return log_; }
  AheadWriter& ahead() { return ahead_; }
  SnapshotInstaller& snapshots() { return snapshots_; }

 private:
  // `done` runs when entries are applied to the log whose segments were installed. The kept state
  // has the records below `own_end` already.
  void OpenInstalled(std::optional<std::int64_t> own_end, Callback<void> done);
  void ReadStateAgain(std::int64_t offset, Callback<void> done);
  void BeginToApply();

  void ApplyBatch(const raft::Entry& entry);
  void ApplyMarker(const raft::Entry& entry, const wal::BatchHeader& header);
  void NotifyApplied(const Slice& batch, const wal::BatchHeader& header);
  void FenceUnreadable(const Error& why);
  // False: `read` is an error, and the replica is fenced for it.
  bool CheckReadable(const Status& read);

  Index durable_;  // as the local log knows it, which a heartbeat then need not touch
  ReplicaLog log_;
  SegmentSweeper sweeper_{log_};
  AheadWriter ahead_{log_};
  SnapshotInstaller snapshots_{log_};
  std::vector<raft::Entry> committed_not_open_;  // wait for the log, in order
  std::multimap<Index, OnEntry> after_entry_;
  Replica replica_{log_, kept_};
  std::unique_ptr<KeptState> kept_;  // may use the replica to its end
  Lifetime open_;                    // until Close()
};

}  // namespace kronika::broker
