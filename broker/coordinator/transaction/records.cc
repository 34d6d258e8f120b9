#include "broker/coordinator/transaction/records.h"

#include <algorithm>
#include <array>
#include <utility>

#include "proto/kafka/transaction_log_key.h"
#include "proto/kafka/transaction_log_value.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kLogValueVersion = 1;
constexpr std::int16_t kSecondVersion = 2;
constexpr std::array<std::string_view, 8> kStateNames = {
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

}  // namespace

std::string_view Name(TransactionState state) {
  return kStateNames[static_cast<std::size_t>(state)];
}

bool IsTransactionStateName(std::string_view name) {
  return std::ranges::find(kStateNames, name) != kStateNames.end();
}

void TransactionPartitions::Add(PartitionId partition, std::string_view topic_name,
                                Index topic_created_at) {
  Topic& topic = topics[partition.topic];
  topic.name = topic_name;
  topic.partitions.insert(partition.number);
  metadata_index = std::max(metadata_index, topic_created_at);
}

void TransactionPartitions::Add(const TransactionPartitions& others) {
  for (const auto& [id, topic] : others.topics) {
    for (const std::int32_t number : topic.partitions)
      Add({id, number}, topic.name, others.metadata_index);
  }
}

bool TransactionPartitions::Contains(PartitionId partition) const {
  const auto found = topics.find(partition.topic);
  return found != topics.end() && found->second.partitions.contains(partition.number);
}

std::set<PartitionId> TransactionPartitions::Ids() const {
  std::set<PartitionId> out;
  for (const auto& [id, topic] : topics) {
    for (const std::int32_t number : topic.partitions) out.insert(out.end(), {id, number});
  }
  return out;
}

std::size_t TransactionPartitions::RecordBytes() const {
  constexpr std::size_t kIdAndLengthsBytes = 28;
  std::size_t out = 0;
  for (const auto& [id, topic] : topics)
    out += kIdAndLengthsBytes + topic.name.size() + sizeof(std::int32_t) * topic.partitions.size();
  return out;
}

std::string EncodeTransactionKey(std::string_view transactional_id) {
  kafka::TransactionLogKey out;
  out.transactional_id = transactional_id;
  return std::string(kafka::EncodeKey(out).text());
}

std::string EncodeTransaction(const StoredTransaction& transaction) {
  kafka::TransactionLogValue out;
  out.producer_id = transaction.producer.id;
  out.previous_producer_id = transaction.previous_producer_id;
  out.next_producer_id = transaction.next_producer_id;
  out.producer_epoch = transaction.producer.epoch;
  out.last_producer_epoch = transaction.last_epoch;
  out.transaction_timeout_ms = transaction.timeout_ms;
  out.transaction_status = std::to_underlying(transaction.state);
  auto& topics = out.transaction_partitions.emplace();
  for (const auto& [id, topic] : transaction.partitions.topics) {
    auto& to = topics.emplace_back();
    to.topic = topic.name;
    to.partition_ids.assign(topic.partitions.begin(), topic.partitions.end());
    to.topic_id = id;
  }
  if (transaction.state == TransactionState::kEmpty) out.transaction_partitions.reset();
  out.transaction_last_update_timestamp_ms = transaction.updated_ms;
  out.transaction_start_timestamp_ms = transaction.started_ms;
  if (transaction.second_version) out.client_transaction_version = kSecondVersion;
  out.link_events = transaction.link_events;
  out.metadata_index = static_cast<std::int64_t>(transaction.partitions.metadata_index.value);
  return std::string(kafka::EncodeVersioned(out, kLogValueVersion).text());
}

Result<std::string> DecodeTransactionKey(Bytes key) {
  KRONIKA_ASSIGN(auto in, kafka::DecodeKey<kafka::TransactionLogKey>(Slice::CopyOf(key)));
  return std::string(in.transactional_id);
}

Result<StoredTransaction> DecodeTransaction(Bytes value) {
  KRONIKA_ASSIGN(auto in, kafka::DecodeVersioned<kafka::TransactionLogValue>(Slice::CopyOf(value)));
  if (in.producer_id < 0 || in.producer_epoch < 0 || in.transaction_status < 0 ||
      in.transaction_status > std::to_underlying(TransactionState::kCompleteAbort))
    return Fail(ErrorCode::kCorruption,
                "a record in __transaction_state has an invalid producer or state");
  StoredTransaction out{.producer = {in.producer_id, in.producer_epoch},
                        .previous_producer_id = in.previous_producer_id,
                        .next_producer_id = in.next_producer_id,
                        .last_epoch = in.last_producer_epoch,
                        .timeout_ms = in.transaction_timeout_ms,
                        .state = static_cast<TransactionState>(in.transaction_status),
                        .updated_ms = in.transaction_last_update_timestamp_ms,
                        .started_ms = std::max<std::int64_t>(in.transaction_start_timestamp_ms, -1),
                        .second_version = in.client_transaction_version >= kSecondVersion,
                        .link_events = in.link_events};
  if (!in.transaction_partitions) return out;
  const Index index{static_cast<std::uint64_t>(in.metadata_index)};
  for (const auto& topic : *in.transaction_partitions) {
    for (const std::int32_t number : topic.partition_ids)
      out.partitions.Add({topic.topic_id, number}, topic.topic, index);
  }
  return out;
}

}  // namespace kronika::broker
