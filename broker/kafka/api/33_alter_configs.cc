// AlterConfigs (key 33), versions 0-2: replaces all configs of a topic, group or broker that can be
// changed while the cluster runs; what is not named goes back to its default. Older tools and
// infrastructure code use it; a topic that is older than retention still keeps its records.
//
// Source: Kafka protocol guide; KIP-133.
#include "proto/kafka/alter_configs.h"

#include "broker/kafka/api/altered_configs.h"

namespace kronika::broker {
namespace {

using kafka::AlterConfigsRequest;
using kafka::AlterConfigsResponse;

Result<metadata::AlterRequest> ReadReplacement(const AlterConfigsRequest::Resource& resource) {
  metadata::AlterRequest out;
  out.replaces_all = true;
  for (const auto& config : resource.configs) {
    auto& change = out.changes.emplace_back();
    change.name = config.name;
    if (config.value) change.value = *config.value;
  }
  return out;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<AlterConfigsRequest> request, Reply<AlterConfigsResponse> reply) {
  AnswerAltered(services, context, *request, std::move(reply), &ReadReplacement);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AlterConfigs, &broker::Answer)
