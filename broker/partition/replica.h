// Replica: one replica of a topic-partition as the Kafka handlers see it, and what it has only
// while it leads. Its machine (machine/replica_machine.h) owns it, and applies entries to its log.
//
//   Append ──▶ leader, while there is one (leader.h) ──▶ the group
//   Read ──▶ reader (log_reader.h) ──▶ the log
//
// On the shard's loop; test builds check that in the calls that read or write.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/model/deletion_gate.h"
#include "broker/partition/log_reader.h"
#include "broker/partition/state/kept_state.h"

namespace kronika::broker {

class ReplicaShares;
class ReplicaTiers;

class Replica final : public Partition {
 public:
  // `kept` is null for most. The replica lives until `log` has ended.
  Replica(ReplicaLog& log, const std::unique_ptr<KeptState>& kept);
  ~Replica() override;

  PartitionStatus Status() const override;
  std::uint64_t LogBytes() const override { return log_.bytes(); }
  ReplicaPlace Place() const override;
  KafkaError MoveTo(DataDirId target) override;
  std::optional<TierStatus> Tiers() const override;
  std::vector<ActiveProducer> Producers() const override {
    return log_.producers().Active(log_.environment().producer_expiration_ms);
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
  ShareLeader* shares() override;
  PartitionMirror* mirror() override { return leads() && !closed_ ? leader_->mirror() : nullptr; }

  // What retention lets go now; none where this replica does not lead.
  std::optional<wal::Expiry> PlanRetention(const DeletionPermit& permit);
  ReplicaLog& log() const { return log_; }
  // Null unless its topic is or was tiered.
  ReplicaTiers* tiers();
  // Of the term in which this replica serves, or is in doubt; otherwise null.
  const Leader* leader() const { return leader_.get(); }

  // The rest is for its machine. The first three are as raft::StateMachine's.
  void OnStatus(const raft::NodeStatus& status);
  void OnAdvance(const raft::NodeStatus& status);
  bool PrepareTransfer();
  void OnControlApplied(bool concerns_waiters);
  // Ages the ISR, and answers the writes that need not wait any more.
  void RefreshLeadership();
  // Both fail what is unanswered, and notify the waiters.
  void OnDamaged();
  void Close();

 private:
  void TellState();
  bool StateIsBehind() const;
  void PublishLeadership();
  bool leads() const { return leader_ && leader_->Serves(); }
  // As of the last news of the group's status.
  bool leads_confirmed() const { return leader_ && leader_->confirmed(); }
  raft::Group* group() const { return log_.group(); }

  ReplicaLog& log_;
  const std::unique_ptr<KeptState>& kept_;
  WaitList waiters_;
  std::unique_ptr<Leader> leader_;
  LogReader reader_{log_, leader_, waiters_};
  std::unique_ptr<ReplicaTiers> tiers_;    // once its topic is tiered
  std::unique_ptr<ReplicaShares> shares_;  // of the leader's term, once a share group needs it
  bool closed_ = false;
};

}  // namespace kronika::broker
