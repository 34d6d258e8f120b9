// AlterPartitionReassignments (key 45), versions 0-1: any broker takes it; the answer leaves when
// the new places are decided and known here, long before the data has moved.
//
//   null replicas   take back what is under way
//   v1              may ask that the number of replicas stays
//
// Source: Kafka protocol guide; KIP-455, KIP-860.
#include "proto/kafka/alter_partition_reassignments.h"

#include <utility>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/repeats.h"

namespace kronika::broker {
namespace {

using kafka::AlterPartitionReassignmentsRequest;
using kafka::AlterPartitionReassignmentsResponse;

void Finish(AlterPartitionReassignmentsResponse& response, const Result<op::Refusals>& refusals) {
  std::size_t next = 0;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      ChangeOutcome outcome = OutcomeAt(refusals, next++);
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
  op::MovePartitions::Request call{.factor_may_change = request->allow_replication_factor_change};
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
  services.admin->Call<op::MovePartitions>(
      *context.caller, std::move(call), DeadlineOf(services, *request),
      [response = std::move(response),
       reply = std::move(reply)](const Result<op::Refusals>& refusals) mutable {
        Finish(response, refusals);
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterPartitionReassignments, &broker::Answer)
