// CreatePartitions (key 37), versions 0-3: topics get more partitions. Any broker takes it; the
// controller decides, and the answer comes when the new partitions have leaders.
//
// Source: Kafka protocol guide; KIP-195.
#include "proto/kafka/create_partitions.h"

#include <map>

#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::CreatePartitionsRequest;
using kafka::CreatePartitionsResponse;

metadata::TopicRequest SpecOf(const CreatePartitionsRequest::Topic& asked) {
  metadata::TopicRequest spec{.name = std::string(asked.name), .partitions = asked.count};
  if (!asked.assignments) return spec;
  for (const auto& assignment : *asked.assignments) {
    auto& replicas = spec.assignment.emplace_back();
    for (const std::int32_t broker : assignment.broker_ids) replicas.push_back(BrokerId{broker});
  }
  return spec;
}

std::int64_t PartitionsAddedBy(const Services& services,
                               const CreatePartitionsRequest::Topic& asked) {
  const auto topic = services.metadata->Image()->FindTopic(asked.name);
  return topic ? asked.count - std::ssize(topic->partitions) : 0;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<CreatePartitionsRequest> request, Reply<CreatePartitionsResponse> reply) {
  op::CreatePartitions::Request call{.validate_only = request->validate_only};
  std::map<std::string_view, int> times;
  for (const auto& asked : request->topics) ++times[asked.name];
  MutationQuota quota = MutationQuotaOf(services, context, *request);
  CreatePartitionsResponse response;
  std::vector<std::size_t> positions;  // of the call's topics in the response
  for (const auto& asked : request->topics) {
    auto& out = response.results.emplace_back();
    out.name = asked.name;
    out.error_message.reset();
    if (times[asked.name] > 1) {
      out.error_code = KafkaError::kInvalidRequest;
      out.error_message = "the topic is in the request more than once";
    } else if (!quota.TakeNew(PartitionsAddedBy(services, asked))) {
      out.error_code = KafkaError::kThrottlingQuotaExceeded;
      out.error_message = kMutationQuotaExceeded;
    } else {
      positions.push_back(response.results.size() - 1);
      call.topics.push_back(SpecOf(asked));
    }
  }
  if (call.topics.empty()) {
    quota.Settle({});
    return reply(response);
  }
  services.admin->Call<op::CreatePartitions>(
      *context.caller, std::move(call), DeadlineOf(services, *request),
      [response = std::move(response), positions = std::move(positions), quota = std::move(quota),
       reply = std::move(reply)](const Result<op::TopicResults>& results) mutable {
        quota.Settle(results);
        for (std::size_t i = 0; i < positions.size(); ++i) {
          const ChangeOutcome outcome = OutcomeAt(results, i);
          auto& out = response.results[positions[i]];
          out.error_code = outcome.error;
          if (outcome.error != KafkaError::kNone) out.error_message = outcome.text;
        }
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(CreatePartitions, &broker::Answer)
