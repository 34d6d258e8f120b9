// ListPartitionReassignments (key 46), version 0: the partitions that are on their way to other
// brokers, as this broker's image has them. What is not moving, or not there, is left out.
// So are the balancer's moves, unless Kronika's own field asks for them: Kafka's tools neither
// execute a plan nor remove its throttle while any reassignment is listed.
//
// Source: Kafka protocol guide; KIP-455.
#include "proto/kafka/list_partition_reassignments.h"

#include <algorithm>

#include "broker/kafka/api/serve.h"
#include "metadata/controller/moves.h"

namespace kronika::broker {
namespace {

using kafka::ListPartitionReassignmentsRequest;
using kafka::ListPartitionReassignmentsResponse;

std::vector<std::int32_t> Numbers(const std::vector<BrokerId>& brokers) {
  std::vector<std::int32_t> out;
  for (const BrokerId broker : brokers) out.push_back(broker.value);
  return out;
}

void Add(const metadata::Topic& topic, const metadata::Partition& partition, bool include_balancer,
         ListPartitionReassignmentsResponse& response) {
  if (!include_balancer && metadata::IsBalancerMove(partition.members)) return;
  const auto places = metadata::PlacesOf(partition.members);
  if (!places.moving()) return;
  if (response.topics.empty() || response.topics.back().name != topic.name)
    response.topics.emplace_back().name = topic.name;
  auto& out = response.topics.back().partitions.emplace_back();
  out.partition_index = partition.number;
  out.replicas = Numbers(places.replicas);
  out.adding_replicas = Numbers(places.adding);
  out.removing_replicas = Numbers(places.removing);
}

void Answer(const Services& services, const RequestContext&,
            Allowed<ListPartitionReassignmentsRequest> request,
            Reply<ListPartitionReassignmentsResponse> reply) {
  ListPartitionReassignmentsResponse response;
  response.error_message.reset();
  const auto image = services.metadata->Image();
  const bool include_balancer = request->include_balancer;
  if (!request->topics) {
    image->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
      if (topic->hidden) return;
      for (const auto& partition : topic->partitions)
        Add(*topic, *partition, include_balancer, response);
    });
    return reply(response);
  }
  for (const auto& asked : *request->topics) {
    const auto topic = image->FindTopic(asked.name);
    if (!topic) continue;
    for (const auto& partition : topic->partitions) {
      if (std::ranges::find(asked.partition_indexes, partition->number) !=
          asked.partition_indexes.end())
        Add(*topic, *partition, include_balancer, response);
    }
  }
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListPartitionReassignments, &broker::Answer)
