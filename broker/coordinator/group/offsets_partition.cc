#include "broker/coordinator/group/offsets_partition.h"

#include <utility>

#include "broker/coordinator/coordinator_partition_impl.h"
#include "broker/coordinator/group/state/proposal_batch.h"
#include "wal/marker.h"
#include "wal/record_reader.h"

namespace kronika::broker {
namespace {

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

// A transaction's offsets, or its marker.
Status ApplyTransactional(GroupMap& map, const Slice& batch, const wal::BatchHeader& header) {
  if (header.record_count == 0) return {};  // compaction left only its header
  if (header.control()) {
    KRONIKA_ASSIGN(const auto marker, wal::ParseMarker(batch.bytes(), header));
    map.ApplyMarker(header.producer_id, marker.commit);
    return {};
  }
  if (!header.has_known_codec())
    return Fail(
        ErrorCode::kCorruption,
        "a transactional offset commit in __consumer_offsets has an unknown compression type");
  wal::RecordReader reader(batch.bytes(), header);
  while (true) {
    const auto next = reader.Next();
    if (!next)
      return Fail(ErrorCode::kCorruption,
                  "a transactional offset commit in __consumer_offsets is corrupt");
    const wal::RecordView* record = *next;
    if (record == nullptr) return {};
    KRONIKA_TRY(map.ApplyPending(header.producer_id, record->offset, record->key.value_or(Bytes()),
                                 record->value.value_or(Bytes())));
  }
}

void ApplyPlain(GroupMap& map, const Slice& batch, const wal::BatchHeader& header) {
  if (!header.has_known_codec()) return;
  wal::RecordReader reader(batch.bytes(), header);
  while (true) {
    auto record = reader.Next();
    if (!record || *record == nullptr) return;
    if (!(*record)->key) continue;
    map.Apply(*(*record)->key, (*record)->value, {header.leader_epoch, (*record)->offset});
  }
}

}  // namespace

template class CoordinatorPartition<Coordinator, GroupMap>;

OffsetsPartition::OffsetsPartition(CoordinatorEnvironment environment, OffsetsContext context)
    : CoordinatorPartition(std::move(environment)), context_(std::move(context)) {}

OffsetsPartition::~OffsetsPartition() {
  Close();
  SetCountedBytes(0);
}

void OffsetsPartition::Load(std::string_view key, std::string_view value) {
  if (soundness()) soundness() = mutable_map().Load(key, value);
  SetCountedBytes(map().memory_bytes());
}

void OffsetsPartition::Apply(const Slice& batch, const wal::BatchHeader& header) {
  if (!header.transactional() && !header.control()) {
    ApplyPlain(mutable_map(), batch, header);
  } else if (soundness()) {
    soundness() = ApplyTransactional(mutable_map(), batch, header);
  }
  SetCountedBytes(map().memory_bytes());
}

void OffsetsPartition::Clear() {
  CoordinatorPartition::Clear();
  SetCountedBytes(map().memory_bytes());
}

void OffsetsPartition::SetCountedBytes(std::size_t bytes) {
  *context_.memory_bytes += bytes;
  *context_.memory_bytes -= std::exchange(counted_bytes_, bytes);
}

std::unique_ptr<Coordinator> OffsetsPartition::MakeCoordinator(Term) {
  return std::make_unique<Coordinator>(map(), context_.options, Now(), context_.image());
}

CoordinatorCounters OffsetsPartition::counters() const {
  CoordinatorCounters out = past_;
  if (coordinator()) out += coordinator()->counters();
  return out;
}

void OffsetsPartition::ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                                          ConfirmationDone done) {
  if (const KafkaError error = Availability(); error != KafkaError::kNone) return done(error);
  Partition* partition = environment().partition();
  if (!partition) return done(KafkaError::kNotCoordinator);
  partition->ConfirmTransaction(producer, ask,
                                [done = std::move(done)](const AppendResult& result) mutable {
                                  done(ToGroupError(result.error));
                                });
}

void OffsetsPartition::OnImage(const TopicChangesPtr& changes) {
  if (!coordinator()) return;
  Tell([&](Coordinator& machine, GroupTime now) {
    machine.OnImage(context_.image(), changes, now);
    if (!changes->deleted.empty()) machine.offsets().ForgetTopics(changes->deleted, now);
  });
}

AppendRequest OffsetsPartition::ToAppend(const GroupProposal& proposal) const {
  return {.batch = ProposalBatch(proposal, environment().loop.WallNowMs()),
          .without_sequence = proposal.transaction.has_value()};
}

KafkaError OffsetsPartition::OnRefusal(const GroupProposal& proposal, KafkaError error) {
  const KafkaError told = ToGroupError(error);
  if (told == KafkaError::kInvalidCommitOffsetSize && too_large_.Next(environment().loop.Now())) {
    context_.log.Warn(
        "the records of consumer group {:?} do not fit into a batch: raise max.message.bytes of "
        "__consumer_offsets",
        proposal.group);
  }
  return told;
}

bool OffsetsPartition::StartWork(GroupOutput& output) {
  const auto done = [this](std::uint64_t id) {
    return [this, asker = life(), id] {
      if (asker.expired()) return;
      Tell([id](Coordinator& machine, GroupTime now) { machine.OnJobDone(id, now); });
    };
  };
  for (GroupJob& job : output.jobs)
    environment().loop.Background(std::move(job.work), done(job.id));
  for (const auto& order : output.orders) {
    if (const auto wanted = order.lock()) context_.send_order(order, done(wanted->job));
  }
  return !output.jobs.empty() || !output.orders.empty();
}

}  // namespace kronika::broker
