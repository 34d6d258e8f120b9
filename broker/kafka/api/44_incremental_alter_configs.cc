// IncrementalAlterConfigs (key 44), versions 0-1: changes single configs while the cluster runs
// (metadata/controller/alter_configs.h says which). Any broker takes it, also for others, but for
// their log levels (logger_config.h).
//
// Source: Kafka protocol guide; KIP-339.
#include "proto/kafka/incremental_alter_configs.h"

#include "broker/kafka/api/altered_configs.h"

namespace kronika::broker {
namespace {

using kafka::IncrementalAlterConfigsRequest;
using kafka::IncrementalAlterConfigsResponse;

Result<metadata::AlterRequest> ReadIncrement(
    const IncrementalAlterConfigsRequest::Resource& resource) {
  metadata::AlterRequest out;
  for (const auto& config : resource.configs) {
    if (config.config_operation < 0 ||
        config.config_operation > std::to_underlying(metadata::ConfigOperation::kSubtract))
      return Fail(ErrorCode::kInvalidArgument,
                  "unknown config operation: use SET, DELETE, APPEND or SUBTRACT");
    auto& change = out.changes.emplace_back();
    change.name = config.name;
    change.operation = static_cast<metadata::ConfigOperation>(config.config_operation);
    if (config.value) change.value = *config.value;
  }
  return out;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<IncrementalAlterConfigsRequest> request,
            Reply<IncrementalAlterConfigsResponse> reply) {
  AnswerAltered(services, context, *request, std::move(reply), &ReadIncrement);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(IncrementalAlterConfigs, &broker::Answer)
