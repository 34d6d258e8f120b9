// Partitions' producers, held against what coordinators know; see hanging.h.
#include "client/hanging.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "proto/kafka/constants.h"
#include "proto/kafka/write_txn_markers.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;
using Open = std::set<OpenTransaction>;

std::string NameOf(const std::string& topic, std::int32_t partition) {
  return fmt::format("{}-{}", topic, partition);
}

Result<Open> OpenIn(Cluster& cluster, const std::vector<std::string>& topics) {
  KRONIKA_ASSIGN(const auto info,
                 cluster.Describe(topics.empty() ? std::nullopt : std::optional(topics)));
  std::map<std::int32_t, std::vector<TopicPartition>> by_leader;
  for (const TopicInfo& topic : info.topics) {
    if (topic.error != KafkaError::kNone)
      return std::unexpected(FromKafka(topic.error, "topic " + topic.name));
    for (const PartitionInfo& partition : topic.partitions) {
      if (partition.leader < 0)
        return Fail(ErrorCode::kUnavailable, "the partition has no leader",
                    NameOf(topic.name, partition.index));
      by_leader[partition.leader].push_back({topic.name, partition.index});
    }
  }
  Open out;
  for (auto& [leader, partitions] : by_leader)
    KRONIKA_TRY(AddOpenTransactions(cluster, leader, std::move(partitions), out));
  return out;
}

// A list leaves out what has no coordinator just now, and ids that the caller may not describe.
Result<std::vector<std::pair<std::int32_t, std::int32_t>>> CheckedCoordinators(Cluster& cluster) {
  std::vector<std::pair<std::int32_t, std::int32_t>> leaders;
  const auto topic = cluster.DescribeTopic(std::string(kafka::kTransactionTopic));
  if (!topic && topic.error().code == ErrorCode::kNotFound) return leaders;
  if (!topic) return std::unexpected(topic.error());
  for (const PartitionInfo& partition : topic->partitions) {
    if (partition.leader < 0)
      return Fail(ErrorCode::kUnavailable, "the partition has no leader",
                  NameOf(topic->name, partition.index));
    leaders.emplace_back(partition.leader, partition.leader_epoch);
  }
  Coordinator any(cluster, fmt::format("kronika-{}", WallMicroseconds()),
                  CoordinatorOf::kTransactionalId);
  const auto probe = DescribeTransaction(any, cluster.RequestDeadline());
  if (!IsDenied(probe)) return leaders;
  return Fail(ErrorCode::kDenied, "this requires permission to describe every transactional id");
}

}  // namespace

Result<std::vector<OpenTransaction>> FindHanging(Cluster& cluster,
                                                 const std::vector<std::string>& topics) {
  KRONIKA_ASSIGN(auto open, OpenIn(cluster, topics));
  if (open.empty()) return std::vector<OpenTransaction>{};
  const auto before = CheckedCoordinators(cluster);
  if (!before) return std::unexpected(before.error());
  KRONIKA_ASSIGN(const auto known, ListTransactions(cluster, {}));
  if (CheckedCoordinators(cluster) != before)
    return Fail(ErrorCode::kUnavailable, "a transaction coordinator moved during the check: retry");
  KRONIKA_ASSIGN(const auto still, OpenIn(cluster, topics));
  std::set<std::pair<std::int64_t, TopicPartition>> awaited;
  for (const TransactionInfo& each : known) {
    for (const TopicPartition& where : each.partitions) awaited.emplace(each.producer.id, where);
  }
  std::vector<OpenTransaction> out;
  std::ranges::copy_if(open, std::back_inserter(out), [&](const OpenTransaction& each) {
    return still.contains(each) && !awaited.contains({each.producer_id, each.where});
  });
  return out;
}

Status AbortInPartition(Cluster& cluster, const OpenTransaction& transaction) {
  const auto& [topic, partition] = transaction.where;
  kafka::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = transaction.producer_id,
                             .producer_epoch = transaction.producer_epoch,
                             .transaction_result = false,
                             .topics = {{.name = topic, .partition_indexes = {partition}}},
                             .coordinator_epoch = std::max(transaction.coordinator_epoch, 0)});
  KRONIKA_ASSIGN(const auto answer, cluster.CallAt(transaction.leader, request));
  KafkaError error = KafkaError::kUnknownServerError;
  for (const auto& marker : answer.markers) {
    for (const auto& answered : marker.topics) {
      for (const auto& each : answered.partitions) error = each.error_code;
    }
  }
  if (error == KafkaError::kNone) return {};
  return std::unexpected(FromKafka(error, NameOf(topic, partition)));
}

}  // namespace kronika::client
