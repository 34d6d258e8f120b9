// AlterPartitionReassignments (key 45), versions 0-1: any broker takes it; the answer leaves when
// the new places are decided and known here, long before the data has moved.
//
//   null replicas   take back what is under way
//   v1              may ask that the number of replicas stays
//
// Source: Kafka protocol guide; KIP-455, KIP-860.
#include "proto/kafka/alter_partition_reassignments.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/repeats.h"

namespace kronika::broker {
namespace {

using kafka::AlterPartitionReassignmentsRequest;
using kafka::AlterPartitionReassignmentsResponse;

void Finish(AlterPartitionReassignmentsResponse& response, std::vector<ChangeOutcome> outcomes) {
  std::size_t next = 0;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      KRONIKA_CHECK(next < outcomes.size());
      ChangeOutcome& outcome = outcomes[next++];
      partition.error_code = outcome.error;
      partition.error_message.reset();
      if (outcome.error != KafkaError::kNone) partition.error_message = std::move(outcome.text);
    }
  }
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<AlterPartitionReassignmentsRequest> request,
            Reply<AlterPartitionReassignmentsResponse> reply) {
  KeepLastOfEachPartition(request->topics);
  MovesCall call{.moves = {},
                 .factor_may_change = request->allow_replication_factor_change,
                 .deadline = services.loop->Now() +
                             std::chrono::milliseconds(std::max(request->timeout_ms, 0)),
                 .caller = *context.caller};
  AlterPartitionReassignmentsResponse response;
  response.error_message.reset();
  response.allow_replication_factor_change = request->allow_replication_factor_change;
  for (const auto& topic : request->topics) {
    auto& answered = response.responses.emplace_back();
    answered.name = topic.name;
    for (const auto& partition : topic.partitions) {
      answered.partitions.emplace_back().partition_index = partition.partition_index;
      auto& move = call.moves.emplace_back(metadata::MoveRequest{
          .topic = std::string(topic.name), .partition = partition.partition_index});
      if (!partition.replicas) continue;
      move.replicas.emplace();
      for (const auto id : *partition.replicas) move.replicas->push_back(BrokerId{id});
    }
  }
  if (call.moves.empty()) return reply(response);
  services.admin->MovePartitions(
      std::move(call), [response = std::move(response),
                        reply = std::move(reply)](std::vector<ChangeOutcome> outcomes) mutable {
        Finish(response, std::move(outcomes));
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterPartitionReassignments, &broker::Answer)
