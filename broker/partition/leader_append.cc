// The leader's side of producing: check, stamp, propose, answer.
//
// Budget per batch: one CRC, one pass over the records, and a copy if it came with many others.
#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "broker/partition/batch_checker.h"
#include "broker/partition/confirmations.h"
#include "broker/partition/leader.h"
#include "broker/partition/schemas/schema_validator.h"
#include "wal/journal/options.h"

namespace kronika::broker {
namespace {

// Of a proposal.
KafkaError ToKafka(ErrorCode code) {
  if (code == ErrorCode::kNotLeader) return KafkaError::kNotLeaderOrFollower;
  if (code == ErrorCode::kInvalidArgument) return KafkaError::kMessageTooLarge;
  return KafkaError::kNotEnoughReplicas;
}

AppendResult Refused(KafkaError error, std::string_view text) {
  return {.error = error, .text = std::string(text)};
}

AppendResult Refused(SchemaRefusal refusal) {
  AppendResult out{.error = refusal.error, .text = std::move(refusal.text)};
  for (InvalidRecord& record : refusal.records)
    out.records.push_back({record.index, std::move(record.text)});
  return out;
}

AppendResult ProducerRefused(KafkaError verdict) {
  return Refused(verdict, verdict == KafkaError::kInvalidTxnState
                              ? "the producer has an open transaction on this partition, but the "
                                "batch is not part of it"
                              : "the producer's epoch or sequence number does not follow its last "
                                "batch on this partition");
}

BatchToValidate ToValidate(GroupId partition, const ProducedBatch& batch,
                           const AppendRequest& request) {
  return {.partition = partition,
          .bytes = batch.bytes,
          .header = batch.header,
          .validation = batch.validation,
          .all_ids_known = batch.schemas_valid,
          .timeout = std::chrono::milliseconds(request.timeout_ms),
          .connection = request.connection,
          .charge_work = request.charge_work};
}

// With the smallest journal that a node file may ask for.
std::size_t BatchBytesOfAnyJournal() {
  return wal::JournalOptions{.files = wal::JournalOptions::kFilesMin,
                             .file_bytes = std::uint64_t{16} << 20}
      .EntryBytesMax();
}

// Judged in the turn that proposes, against the appended end, so that no two batches succeed at one
// expected end (SAFETY R1). Markers pass: a transaction may be older than the registry's mark.
std::optional<AppendResult> RefuseUnexpected(const CheckedBatch& checked, bool owned_by_registry,
                                             std::int64_t appended_end) {
  if (!checked.expected_end) {
    if (!owned_by_registry || checked.marker) return std::nullopt;
    return Refused(
        KafkaError::kPolicyViolation,
        "only the schema registry writes to this topic; register schemas through its HTTP API");
  }
  // Retriable, because this broker may not have seen the mark yet.
  if (!owned_by_registry) {
    return Refused(KafkaError::kNotEnoughReplicas,
                   "a conditional append needs a topic with kronika.schema.registry=true");
  }
  if (*checked.expected_end == appended_end) return std::nullopt;
  return AppendResult{
      .error = KafkaError::kOffsetOutOfRange,
      .text = fmt::format("the log ends at offset {}, not at the expected offset {}", appended_end,
                          *checked.expected_end),
      .base_offset = appended_end};
}

// Whether an acceptable batch is not held to a sequence: its producer is unknown, or it skips some
// after a gap in a mirror's copy.
bool BeginsAnywhere(const ReplicaLog& log, const wal::BatchHeader& header,
                    std::int64_t expiration_ms) {
  const ProducerStanding standing = log.producers().StandingOf(header.producer_id, expiration_ms);
  return !standing.known() ||
         (log.mirror().MayFollowGap(header, standing) &&
          std::holds_alternative<KafkaError>(log.producers().Check(header, expiration_ms)));
}

}  // namespace

AppendResult Leader::NotProposed(const Error& why) {
  return Refused(ToKafka(why.code), why.text);
}

// Clients try again: this broker may not have heard yet that the restore has ended.
std::optional<AppendResult> Leader::Refuse(Acks acks, bool despite_low_disk) const {
  if (Serves() && settings_.restoring)
    return Refused(KafkaError::kNotEnoughReplicas,
                   "the topic is being restored; wait until that finishes");
  if (IsOpenMirror(log_) && Serves())
    return Refused(KafkaError::kNotEnoughReplicas,
                   "the topic is a read-only mirror until `kronika mirror promote` or `failover`");
  return RefuseAnyEntry(acks, despite_low_disk);
}

std::optional<AppendResult> Leader::RefuseAnyEntry(Acks acks, bool despite_low_disk) const {
  if (!Serves()) return NotLeading(&group_, acks);
  if (environment_.disk && environment_.disk->low() && log_.disk()->low() && !despite_low_disk) {
    return Refused(KafkaError::kKafkaStorageError,
                   log_.disk()->space().value_or(SpaceInfo()).shortage.empty()
                       ? "free disk space on the leader is below disk_reserve_bytes"
                       : "the leader's disk is full, out of inodes or over a quota");
  }
  const auto in_sync_min = static_cast<std::size_t>(settings_.min_insync_replicas);
  if (acks == Acks::kAll && in_sync_.size() < in_sync_min) {
    return Refused(KafkaError::kNotEnoughReplicas,
                   "fewer replicas are in sync than min.insync.replicas requires");
  }
  return std::nullopt;
}

std::optional<AppendResult> Leader::RefuseLarge(std::size_t bytes) const {
  std::pair smallest(SIZE_MAX, kNoBroker);
  BrokerId unknown = kNoBroker;
  for (const raft::ReplicaStatus& replica : group_.status().replicas) {
    const auto most = environment_.batch_bytes_max(replica.id.broker);
    // A dead broker may stay a learner for long. An install brings what its journal cannot take.
    if (!most && (replica.voter || replica.active)) unknown = replica.id.broker;
    if (most && *most < smallest.first) smallest = {*most, replica.id.broker};
  }
  if (bytes > smallest.first) {
    return Refused(
        KafkaError::kMessageTooLarge,
        fmt::format("the batch has {} bytes, but the journal of broker {} accepts at most {}: send "
                    "smaller batches, or raise journal_file_bytes and journal_files in that "
                    "broker's node configuration file (batches must always be below 64 MiB)",
                    bytes, smallest.second.value, smallest.first));
  }
  if (unknown == kNoBroker || bytes <= BatchBytesOfAnyJournal()) return std::nullopt;
  return Refused(KafkaError::kNotEnoughReplicas,
                 fmt::format("broker {} has not yet reported whether its journal accepts a batch "
                             "of {} bytes: start it, or reassign the partition to other brokers",
                             unknown.value, bytes));
}

void Leader::Append(AppendRequest request, AppendDone done) {
  if (auto refused = Refuse(request.acks, request.despite_low_disk))
    return done(std::move(*refused));
  BatchRules rules = RulesOf(request, settings_, group_.AgreedWallMs());
  if (rules.validation && environment_.validator) rules.schemas = environment_.validator->table();
  Slice batch = std::move(request.batch);
  BatchChecker* checker = request.from_client ? environment_.checker : nullptr;
  rules.decompression.light_only = checker != nullptr;
  if (checker == nullptr || !checker->Wants(batch))
    return OnChecked(CheckProducedBatch(std::move(batch), rules), request, std::move(done));
  ChargeWork charge_work = request.charge_work;
  checker->Check(std::move(batch), rules, ResumeAppend(std::move(request), std::move(done)),
                 std::move(charge_work));
}

std::move_only_function<void(BatchOrRefusal)> Leader::ResumeAppend(AppendRequest request,
                                                                   AppendDone done) {
  return [this, owner = lifetime_.watch(), request = std::move(request),
          done = std::move(done)](BatchOrRefusal produced) mutable {
    if (owner.ended()) return done(NotLeading(nullptr, request.acks));
    if (auto refused = Refuse(request.acks, request.despite_low_disk))
      return done(std::move(*refused));
    OnChecked(std::move(produced), request, std::move(done));
  };
}

void Leader::OnChecked(BatchOrRefusal produced, const AppendRequest& request, AppendDone done) {
  if (!produced) return done(std::move(produced).error());
  BatchChecker* checker = request.from_client ? environment_.checker : nullptr;
  if (checker != nullptr && checker->NeedsHeavyCheck(group_.id(), *produced)) {
    return checker->CheckHeavy(group_.id(), std::move(*produced), request,
                               ResumeAppend(request, std::move(done)));
  }
  SchemaValidator* validator = request.from_client ? environment_.validator : nullptr;
  if (validator != nullptr && (produced->validation || validator->HoldsBatchesOf(group_.id()))) {
    BatchToValidate batch = ToValidate(group_.id(), *produced, request);
    if (!validator->Admit(batch)) {
      AppendRequest validated = request;
      validated.from_client = false;
      auto resume = ResumeAppend(std::move(validated), std::move(done));
      return validator->Hold(
          std::move(batch), [produced = std::move(produced), resume = std::move(resume)](
                                std::optional<SchemaRefusal> refusal) mutable {
            resume(refusal ? std::unexpected(Refused(std::move(*refusal))) : std::move(produced));
          });
    }
  }
  CheckedBatch checked{std::move(produced->bytes), produced->header, request.acks, std::move(done),
                       request.despite_low_disk};
  checked.misnumbered = produced->misnumbered;
  checked.timeout = std::chrono::milliseconds(request.timeout_ms);
  checked.connection = request.connection;
  checked.expected_end = request.expected_end;
  checked.follows_refusal = request.follows_refusal;
  checked.charge_work = request.charge_work;
  if (!checked.header.transactional() || !request.ask_coordinator)
    return queue_.Add(std::move(checked));
  AppendWhenConfirmed(std::move(checked), request.produce_version, request.ask_coordinator);
}

void Leader::RefuseWaiting() {
  for (CheckedBatch& waiting : queue_.TakeAll()) waiting.done(NotLeading(&group_, waiting.acks));
  if (confirmations_) confirmations_->RefuseWaiting(NotLeading(&group_, Acks::kAll));
}

ProducerVerdict Leader::CheckProducer(const wal::BatchHeader& header) const {
  const ProducerVerdict verdict =
      log_.producers().Check(header, environment_.producer_expiration_ms);
  const bool follows_gap = verdict == ProducerVerdict(KafkaError::kOutOfOrderSequenceNumber) &&
                           log_.mirror().MayFollowGap(header, StandingOf(header.producer_id));
  if (header.transactional() && PassesFirstBatch(header) &&
      (follows_gap || !StandingOf(header.producer_id).known()))
    return KafkaError::kOutOfOrderSequenceNumber;
  return follows_gap ? ProducerVerdict() : verdict;
}

bool Leader::TryAppend(CheckedBatch& checked) {
  // A leader that is leaving the group would step down before it could answer.
  const raft::Membership& members = group_.status().membership;
  if (members.joint() && !std::ranges::contains(members.voters, group_.self())) return false;
  ProducerState& producers = log_.producers();
  wal::BatchHeader& header = checked.header;
  Slice batch = checked.batch;
  if (auto refused = header.transactional() ? RefuseTransactional(checked) : std::nullopt) {
    checked.done(std::move(*refused));
    return true;
  }
  auto verdict = CheckProducer(header);
  if (auto* duplicate = std::get_if<ProducerDuplicate>(&verdict)) {
    AnswerDuplicate(*duplicate, checked.acks, std::move(checked.done));
    return true;
  }
  if (const auto* error = std::get_if<KafkaError>(&verdict)) {
    if (checked.leader_confirmed) {
      checked.done(ProducerRefused(*error));
    } else {
      ConfirmRefusal(std::move(checked));
    }
    return true;
  }
  // If a producer may begin at any sequence, a batch that was refused could never be retried.
  // This needs no quorum: the client is given the retriable error of that batch.
  if (header.base_sequence > 0 && checked.follows_refusal &&
      BeginsAnywhere(log_, header, environment_.producer_expiration_ms) &&
      checked.follows_refusal()) {
    checked.done(ProducerRefused(KafkaError::kOutOfOrderSequenceNumber));
    return true;
  }
  if (auto refused = RefuseUnexpected(checked, settings_.owned_by_registry, appended_end_)) {
    checked.done(std::move(*refused));
    return true;
  }
  if (auto refused = RefuseLarge(batch.size())) {
    checked.done(std::move(*refused));
    return true;
  }
  AppendResult success{.base_offset = appended_end_, .log_start_offset = log_.start_offset()};
  if (settings_.log_append_time) {
    success.log_append_time_ms = group_.AgreedWallMs();
    wal::StampTimestamp(batch.mutable_bytes(), wal::TimestampType::kLogAppendTime,
                        success.log_append_time_ms);
  } else {
    wal::StampTimestamp(batch.mutable_bytes(), wal::TimestampType::kCreateTime,
                        header.max_timestamp);
  }
  wal::StampBatch(batch.mutable_bytes(), appended_end_, static_cast<std::int32_t>(term_.value));
  header = *wal::ParseBatchHeader(batch.bytes());
  const std::uint32_t crc = wal::ExtendCrcOverBatch(0, batch.bytes());
  auto index = group_.Propose(raft::EntryType::kData, std::move(batch), crc);
  if (!index && index.error().code == ErrorCode::kBusy) return false;
  if (!index) {
    checked.done(NotProposed(index.error()));
    return true;
  }
  producers.Append(*index, header, checked.marker ? checked.marker->coordinator_epoch : -1);
  appended_end_ = header.next_offset();
  if (checked.acks == Acks::kNone) {
    checked.done(std::move(success));
  } else {
    unanswered_.Add({*index, checked.acks, std::move(success), std::move(checked.done)});
  }
  if (header.transactional()) NoteTransactional(checked);
  return true;
}

// Such a refusal ends an idempotent producer for good, and a leader that was deposed without
// knowing it lacks the batches that its successor took. So a quorum has to confirm this leader
// before it says so (SAFETY C1).
void Leader::ConfirmRefusal(CheckedBatch checked) {
  group_.ReadIndex([this, owner = lifetime_.watch(),
                    checked = std::move(checked)](Result<Index> confirmed) mutable {
    if (owner.ended() || !confirmed || !Serves()) {
      return checked.done(
          Refused(KafkaError::kNotLeaderOrFollower,
                  "this broker could not confirm with a quorum that it is still the leader"));
    }
    // It is checked again behind the waiting batches, which may close its gap.
    checked.leader_confirmed = true;
    queue_.Add(std::move(checked));
  });
}

// The batch is in the log already. Applied: the first answer again, for acks=-1 when what is
// applied is on as many voters as a first answer waits for (SAFETY C9). Only appended: its fate is
// this retry's fate.
void Leader::AnswerDuplicate(const ProducerDuplicate& duplicate, Acks acks, AppendDone done) {
  ++environment_.counters.duplicates;
  AppendResult success{.base_offset = duplicate.base_offset,
                       .log_append_time_ms = settings_.log_append_time ? duplicate.timestamp : -1,
                       .log_start_offset = log_.start_offset()};
  const raft::NodeStatus& status = group_.status();
  const bool applied = !duplicate.appended_at || *duplicate.appended_at <= status.applied;
  const bool answered = acks == Acks::kNone || (applied && acks == Acks::kLeader);
  if (answered) return done(std::move(success));
  const Index at = applied ? status.applied : *duplicate.appended_at;
  unanswered_.AddRetry({at, acks, std::move(success), std::move(done)});
  Advance(status);
}

}  // namespace kronika::broker
