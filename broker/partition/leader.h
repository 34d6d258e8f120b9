// Leader: what a replica has only while it leads its partition: where the next batch goes, which
// batches are not answered yet, and which replicas are in sync.
//
//   Append ─▶ check ─▶ stamp ─▶ Group::Propose ─▶ unanswered ─▶ durable or committed: answered
//                 │        └─ the journal has no room ─▶ waiting ─▶ stamp
//                 ├─ it opens a transaction ─▶ the coordinator confirms that ─▶ stamp
//                 └─ another codec, wrong deltas ─▶ rewritten beside the loop ─▶ waiting ─▶ stamp
//
// On the worker's loop. Replica makes one for each term in which it serves.
// 1. Offsets are dense and known when proposing: the next one is the log's end when this leader
//    began, plus what it proposed since.
// 2. Check, propose and the update of what is appended happen in one turn; a refused proposal
//    leaves no trace, and what is only appended ends with the leader (SAFETY C3).
// 3. Nothing of Kafka is served before an entry of this leader's own term is applied (C2), nor
//    while no quorum confirms the leader. It may go on in its term, with what it appended before.
// 4. A batch for which the journal has no room at the moment waits for it in its partition's order,
//    up to its request's timeout, so that a producer that is faster than the disk is slowed down
//    and not refused. A batch that is being compressed anew keeps its place in the same way.
// 5. No batch is proposed that the journal of a replica, learners included, is too small for.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "broker/partition/append_queue.h"
#include "broker/partition/batch_validation.h"
#include "broker/partition/partition.h"
#include "broker/partition/pending_appends.h"
#include "broker/partition/replica_log.h"

namespace kronika::broker {

class Confirmations;

class Leader final : private AppendQueue::Host {
 public:
  // `log` is open and outlives the leader. Everything that earlier leaders left is applied.
  Leader(ReplicaLog& log, Term term);
  ~Leader();

  Term term() const { return term_; }
  // Behind the last proposed batch.
  std::int64_t appended_end() const { return appended_end_; }
  // May append and answer queries now.
  bool Serves() const;
  // Whether a quorum confirmed this leader, as of the last news of its group.
  bool confirmed() const { return confirmed_; }
  void SetConfirmed(bool confirmed);
  // Everything is applied that this leader had appended when it was confirmed last.
  bool HasSettled() const;

  void Append(AppendRequest request, AppendDone done);
  // As Partition's. The producer's first batch here may have no higher sequence than `sequence`.
  void ConfirmTransaction(ProducerAndEpoch producer, std::int32_t sequence,
                          const AskCoordinator& ask, AppendDone done);
  void AppendMarker(const TransactionMarker& marker, AppendDone done);
  // As Partition's, by a leader that serves.
  void DeleteRecords(std::int64_t before, AppendDone done);
  void Restore(const RestoreRequest& request, AppendDone done);
  // As Partition's, by a leader that serves.
  PartitionMirror* mirror();
  // Answers whose batch is durable or committed.
  void Advance(const raft::NodeStatus& status);
  // What is appended is not this leader's to answer any more, for the reason `why`.
  void FailUnanswered(std::string_view why);
  // What waits for room or a confirmation will not be appended by this leader.
  void RefuseWaiting();

  const std::vector<BrokerId>& in_sync() const { return in_sync_; }
  // Whether they changed.
  bool RefreshInSync();
  // Whether a voter that is not among them is within the allowed lag. It allocates nothing.
  bool FollowerHasCaughtUp(const raft::NodeStatus& status) const;

 private:
  // 24 bytes each in the manifest, of which an install takes 64 MiB.
  static constexpr std::size_t kAbortedMax = 1'000'000;

  // Why a producer's batch or a marker is not taken now, if it is not.
  std::optional<AppendResult> Refuse(Acks acks, bool despite_low_disk) const override;
  std::optional<AppendResult> RefuseAnyEntry(Acks acks, bool despite_low_disk) const;
  // Why some replica might not take a batch of this size, if so.
  std::optional<AppendResult> RefuseLarge(std::size_t bytes) const;
  static AppendResult NotProposed(const Error& why);
  // Continues the append in a later turn, once the batch is checked.
  std::move_only_function<void(BatchOrRefusal)> ResumeAppend(AppendRequest request,
                                                             AppendDone done);
  void OnChecked(BatchOrRefusal produced, const AppendRequest& request, AppendDone done);
  ProducerVerdict CheckProducer(const wal::BatchHeader& header) const;
  bool TryAppend(CheckedBatch& checked) override;
  bool HasMajorityInSync() const override;
  void ConfirmRefusal(CheckedBatch checked);
  void AnswerDuplicate(const ProducerDuplicate& duplicate, Acks acks, AppendDone done);

  ProducerStanding StandingOf(std::int64_t producer_id) const;
  void AppendWhenConfirmed(CheckedBatch checked, std::int16_t produce_version,
                           const AskCoordinator& ask);
  std::optional<AppendResult> RefuseTransactional(const CheckedBatch& checked) const;
  // Whether an earlier batch of its producer has to open the transaction.
  bool PassesFirstBatch(const wal::BatchHeader& header) const;
  // It was proposed.
  void NoteTransactional(const CheckedBatch& checked);

  std::optional<AppendResult> RefuseRestore(const RestoreRequest& request) const;
  Status ProposeRestored(const RestoreRequest& request, std::span<const Slice> batches);
  Status ProposeRestored(raft::EntryType type, Slice payload);

  Status AdmitCopied(const wal::BatchHeader& header) const;
  void SkipMarker(AppendDone done);

  ReplicaLog& log_;
  const PartitionEnvironment& environment_ = log_.environment();
  const metadata::TopicSettings& settings_ = log_.settings();
  raft::Group& group_ = *log_.group();
  const Term term_;
  std::int64_t appended_end_ = 0;
  std::int64_t settled_at_ = 0;  // the appended end when this leader was confirmed last
  Index last_restored_;          // the last entry that this leader proposed for a restore
  bool confirmed_ = false;
  PendingAppends unanswered_;
  AppendQueue queue_{log_, *this};
  std::shared_ptr<Confirmations> confirmations_;  // from the first transaction on
  std::unique_ptr<PartitionMirror> mirror_;       // from its first use on
  std::vector<BrokerId> in_sync_;
  Lifetime lifetime_;
};

// `group` is null until the replica is bound to it.
inline bool LostQuorum(const raft::Group* group) {
  return group != nullptr && group->status().lost_quorum;
}
// A new replica's group is not active at first either, but it begins before the first entry.
inline bool HasBacklog(const raft::Group* group) {
  return group != nullptr && !group->active() && group->status().applied > Index{};
}
// The answer to a batch on a replica that does not lead.
AppendResult NotLeading(const raft::Group* group, Acks acks);

// The replicas that were level with the leader within the last `lag_max`, in assignment order.
// Without a quorum a replica names itself alone.
std::vector<BrokerId> LevelWithin(Duration lag_max, const PartitionEnvironment& environment,
                                  raft::Group& group);
std::vector<BrokerId> InSyncNow(const PartitionEnvironment& environment, raft::Group& group);

}  // namespace kronika::broker
