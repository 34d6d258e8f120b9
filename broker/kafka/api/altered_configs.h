// What AlterConfigs and IncrementalAlterConfigs have in common: resources to the controller, and
// its outcomes to the answer. On the broker's loop.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text/normal_path.h"
#include "broker/kafka/api/logger_config.h"
#include "broker/kafka/api/serve.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {

inline Result<metadata::ConfigScope> ScopeOf(std::int8_t resource_type) {
  if (resource_type == kTopicResource) return metadata::ConfigScope::kTopic;
  if (resource_type == kBrokerResource) return metadata::ConfigScope::kBroker;
  if (resource_type == kClientMetricsResource) return metadata::ConfigScope::kClientMetrics;
  if (resource_type != kGroupResource) {
    return Fail(ErrorCode::kInvalidArgument,
                "unsupported resource type: only the configs of topics, groups, brokers and client "
                "metrics can be altered; use IncrementalAlterConfigs for a broker logger");
  }
  return metadata::ConfigScope::kGroup;
}

// Only a broker itself knows its data directories; Kafka's clients send it its own configs.
inline bool CordonsUnknownDirectory(const Services& services,
                                    const metadata::AlterRequest& request) {
  if (request.scope != metadata::ConfigScope::kBroker) return false;
  return std::ranges::any_of(request.changes, [&](const metadata::ConfigChange& change) {
    using enum metadata::ConfigOperation;
    if (change.name != metadata::kCordonConfig || change.operation == kDelete ||
        change.operation == kSubtract)
      return false;
    const std::string value = change.value.value_or("");
    if (value.empty() || value == "*") return false;
    if (request.subject != std::to_string(services.broker.value)) return true;
    const std::vector<DataDirReport> dirs = services.data_dirs();
    const auto is_known = [&dirs](std::string_view path) {
      return std::ranges::any_of(dirs, [path](const DataDirReport& each) {
        return each.is_listed && IsSamePath(each.path, path);
      });
    };
    return !is_known(value) && !std::ranges::all_of(metadata::ConfigAsList(value), is_known);
  });
}

inline std::string DescribeCordonable(const Services& services) {
  std::string paths;
  for (const DataDirReport& each : services.data_dirs()) {
    if (each.is_listed) paths += (paths.empty() ? "" : ", ") + each.path;
  }
  return fmt::format(
      "cordoned.log.dirs must be *, or entries of log.dirs in a request to that broker; broker {} "
      "has {}",
      services.broker.value, paths);
}

// `read` makes the change of a resource, or says in one sentence why it cannot be understood.
template <class Request, class Response, class Read>
void AnswerAltered(const Services& services, const RequestContext& context, const Request& request,
                   Reply<Response> reply, Read read) {
  constexpr Duration kPatience = std::chrono::seconds(20);  // the request has no limit of its own
  op::AlterConfigs::Request call{.validate_only = request.validate_only};
  std::map<std::pair<std::int8_t, std::string_view>, int> times;
  for (const auto& resource : request.resources)
    ++times[{resource.resource_type, resource.resource_name}];
  Response response;
  std::vector<std::size_t> positions;
  for (const auto& resource : request.resources) {
    auto& out = response.responses.emplace_back();
    out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    if (times[{resource.resource_type, resource.resource_name}] > 1) {
      out.error_code = KafkaError::kInvalidRequest;
      out.error_message = "the resource is in the request more than once";
      continue;
    }
    out.error_message.reset();
    // As in Kafka, AlterConfigs knows no loggers.
    const bool of_logger = resource.resource_type == kLoggerResource &&
                           Request::kApiKey == kafka::ApiKey::kIncrementalAlterConfigs;
    const auto scope = ScopeOf(resource.resource_type);
    Result<metadata::AlterRequest> change =
        scope || of_logger ? read(resource) : std::unexpected(scope.error());
    if (!change) {
      out.error_code = KafkaError::kInvalidRequest;
      out.error_message = change.error().text;
      continue;
    }
    change->subject = resource.resource_name;
    if (of_logger) {
      ChangeOutcome outcome = AlterLogger(services, *context.caller, *change, call.validate_only);
      out.error_code = outcome.error;
      if (outcome.error != KafkaError::kNone) out.error_message = std::move(outcome.text);
      continue;
    }
    change->scope = *scope;
    if (CordonsUnknownDirectory(services, *change)) {
      out.error_code = KafkaError::kInvalidRequest;
      out.error_message = DescribeCordonable(services);
      continue;
    }
    positions.push_back(response.responses.size() - 1);
    call.changes.push_back(std::move(*change));
  }
  if (call.changes.empty()) return reply(response);
  services.admin->Call<op::AlterConfigs>(
      *context.caller, std::move(call), services.loop->Now() + kPatience,
      [response = std::move(response), positions = std::move(positions),
       reply = std::move(reply)](const Result<op::Refusals>& refusals) mutable {
        for (std::size_t i = 0; i < positions.size(); ++i) {
          ChangeOutcome outcome = OutcomeAt(refusals, i);
          if (outcome.error == KafkaError::kNone) continue;
          auto& out = response.responses[positions[i]];
          out.error_code = outcome.error;
          out.error_message = std::move(outcome.text);
        }
        reply(response);
      });
}

}  // namespace kronika::broker
