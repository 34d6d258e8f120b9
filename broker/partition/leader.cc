// A leader from its beginning to its end: its answers, its in-sync replicas, where the log
// starts, transactions, restores and mirrors. Producing is in leader_append.cc.
#include "broker/partition/leader.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "broker/partition/batch_checker.h"
#include "broker/partition/batch_validation.h"
#include "broker/partition/confirmations.h"
#include "broker/partition/isr.h"
#include "broker/partition/mirror/mirror_writer.h"
#include "broker/partition/state/control_entry.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kNoQuorum =
    "the leader cannot reach a quorum of the partition's replicas";
// Longer than producers' batches usually wait, or a marker behind them would never have its turn.
constexpr Duration kMarkerWaitMax = std::chrono::minutes(2);
constexpr std::int16_t kEpochPerTransactionFirstVersion = 12;  // of Produce

ProducerAndEpoch ProducerOf(const wal::BatchHeader& header) {
  return {header.producer_id, header.producer_epoch};
}

}  // namespace

AppendResult NotLeading(const raft::Group* group, Acks acks) {
  if (LostQuorum(group) && acks == Acks::kAll)
    return {.error = KafkaError::kNotEnoughReplicas, .text = std::string(kNoQuorum)};
  return {.error = KafkaError::kNotLeaderOrFollower,
          .text = "this broker does not lead the partition"};
}

Leader::Leader(ReplicaLog& log, Term term)
    : log_(log), term_(term), appended_end_(log.local()->end_offset()) {}

Leader::~Leader() = default;

bool Leader::Serves() const {
  return log_.is_open() && group_.status().serving;
}

void Leader::SetConfirmed(bool confirmed) {
  if (confirmed && !confirmed_) settled_at_ = appended_end_;
  confirmed_ = confirmed;
}

bool Leader::HasSettled() const {
  return log_.local()->end_offset() >= settled_at_;
}

void Leader::FailUnanswered(std::string_view why) {
  log_.producers().DropAppended();
  if (group_.status().lost_quorum) {
    unanswered_.FailAll(KafkaError::kNotEnoughReplicasAfterAppend, kNoQuorum);
  } else {
    unanswered_.FailAll(KafkaError::kNotLeaderOrFollower, why);
  }
}

void Leader::Advance(const raft::NodeStatus& status) {
  queue_.Wake();
  if (unanswered_.empty()) return;
  // While the voters change this replica may be about to leave, with what nobody else has: acks=1
  // from the only replica of a partition would be no promise, then.
  const bool leaves = status.membership.joint();
  const auto replicas_min = static_cast<std::size_t>(settings_.min_insync_replicas);
  unanswered_.Advance({status.applied,
                       leaves ? std::min(status.applied, status.durable) : status.durable,
                       ReplicatedIndex(status, replicas_min)});
}

std::vector<BrokerId> LevelWithin(Duration lag_max, const PartitionEnvironment& environment,
                                  raft::Group& group) {
  auto out = InSyncReplicas(group.node().status(), lag_max / environment.tick);
  // However level such a one is, it refuses what comes next.
  std::erase_if(out, environment.disk_is_full);
  return out;
}

std::vector<BrokerId> InSyncNow(const PartitionEnvironment& environment, raft::Group& group) {
  return LevelWithin(environment.replica_lag_max, environment, group);
}

bool Leader::RefreshInSync() {
  const auto before = std::exchange(in_sync_, InSyncNow(environment_, group_));
  return before != in_sync_;
}

bool Leader::HasMajorityInSync() const {
  return 2 * in_sync_.size() > group_.status().membership.voters.size();
}

bool Leader::FollowerHasCaughtUp(const raft::NodeStatus& status) const {
  if (in_sync_.size() >= status.membership.voters.size()) return false;
  const std::int64_t lag_ticks_max = environment_.replica_lag_max / environment_.tick;
  return std::ranges::any_of(status.replicas, [&](const raft::ReplicaStatus& replica) {
    return replica.voter && replica.acknowledged &&
           replica.ticks_since_caught_up <= lag_ticks_max &&
           !std::ranges::contains(in_sync_, replica.id.broker) &&
           !environment_.disk_is_full(replica.id.broker);
  });
}

void Leader::DeleteRecords(std::int64_t before, AppendDone done) {
  const std::int64_t start = log_.start_offset();
  const std::int64_t end = log_.local()->end_offset();
  const std::int64_t wanted = before == Partition::kToTheEnd ? end : before;
  if (wanted < 0 || wanted > end) return done({.error = KafkaError::kOffsetOutOfRange});
  if (wanted <= start) return done({.log_start_offset = start});
  const auto index =
      group_.Propose(raft::EntryType::kControl, Encode({ControlKind::kLogStart, wanted}));
  if (!index) {
    const bool deposed = index.error().code == ErrorCode::kNotLeader;
    return done(
        {.error = deposed ? KafkaError::kNotLeaderOrFollower : KafkaError::kNotEnoughReplicas,
         .text = index.error().text});
  }
  auto answer = [this, owner = lifetime_.watch(),
                 done = std::move(done)](AppendResult result) mutable {
    if (!owner.ended() && log_.local()) result.log_start_offset = log_.start_offset();
    done(std::move(result));
  };
  unanswered_.Add({.index = *index, .done = std::move(answer), .needs_min_insync = false});
}

ProducerStanding Leader::StandingOf(std::int64_t producer_id) const {
  return log_.producers().StandingOf(producer_id, environment_.producer_expiration_ms);
}

void Leader::ConfirmTransaction(ProducerAndEpoch producer, std::int32_t sequence,
                                const AskCoordinator& ask, AppendDone done) {
  if (!Serves()) return done(NotLeading(&group_, Acks::kAll));
  if (IsOpenMirror(log_)) return done(*Refuse(Acks::kAll, /*despite_low_disk=*/true));
  const ProducerStanding standing = StandingOf(producer.id);
  if (standing.HasOpen(producer.epoch)) return done({});
  if (producer.epoch < standing.epoch) return done({.error = KafkaError::kInvalidProducerEpoch});
  if (!log_.producers().HasRoomForTransaction()) {
    return done({.error = KafkaError::kNotEnoughReplicas,
                 .text = "too many transactions are open on this partition: try again"});
  }
  if (log_.local()->aborted().size() >= kAbortedMax) {
    return done({.error = KafkaError::kPolicyViolation,
                 .text = fmt::format(
                     "the partition has reached its limit of {} aborted transactions and rejects "
                     "new transactions: delete old records, or lower the topic's retention",
                     kAbortedMax)});
  }
  if (!confirmations_) confirmations_ = std::make_shared<Confirmations>();
  confirmations_->Await({producer, sequence}, environment_.loop.Now(), ask, std::move(done));
}

void Leader::AppendWhenConfirmed(CheckedBatch checked, std::int16_t produce_version,
                                 const AskCoordinator& ask) {
  const ProducerAndEpoch producer = ProducerOf(checked.header);
  const std::int32_t sequence =
      produce_version >= kEpochPerTransactionFirstVersion ? 0 : checked.header.base_sequence;
  auto confirmed = [this, owner = lifetime_.watch(),
                    checked = std::move(checked)](AppendResult result) mutable {
    if (result.error != KafkaError::kNone) return checked.done(std::move(result));
    if (owner.ended()) return checked.done(NotLeading(nullptr, checked.acks));
    if (auto refused = Refuse(checked.acks, checked.despite_low_disk))
      return checked.done(std::move(*refused));
    queue_.Add(std::move(checked));
  };
  ConfirmTransaction(producer, sequence, ask, std::move(confirmed));
}

void Leader::AppendMarker(const TransactionMarker& marker, AppendDone done) {
  if (marker.producer_id < 0 || marker.producer_epoch < 0) {
    return done({.error = KafkaError::kInvalidRequest,
                 .text = "a transaction marker needs a producer id and epoch"});
  }
  if (IsOpenMirror(log_) && Serves()) return SkipMarker(std::move(done));
  if (auto refused = Refuse(Acks::kAll, /*despite_low_disk=*/true))
    return done(std::move(*refused));
  Slice batch = wal::BuildTransactionMarker(
      {.producer_id = marker.producer_id, .producer_epoch = marker.producer_epoch},
      group_.AgreedWallMs(), marker.commit, marker.coordinator_epoch);
  const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
  queue_.Add({.batch = std::move(batch),
              .header = header,
              .done = std::move(done),
              .despite_low_disk = true,
              .marker = marker,
              .timeout = kMarkerWaitMax});
}

// Batches and markers are judged in the turn in which they are proposed. However long a batch
// waited, it cannot open a transaction behind that transaction's marker (SAFETY T5).
// These refusals need no quorum: they rest on what a coordinator said, not on the log's end.
std::optional<AppendResult> Leader::RefuseTransactional(const CheckedBatch& checked) const {
  const ProducerAndEpoch producer = ProducerOf(checked.header);
  const ProducerStanding standing = StandingOf(producer.id);
  if (checked.marker) {
    const KafkaError error = standing.Check(*checked.marker);
    return error == KafkaError::kNone ? std::nullopt : std::optional(AppendResult{.error = error});
  }
  if (standing.HasOpen(producer.epoch)) return std::nullopt;
  if (producer.epoch < standing.epoch)
    return AppendResult{.error = KafkaError::kInvalidProducerEpoch};
  if (confirmations_ && confirmations_->IsConfirmed(producer)) return std::nullopt;
  return AppendResult{.error = KafkaError::kInvalidTxnState,
                      .text = "the batch is not part of an ongoing transaction"};
}

// It matters only for a producer that cannot be held to its own last sequence.
bool Leader::PassesFirstBatch(const wal::BatchHeader& header) const {
  const ProducerAndEpoch producer = ProducerOf(header);
  return confirmations_ && confirmations_->IsConfirmed(producer) &&
         header.base_sequence > confirmations_->FirstSequence(producer);
}

void Leader::NoteTransactional(const CheckedBatch& checked) {
  if (!confirmations_) return;
  if (checked.marker) return confirmations_->OnMarker(*checked.marker);
  confirmations_->OnOpened(ProducerOf(checked.header));
}

// Restored batches keep their offsets (decision 0035). Only a restore writes to the log meanwhile,
// and always the same batches, so the log's end says all about how far it came. Offsets stay dense:
// the client fills gaps with empty batches.
void Leader::Restore(const RestoreRequest& request, AppendDone done) {
  if (auto refused = RefuseRestore(request)) return done(std::move(*refused));
  auto batches =
      CheckRestoredBatches(request, static_cast<std::size_t>(settings_.message_bytes_max));
  if (!batches) return done(std::move(batches).error());
  for (const Slice& batch : *batches) {
    if (auto refused = RefuseLarge(batch.size())) return done(std::move(*refused));
  }
  BatchChecker* checker = environment_.checker;
  const Status sound = request.records_are_checked
                           ? Status()
                           : CheckRestoredRecords(*batches, {.light_only = checker != nullptr});
  if (!sound && sound.error().code == ErrorCode::kBusy) {
    auto resume = [this, owner = lifetime_.watch(), checked = request,
                   done = std::move(done)](std::optional<AppendResult> refusal) mutable {
      if (owner.ended()) return done(NotLeading(nullptr, Acks::kAll));
      if (refusal) return done(*std::move(refusal));
      checked.records_are_checked = true;
      Restore(checked, std::move(done));
    };
    return checker->CheckHeavyRestore(group_.id(), *std::move(batches), std::move(resume));
  }
  if (!sound) return done({.error = KafkaError::kInvalidRecord, .text = sound.error().text});
  const std::int64_t before = appended_end_;
  const Status proposed = ProposeRestored(request, *batches);
  // The client asks again for what found no room, unless the answer tells it that all is done.
  if (!proposed && (appended_end_ == before || appended_end_ == request.log_end))
    return done(NotProposed(proposed.error()));
  const raft::NodeStatus& status = group_.status();
  unanswered_.AddRetry({std::max(last_restored_, status.applied),
                        Acks::kAll,
                        {.base_offset = appended_end_, .log_start_offset = request.log_start},
                        std::move(done)});
  Advance(status);
}

std::optional<AppendResult> Leader::RefuseRestore(const RestoreRequest& request) const {
  const auto refusal = [](std::string text) {
    return AppendResult{.error = KafkaError::kPolicyViolation, .text = std::move(text)};
  };
  if (auto refused = RefuseAnyEntry(Acks::kAll, false)) return refused;
  if (!settings_.restoring) return refusal("the topic is not being restored");
  if (appended_end_ > request.log_end || (appended_end_ > 0 && appended_end_ < request.log_start))
    return refusal(fmt::format(
        "cannot restore: the partition already contains a different log, which ends at offset {}",
        appended_end_));
  if (log_.local()->aborted().size() >= kAbortedMax || !log_.producers().HasRoomForTransaction())
    return refusal(
        "cannot restore: the log exceeds a partition's limit of aborted or open transactions");
  return std::nullopt;
}

Status Leader::ProposeRestored(const RestoreRequest& request, std::span<const Slice> batches) {
  if (appended_end_ < request.log_start) {
    const auto kind = request.catalog.empty() ? ControlKind::kRestoreBegins : ControlKind::kAdopted;
    KRONIKA_TRY(ProposeRestored(raft::EntryType::kControl,
                                Encode({kind, request.log_start, AsBytes(request.catalog)})));
    appended_end_ = request.log_start;
  }
  for (const Slice& batch : batches) {
    const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
    if (header.base_offset != appended_end_) continue;
    // As a slice of the request, each batch would count with all of it in the tail cache.
    Slice own = Slice::CopyOf(batch.bytes());
    wal::StampBatch(own.mutable_bytes(), appended_end_, static_cast<std::int32_t>(term_.value));
    KRONIKA_TRY(ProposeRestored(raft::EntryType::kData, std::move(own)));
    appended_end_ += std::int64_t{header.last_offset_delta} + 1;
  }
  if (appended_end_ != request.log_end) return {};
  return ProposeRestored(raft::EntryType::kControl,
                         Encode({ControlKind::kRestoreEnds, request.log_end}));
}

Status Leader::ProposeRestored(raft::EntryType type, Slice payload) {
  KRONIKA_ASSIGN(last_restored_, group_.Propose(type, std::move(payload)));
  return {};
}

PartitionMirror* Leader::mirror() {
  if (settings_.mirror.period == 0 && log_.mirror().last() == nullptr) return nullptr;
  if (term_ <= settings_.mirror.epoch_floor) return nullptr;
  if (mirror_) return mirror_.get();
  mirror_ = std::make_unique<MirrorWriter>(MirrorWriter::Parts{
      .group = group_,
      .term = term_,
      .settings = settings_.mirror,
      .history = log_.mirror(),
      .producers = log_.producers(),
      .appended_end = appended_end_,
      .applied_end = [this] { return log_.high_watermark(); },
      .admit = [this](const wal::BatchHeader& header) { return AdmitCopied(header); }});
  return mirror_.get();
}

Status Leader::AdmitCopied(const wal::BatchHeader& header) const {
  if (auto refused = RefuseAnyEntry(Acks::kAll, /*despite_low_disk=*/false)) {
    const bool is_low = refused->error == KafkaError::kKafkaStorageError;
    const ErrorCode code = is_low ? ErrorCode::kNoSpace : ErrorCode::kUnavailable;
    return Fail(Serves() ? code : ErrorCode::kNotLeader, std::move(refused->text));
  }
  if (auto refused = RefuseLarge(header.total_bytes))
    return Fail(ErrorCode::kInvalidArgument, std::move(refused->text));
  const bool is_full =
      log_.local()->aborted().size() >= kAbortedMax || !log_.producers().HasRoomForTransaction();
  if (is_full && header.transactional() && !header.control()) {
    return Fail(ErrorCode::kUnavailable,
                "the partition has reached its limit of aborted or open transactions; delete old "
                "records, or lower the topic's retention");
  }
  if (environment_.journal_waiters->size() > 0)
    return Fail(ErrorCode::kBusy, "producers are waiting for journal space");
  return {};
}

// A local marker would take one of the source's offsets, and its coordinator retries until it
// succeeds. A deposed leader must not say so: its successor may have the transaction (SAFETY C1).
void Leader::SkipMarker(AppendDone done) {
  group_.ReadIndex([this, owner = lifetime_.watch(),
                    done = std::move(done)](const Result<Index>& confirmed) mutable {
    const bool skipped = confirmed && !owner.ended() && Serves() && IsOpenMirror(log_);
    done(skipped ? AppendResult{} : NotLeading(nullptr, Acks::kAll));
  });
}

}  // namespace kronika::broker
