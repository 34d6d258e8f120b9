// DescribeClientQuotas (key 48), versions 0-1: there are no quotas, so the list is empty. Kafka's
// kafka-configs asks for it before it describes users, and gives up if the API is missing.
//
// Source: Kafka protocol guide; KIP-546.
#include "proto/kafka/describe_client_quotas.h"

#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::DescribeClientQuotasRequest;
using kafka::DescribeClientQuotasResponse;

void Answer(const Services&, const RequestContext&, Allowed<DescribeClientQuotasRequest> request,
            Reply<DescribeClientQuotasResponse> reply) {
  for (const auto& component : request->components) {
    const std::string_view type = component.entity_type;
    if (type == "user" || type == "client-id" || type == "ip") continue;
    return reply(MakeErrorResponse(*request, KafkaError::kUnsupportedVersion,
                                   "the entity types are user, client-id and ip"));
  }
  DescribeClientQuotasResponse response;
  response.error_message.reset();
  response.entries.emplace();
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeClientQuotas, &broker::Answer)
