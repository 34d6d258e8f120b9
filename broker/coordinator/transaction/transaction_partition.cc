#include "broker/coordinator/transaction/transaction_partition.h"

#include <utility>

#include "broker/coordinator/coordinator_partition_impl.h"
#include "wal/record_builder.h"
#include "wal/record_reader.h"

namespace kronika::broker {
namespace {

// Skipping a decision would tear its transaction, so what cannot be read is an error. A record with
// another kind of key is no coordinator's: the topic may be older than the cluster's transactions.
Status ApplyRecords(TransactionMap& map, const Slice& batch, const wal::BatchHeader& header) {
  if (header.record_count == 0) return {};
  if (!header.has_known_codec())
    return Fail(ErrorCode::kCorruption,
                "a batch in __transaction_state has an unknown compression type");
  wal::RecordReader reader(batch.bytes(), header);
  while (true) {
    const auto record = reader.Next();
    if (!record) return Fail(ErrorCode::kCorruption, "a batch in __transaction_state is corrupt");
    if (*record == nullptr) return {};
    const Bytes key = (*record)->key.value_or(Bytes());
    Status applied = map.Apply(key, (*record)->value);
    if (!applied && DecodeTransactionKey(key)) return applied;
  }
}

}  // namespace

template class CoordinatorPartition<TransactionCoordinator, TransactionMap>;

void TransactionPartition::Load(std::string_view key, std::string_view value) {
  if (soundness()) soundness() = mutable_map().Apply(AsBytes(key), AsBytes(value));
  mutable_map().ForgetChanges();
}

void TransactionPartition::Apply(const Slice& batch, const wal::BatchHeader& header) {
  if (soundness() && !header.control()) soundness() = ApplyRecords(mutable_map(), batch, header);
}

std::unique_ptr<TransactionCoordinator> TransactionPartition::MakeCoordinator(Term term) {
  return std::make_unique<TransactionCoordinator>(map(), context_.options, context_.counters,
                                                  static_cast<std::int32_t>(term.value), Now());
}

AppendRequest TransactionPartition::ToAppend(const TransactionProposal& proposal) const {
  const std::string key = EncodeTransactionKey(proposal.transactional_id);
  const std::int64_t wall_ms = environment().loop.WallNowMs();
  wal::RecordBuilder builder({.codec = wal::Codec::kNone});
  for (const StoredTransaction& state : proposal.states) {
    std::optional<std::string> value;
    if (state.known()) value = EncodeTransaction(state);
    builder.Add({.timestamp = wall_ms, .key = key, .value = value, .headers = {}});
  }
  return {.batch = builder.Build(), .despite_low_disk = proposal.ends_transaction};
}

KafkaError TransactionPartition::OnRefusal(const TransactionProposal&, KafkaError error) {
  using enum KafkaError;
  if (error == kNotLeaderOrFollower || error == kKafkaStorageError) return kNotCoordinator;
  if (error == kMessageTooLarge || error == kRecordListTooLarge) return kPolicyViolation;
  return kCoordinatorNotAvailable;
}

bool TransactionPartition::StartWork(TransactionOutput& output) {
  WriteLogLines(output);
  const auto asker = life();
  for (MarkerOrder& order : output.markers) {
    auto marked = [this, id = order.transactional_id](const std::vector<PartitionId>& partitions) {
      Tell([&](auto& machine, CoordinatorTime now) { machine.OnMarked(id, partitions, now); });
    };
    context_.send_markers({std::move(order), asker, std::move(marked)});
  }
  for (const std::string& id : output.need_producer_id) {
    context_.allocate_producer_id([this, asker, id](std::int64_t fresh) {
      if (asker.expired()) return;
      Tell([&](auto& machine, CoordinatorTime now) { machine.OnProducerId(id, fresh, now); });
    });
  }
  return !output.markers.empty() || !output.need_producer_id.empty();
}

void TransactionPartition::WriteLogLines(const TransactionOutput& output) {
  const Instant now = environment().loop.Now();
  for (const std::string& id : output.timed_out) {
    if (!context_.timeout_line.Next(now)) continue;
    context_.log.Info(
        "aborted the transaction of {:?}: it exceeded its transaction.timeout.ms of {}", id,
        map().Find(id).timeout_ms);
  }
  // These answers have no room for a text.
  for (const TransactionAnswer& answer : output.answers) {
    if (answer.error != KafkaError::kPolicyViolation || !context_.bound_line.Next(now)) continue;
    const bool full = map().bytes() >= context_.options.map_bytes_max;
    context_.log.Warn("rejected a transactional producer with POLICY_VIOLATION: {}",
                      full ? "there are too many transactional ids; reuse them, or lower "
                             "transactional.id.expiration.ms"
                           : "its transaction has too many partitions for one record, or "
                             "max.message.bytes of __transaction_state is too low");
  }
}

}  // namespace kronika::broker
