// Replica: one replica of a topic-partition: the state machine that its group's committed entries
// are applied to, and what the Kafka handlers see of it.
//
//   committed entries ──Apply──▶ log, producers, epochs, high watermark ──▶ fetches that wait
//   Append ──▶ leader, while there is one (leader.h) ──▶ the group
//
// On the worker's loop.
// 1. What is applied depends on the entries alone: every replica has the same log, and the same
//    knowledge of producers and transactions.
// 2. The log may open later than the group: until then committed entries wait in order, and the
//    replica does not serve (replica_state.h).
// 3. Damage of its own data that cannot be repaired fences this replica, and no other (SAFETY A11).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "broker/partition/leader.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_environment.h"
#include "broker/partition/partition_state.h"
#include "broker/partition/producer_state.h"
#include "broker/partition/replica_state.h"
#include "broker/partition/staged_installs.h"
#include "metadata/configs/topic_configs.h"
#include "raft/group/group.h"
#include "raft/group/state_machine.h"
#include "wal/log/partition_log.h"
#include "wal/log/snapshot/install.h"

namespace kronika::broker {

class Replica final : public Partition, public raft::StateMachine {
 public:
  Replica(PartitionEnvironment environment, wal::Manifest manifest,
          metadata::TopicSettings settings);
  ~Replica() override;

  // The group that owns this object; called once, right after the group was made.
  void Bind(raft::Group& group) { group_ = &group; }
  // The journal names an install whose swap the last life may not have reached: OpenLog begins with
  // it.
  void SwapBeforeOpening(std::shared_ptr<StagedInstalls> staged) {
    state_ = ReplicaState::kWaitsToSwap;
    staged_ = std::move(staged);
  }
  // What its records add up to, with what the store held of it under `prefix`; before OpenLog.
  void KeepState(std::unique_ptr<PartitionState> state, std::string prefix);
  bool keeps_state() const { return kept_state_ != nullptr; }
  // The keys in the Kv store that are this replica's state.
  std::vector<std::string> StateKeys() const;
  // The folder is free now (its former owner is gone): the log may be written.
  void OpenLog();
  bool waits_for_folder() const { return state_ <= ReplicaState::kWaitsToSwap; }
  void SetDirectory(std::string directory) { manifest_.directory = std::move(directory); }
  void SetSettings(const metadata::TopicSettings& settings);
  void SetProducerExpiration(std::int64_t ms) { environment_.producer_expiration_ms = ms; }
  // Ages what depends on time alone: ISR, chunks waiting to be written, files compaction replaced.
  void OnTimer();
  // Nothing that was applied waits to be written.
  bool AllInSegments() const { return log_ && log_->pending_bytes() == 0; }
  std::size_t segment_count() const { return log_ ? log_->segment_count() : 0; }
  // What compaction may and should do now; none where the topic's policy does not have it, or while
  // a pass is under way.
  std::optional<wal::CleaningPlan> PlanCompaction() const;
  struct CompactionBudget {
    SipSeed seed;
    std::size_t map_bytes_max = 0;
    std::uint64_t bytes_per_second = 0;
  };
  // One pass, as planned in this turn.
  void Compact(const CompactionBudget& budget, wal::CleaningPlan plan,
               Done<wal::CompactionOutcome> done);
  // What retention lets go now; none where this replica does not lead, or the topic keeps all.
  std::optional<wal::Expiry> PlanRetention() const;
  // For who compares and repairs it, in this turn. Null: it is not open, or has failed.
  wal::PartitionLog* open_log() const;
  // The manifest of now, durable in the store on its own account.
  void MakeManifestDurable(Done<void> done);
  // Its data is damaged beyond repair.
  void Fence(const Error& damage);
  // The partition leaves this broker: everybody who waits for it is told so.
  void Close();
  // Expires when nothing is under way in its folder any more, after Close() and this object's end.
  std::weak_ptr<const void> LogInUse() const;

  // Partition
  PartitionStatus Status() const override;
  std::uint64_t LogBytes() const override;
  std::vector<ActiveProducer> Producers() const override {
    return producers_.Active(environment_.producer_expiration_ms);
  }
  std::vector<BrokerId> LevelReplicas() const override;
  void Append(AppendRequest request, AppendDone done) override;
  void ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                          AppendDone done) override;
  void AppendMarker(const TransactionMarker& marker, AppendDone done) override;
  void Read(ReadRequest request, ReadDone done) override;
  void FindOffset(OffsetQuery query, OffsetDone done) override;
  void DeleteRecords(std::int64_t before, AppendDone done) override;
  void Restore(const RestoreRequest& request, AppendDone done) override;
  WaitList& waiters() override { return waiters_; }

  // raft::StateMachine
  void Apply(const raft::Entry& entry) override;
  void OnStatus(const raft::NodeStatus& status) override;
  void OnAdvance(const raft::NodeStatus& status) override;
  void Checkpoint(raft::CheckpointPoint point, Done<KvBatch> done) override;
  void CheckpointFailed() override;
  void OpenInstallSource(raft::LogStart start,
                         Done<std::unique_ptr<raft::InstallSource>> done) override;
  std::unique_ptr<raft::InstallSink> OpenInstallSink(raft::LogStart start) override;
  void AdoptInstall(raft::LogStart start, std::string manifest, Done<void> done) override;

  GroupId group_id() const { return manifest_.group; }
  const std::string& directory() const { return manifest_.directory; }
  const std::shared_ptr<StagedInstalls>& staged() const { return staged_; }
  std::int64_t high_watermark() const;
  // What is committed behind it, while the log is not open.
  const std::vector<raft::Entry>& committed_not_open() const { return committed_not_open_; }
  // Every transaction that began below it has ended.
  std::int64_t last_stable_offset() const;

 private:
  // replica_open.cc
  void SwapAndOpen();
  void SwapFolders(Done<void> done);
  // With the producers of the manifest. False: they are unreadable, and the replica is fenced.
  bool MakeLog();
  // `done` runs when entries are applied to the log whose segments were installed. The kept state
  // has the records below `own_end` already.
  void OpenInstalled(std::optional<std::int64_t> own_end, Done<void> done);
  void ReadStateAgain(std::int64_t offset, Done<void> done);
  void ApplyToState(const Slice& batches);
  void BeginToApply();
  // Takes the kept state's changes now; the result adds them to its batch, and then calls `done`.
  Done<KvBatch> WithStateChanges(Done<KvBatch> done);
  void TellState();
  bool StateIsBehind() const;

  // replica_read.cc
  void ReadSegments(const ReadRequest& request, const wal::ReadLimits& limits, ReadDone done);
  ReadResult EmptyRead(KafkaError error) const;
  ReadResult ResultOf(const ReadRequest& request, wal::BatchRange range) const;
  std::int64_t ReadableEnd(Isolation isolation) const;
  void RefuseOffset(bool beyond_end, ReadResult out, ReadDone done);
  std::int32_t EpochOf(std::int64_t offset) const;
  void FindConfirmedOffset(OffsetQuery query, OffsetAnswer answer, OffsetDone done);

  // replica_transactions.cc
  void ApplyMarker(const raft::Entry& entry, const wal::BatchHeader& header);
  std::vector<AbortedFrom> AbortedIn(std::int64_t from, std::int64_t to) const;

  // replica_compact.cc
  void MakeManifestDurable(int tries, Done<void> done);
  void NoteReplaced();

  void ApplyBatch(const raft::Entry& entry);
  void TellApplied(const Slice& batch, const wal::BatchHeader& header);
  void ApplyControl(const raft::Entry& entry);
  void ApplyLogStart(const raft::Entry& entry, std::int64_t start);
  void FreeWhatIsDeleted();
  void FenceDamaged(const raft::Entry& damaged, const Error& why);
  void FenceUnreadable(const Error& why);
  // False: the kept state is unreadable, and the replica is fenced.
  bool CheckState();
  void PublishLeadership();
  bool leads() const { return leader_ && leader_->Serves(); }
  // As of the last news of the group's status.
  bool leads_confirmed() const { return leader_ && leader_->confirmed(); }
  bool has_vote() const;
  bool lost_quorum() const;
  // If `error` says that this replica's data is damaged.
  void RepairOrFence(const Error& error);
  void OnLogFailure(const Error& error);
  wal::LogOptions log_options() const;

  PartitionEnvironment environment_;
  wal::Manifest manifest_;  // as opened; its identity stays true
  metadata::TopicSettings settings_;
  raft::Group* group_ = nullptr;
  ReplicaState state_ = ReplicaState::kWaitsForFolder;
  std::unique_ptr<wal::PartitionLog> log_;       // from kReadingState on
  std::unique_ptr<wal::PartitionLog> replaced_;  // by an install, while it closes
  std::shared_ptr<StagedInstalls> staged_;
  std::shared_ptr<wal::StagingUsers> staging_users_ = std::make_shared<wal::StagingUsers>();
  std::vector<raft::Entry> committed_not_open_;  // wait for the log, in order
  ProducerState producers_;
  WaitList waiters_;
  std::unique_ptr<Leader> leader_;  // of the term in which this replica serves, or is in doubt
  std::unique_ptr<PartitionState> kept_state_;
  std::string kept_state_prefix_;
  bool noting_replaced_ = false;
  std::weak_ptr<const void> swap_in_use_;  // alive while an install's folder is put in place
  Lifetime open_;                          // until Close()
  Lifetime lifetime_;
};

}  // namespace kronika::broker
