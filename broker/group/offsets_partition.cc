#include "broker/group/offsets_partition.h"

#include <utility>

#include "base/planted.h"
#include "wal/marker.h"
#include "wal/record_builder.h"
#include "wal/record_reader.h"

namespace kronika::broker {
namespace {

// A batch larger than this is compressed: assignments repeat themselves.
// Kafka never compresses them, and monitors that read the topic count on it; what is larger than
// this Kafka refuses.
constexpr std::size_t kCompressFrom = 1'000'000;
constexpr std::int16_t kProduceVersion = 11;  // as which the partition takes our batches
constexpr Duration kUndecidedMax = std::chrono::seconds(2);

// How the failure to write a record is told (Kafka's mapping).
KafkaError ToGroupError(KafkaError error) {
  switch (error) {
    case KafkaError::kNone:
    case KafkaError::kConcurrentTransactions:
    case KafkaError::kCoordinatorNotAvailable:
    case KafkaError::kInvalidProducerEpoch:
    case KafkaError::kInvalidProducerIdMapping:
    case KafkaError::kInvalidTxnState:
    case KafkaError::kPolicyViolation:
    case KafkaError::kTransactionAbortable:
      return error;
    case KafkaError::kNotLeaderOrFollower:
    case KafkaError::kKafkaStorageError:
      return KafkaError::kNotCoordinator;
    case KafkaError::kNotEnoughReplicas:
    case KafkaError::kNotEnoughReplicasAfterAppend:
    case KafkaError::kUnknownTopicOrPartition:
    case KafkaError::kRequestTimedOut:
      return KafkaError::kCoordinatorNotAvailable;
    case KafkaError::kMessageTooLarge:
    case KafkaError::kRecordListTooLarge:
      return KafkaError::kInvalidCommitOffsetSize;
    default:
      return KafkaError::kUnknownServerError;
  }
}

std::int64_t Ms(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

Slice ToBatch(const GroupProposal& proposal, std::int64_t wall_ms) {
  std::size_t bytes = 0;
  for (const auto& record : proposal.records)
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  const ProducerAndEpoch producer = proposal.transaction.value_or(ProducerAndEpoch{});
  wal::RecordBuilder builder(
      {.codec = bytes >= kCompressFrom ? wal::Codec::kLz4 : wal::Codec::kNone,
       .producer_id = producer.id,
       .producer_epoch = producer.epoch,
       .transactional = proposal.transaction.has_value()});
  for (const auto& record : proposal.records) {
    std::optional<std::string_view> value;
    if (record.value) value = *record.value;
    builder.Add({.timestamp = wall_ms, .key = record.key, .value = value, .headers = {}});
  }
  return builder.Build();
}

// A transaction's offsets, or its marker.
Status ApplyTransactional(GroupMap& map, const Slice& batch, const wal::BatchHeader& header) {
  if (header.record_count == 0) return {};  // compaction left only its header
  if (header.control()) {
    const auto marker = wal::ParseMarker(batch.bytes(), header);
    if (!marker) return std::unexpected(marker.error());
    map.ApplyMarker(header.producer_id, marker->commit);
    return {};
  }
  if (!header.has_known_codec())
    return Fail(ErrorCode::kCorruption, "a transaction's offsets have an unknown compression");
  wal::RecordReader reader(batch.bytes(), header);
  while (true) {
    const auto next = reader.Next();
    if (!next) return Fail(ErrorCode::kCorruption, "a transaction's offsets cannot be read");
    const wal::RecordView* record = *next;
    if (record == nullptr) return {};
    KRONIKA_TRY(map.ApplyPending(header.producer_id, record->offset, record->key.value_or(Bytes()),
                                 record->value.value_or(Bytes())));
  }
}

}  // namespace

OffsetsPartition::OffsetsPartition(OffsetsEnvironment environment,
                                   std::function<void(OffsetsPartition*)> closed)
    : environment_(std::move(environment)), closed_(std::move(closed)) {}

OffsetsPartition::~OffsetsPartition() {
  alive_.reset();
  StepDown();
  environment_.loop.Cancel(timer_);
  environment_.loop.Cancel(undecided_timer_);
  for (auto& [read, until] : undecided_) read(KafkaError::kNotCoordinator, nullptr, nullptr);
  closed_(this);
}

Duration OffsetsPartition::StoodStill() const {
  return KRONIKA_PLANTED("members-lost-by-a-standstill") ? Duration::zero()
                                                         : environment_.stood_still();
}

GroupTime OffsetsPartition::Now() const {
  return {.steady_ms = Ms(environment_.loop.Now().since_start - StoodStill()),
          .wall_ms = environment_.loop.WallNowMs()};
}

void OffsetsPartition::Load(std::string_view key, std::string_view value) {
  if (soundness_) soundness_ = map_.Load(key, value);
}

void OffsetsPartition::Clear() {
  map_.Clear();
  soundness_ = {};
}

void OffsetsPartition::Apply(const Slice& batch, const wal::BatchHeader& header) {
  if (header.transactional() || header.control()) {
    if (soundness_) soundness_ = ApplyTransactional(map_, batch, header);
    return;
  }
  if (!header.has_known_codec()) return;
  wal::RecordReader reader(batch.bytes(), header);
  while (true) {
    auto record = reader.Next();
    if (!record || *record == nullptr) return;
    if ((*record)->key) map_.Apply(*(*record)->key, (*record)->value);
  }
}

void OffsetsPartition::OnLeadership(std::optional<Term> term) {
  environment_.changed();
  ReadAgainSoon();
  if (!term) return StepDown();
  // In doubt for a moment, it goes on in the term in which it stepped down.
  const bool goes_on = coordinator_ || KRONIKA_PLANTED("coordinator-once-in-a-term");
  if (*term == term_ && goes_on) return;
  StepDown();
  term_ = *term;
  ++life_;
  coordinator_ =
      std::make_unique<Coordinator>(map_, environment_.options, Now(), environment_.image());
  Arm();
}

CoordinatorCounters OffsetsPartition::counters() const {
  CoordinatorCounters out = past_;
  if (coordinator_) out += coordinator_->counters();
  return out;
}

void OffsetsPartition::StepDown() {
  if (coordinator_) past_ += coordinator_->counters();
  coordinator_.reset();
  for (auto& [ticket, open] : std::exchange(open_, {})) {
    environment_.loop.Cancel(open.limit);
    open.done({ticket, KafkaError::kNotCoordinator});
  }
}

KafkaError OffsetsPartition::Availability() const {
  if (coordinator_) return KafkaError::kNone;
  const Partition* partition = environment_.partition();
  return partition && partition->Status().begins_to_lead ? KafkaError::kCoordinatorLoadInProgress
                                                         : KafkaError::kNotCoordinator;
}

void OffsetsPartition::Call(Ask ask, Duration limit, GroupDone done) {
  const Ticket ticket = ++last_ticket_;
  if (const KafkaError error = Availability(); error != KafkaError::kNone)
    return done({ticket, error});
  Open& open = open_[ticket];
  open.done = std::move(done);
  if (limit > Duration::zero()) {
    open.limit = environment_.loop.RunAfter(
        limit, [this, ticket] { Deliver({ticket, KafkaError::kCoordinatorNotAvailable}); });
  }
  ask(*coordinator_, ticket, Now());
  Pump();
}

void OffsetsPartition::ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                                          ConfirmationDone done) {
  if (const KafkaError error = Availability(); error != KafkaError::kNone) return done(error);
  Partition* partition = environment_.partition();
  if (!partition) return done(KafkaError::kNotCoordinator);
  partition->ConfirmTransaction(producer, ask,
                                [done = std::move(done)](const AppendResult& result) mutable {
                                  done(ToGroupError(result.error));
                                });
}

void OffsetsPartition::OnImage(const std::set<Uuid>& deleted) {
  if (!coordinator_) return;
  coordinator_->OnImage(environment_.image(), Now());
  if (!deleted.empty()) coordinator_->ForgetTopics(deleted, Now());
  Pump();
}

void OffsetsPartition::Pump() {
  if (std::exchange(pumping_, true)) return;
  std::vector<GroupAnswer> unconfirmed;
  while (coordinator_) {
    GroupOutput output = coordinator_->Take();
    if (output.proposals.empty() && output.answers.empty() && output.jobs.empty()) break;
    for (auto& job : output.jobs) Run(std::move(job));
    for (auto& proposal : output.proposals) {
      if (coordinator_) Write(std::move(proposal));
    }
    for (auto& answer : output.answers) {
      if (answer.committed) {
        Deliver(std::move(answer));
      } else {
        unconfirmed.push_back(std::move(answer));
      }
    }
  }
  pumping_ = false;
  if (!unconfirmed.empty()) Confirm(std::move(unconfirmed));
  Arm();
}

void OffsetsPartition::Write(GroupProposal proposal) {
  Partition* partition = environment_.partition();
  if (!partition) return coordinator_->OnRefused(proposal.id, KafkaError::kNotCoordinator, Now());
  partition->Append({.batch = ToBatch(proposal, environment_.loop.WallNowMs()),
                     .acks = Acks::kAll,
                     .produce_version = kProduceVersion,
                     .without_sequence = proposal.transaction.has_value()},
                    [this, alive = std::weak_ptr(alive_), life = life_, id = proposal.id,
                     group = std::move(proposal.group)](const AppendResult& result) {
                      if (!alive.lock() || life != life_ || !coordinator_) return;
                      const bool too_large =
                          ToGroupError(result.error) == KafkaError::kInvalidCommitOffsetSize;
                      if (too_large && too_large_.Next(environment_.loop.Now())) {
                        environment_.log.Warn(
                            "the records of group {:?} do not fit into a batch: raise "
                            "max.message.bytes of __consumer_offsets",
                            group);
                      }
                      OnWritten(id, result);
                    });
}

void OffsetsPartition::Run(GroupJob job) {
  environment_.loop.Background(std::move(job.work),
                               [this, alive = std::weak_ptr(alive_), life = life_, id = job.id] {
                                 if (!alive.lock() || life != life_ || !coordinator_) return;
                                 coordinator_->OnJobDone(id, Now());
                                 Pump();
                               });
}

void OffsetsPartition::OnWritten(std::uint64_t proposal, const AppendResult& result) {
  if (result.error == KafkaError::kNone) {
    coordinator_->OnApplied(proposal, Now());
  } else if (!result.may_be_in_log) {
    coordinator_->OnRefused(proposal, ToGroupError(result.error), Now());
  } else {
    // It may be in the log of the next leader: this one knows nothing any more.
    return StepDown();
  }
  Pump();
}

// What a deposed coordinator believes must not reach anybody.
void OffsetsPartition::Confirm(std::vector<GroupAnswer> answers) {
  Partition* partition = environment_.partition();
  if (!partition || KRONIKA_PLANTED("stale-coordinator-answers")) {
    for (auto& answer : answers) {
      if (!partition) answer.what = KafkaError::kNotCoordinator;
      Deliver(std::move(answer));
    }
    return;
  }
  partition->FindOffset({.kind = OffsetQuery::Kind::kLatest},
                        [this, alive = std::weak_ptr(alive_), life = life_,
                         answers = std::move(answers)](const OffsetAnswer& confirmed) mutable {
                          if (!alive.lock() || life != life_) return;
                          for (auto& answer : answers) {
                            if (confirmed.error != KafkaError::kNone)
                              answer.what = KafkaError::kNotCoordinator;
                            Deliver(std::move(answer));
                          }
                        });
}

void OffsetsPartition::Confirmed(Read read) {
  ConfirmedUntil(environment_.loop.Now() + kUndecidedMax, std::move(read));
}

void OffsetsPartition::ConfirmedUntil(Instant until, Read read) {
  const KafkaError error = Availability();
  if (error == KafkaError::kCoordinatorLoadInProgress && environment_.loop.Now() < until) {
    undecided_.push_back({std::move(read), until});
    environment_.loop.Cancel(undecided_timer_);
    undecided_timer_ =
        environment_.loop.RunAt(undecided_.front().until, [this] { ReadAgainSoon(); });
    return;
  }
  Partition* partition = environment_.partition();
  if (error != KafkaError::kNone || !partition) {
    return read(error == KafkaError::kNone ? KafkaError::kNotCoordinator : error, nullptr, nullptr);
  }
  if (KRONIKA_PLANTED("stale-coordinator-answers"))
    return read(KafkaError::kNone, &map_, coordinator_.get());
  partition->FindOffset({.kind = OffsetQuery::Kind::kLatest},
                        [this, alive = std::weak_ptr(alive_), life = life_, until,
                         read = std::move(read)](const OffsetAnswer& confirmed) mutable {
                          if (!alive.lock())
                            return read(KafkaError::kNotCoordinator, nullptr, nullptr);
                          const bool same = life == life_ && coordinator_;
                          if (same && confirmed.error == KafkaError::kNone)
                            return read(KafkaError::kNone, &map_, coordinator_.get());
                          const bool leads_again =
                              !same && Availability() != KafkaError::kNotCoordinator;
                          if (leads_again && !KRONIKA_PLANTED("doubt-is-the-end"))
                            return ConfirmedUntil(until, std::move(read));
                          read(KafkaError::kNotCoordinator, nullptr, nullptr);
                        });
}

// Who is told of a change stands in the middle of it.
void OffsetsPartition::ReadAgainSoon() {
  if (undecided_.empty()) return;
  environment_.loop.Cancel(undecided_timer_);
  environment_.loop.Post([this, alive = std::weak_ptr(alive_)] {
    if (!alive.lock()) return;
    for (auto& [read, until] : std::exchange(undecided_, {}))
      ConfirmedUntil(until, std::move(read));
  });
}

void OffsetsPartition::Deliver(GroupAnswer answer) {
  const auto found = open_.find(answer.ticket);
  if (found == open_.end()) return;  // its time was over
  Open open = std::move(found->second);
  open_.erase(found);
  environment_.loop.Cancel(open.limit);
  open.done(std::move(answer));
}

void OffsetsPartition::Arm() {
  if (!coordinator_) return;
  const std::int64_t next = coordinator_->NextDeadline();
  if (next >= timer_ms_) return;  // an early wake finds nothing to do and arms again
  environment_.loop.Cancel(timer_);
  timer_ms_ = next;
  timer_ = environment_.loop.RunAt(Instant{std::chrono::milliseconds(next) + StoodStill()},
                                   [this] { OnTimer(); });
}

void OffsetsPartition::OnTimer() {
  timer_ms_ = INT64_MAX;
  if (!coordinator_) return;
  coordinator_->Tick(Now());
  Pump();
}

}  // namespace kronika::broker
