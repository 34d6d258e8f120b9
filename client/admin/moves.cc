// AlterPartitionReassignments and ListPartitionReassignments; see moves.h.
#include "client/admin/moves.h"

#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

}  // namespace

Result<std::map<PartitionName, std::string>> MovePartitions(Cluster& cluster,
                                                            const std::vector<Move>& moves,
                                                            bool keep_factor) {
  kafka::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = PatienceOfBroker(cluster);
  request.allow_replication_factor_change = !keep_factor;
  for (const auto& move : moves) {
    const auto& [topic, partition] = move.partition;
    if (request.topics.empty() || request.topics.back().name != topic)
      request.topics.emplace_back().name = topic;
    auto& asked = request.topics.back().partitions.emplace_back();
    asked.partition_index = partition;
    asked.replicas = move.replicas;
  }
  KRONIKA_ASSIGN(auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "partition reassignments"));
  std::map<PartitionName, std::string> refused;
  for (const auto& topic : answer.responses) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == KafkaError::kNone) continue;
      refused[{topic.name, each.partition_index}] =
          each.error_message.value_or(std::string(kafka::Text(each.error_code)));
    }
  }
  return refused;
}

Result<std::map<PartitionName, MoveUnderWay>> ListMoves(Cluster& cluster) {
  kafka::ListPartitionReassignmentsRequest request;
  request.include_balancer = true;
  request.timeout_ms = PatienceOfBroker(cluster);
  KRONIKA_ASSIGN(auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "partition reassignments"));
  std::map<PartitionName, MoveUnderWay> out;
  for (const auto& topic : answer.topics) {
    for (const auto& each : topic.partitions) {
      out[{topic.name, each.partition_index}] = {.replicas = each.replicas,
                                                 .adding = each.adding_replicas,
                                                 .removing = each.removing_replicas};
    }
  }
  return out;
}

}  // namespace kronika::client
