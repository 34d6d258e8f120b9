// See subscription_planner.h.
#include "metadata/controller/subscription_planner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/parse_number.h"
#include "base/text/utf8.h"
#include "metadata/configs/telemetry_subscription.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

std::optional<std::string> SubscriptionValue(const ConfigValues& configs, std::string_view name) {
  const auto found = std::ranges::find(configs, name, &ConfigValue::name);
  return found == configs.end() ? std::nullopt : std::optional(found->value);
}

// As in Kafka, an unknown name and a number out of range are invalid requests.
std::optional<Refusal> ApplySubscriptionChange(const ConfigChange& change, ConfigValues& wanted) {
  const ConfigDefinition* known = FindConfig(SubscriptionConfigs(), change.name);
  if (known == nullptr) {
    if (change.operation == ConfigOperation::kDelete) return std::nullopt;
    return Refuse(RefusalCode::kInvalidRequest,
                  change.name + " is not a subscription config: use metrics, interval.ms or match");
  }
  std::optional<std::string> value;
  const std::string now = SubscriptionValue(wanted, change.name).value_or("");
  if (auto wrong = ChangeValue(*known, change, now, value)) return wrong;
  if (value) {
    *value = NormalConfigValue(*known, *value);
    if (value->size() > SubscriptionPlanner::kValueBytesMax)
      return Refuse(RefusalCode::kInvalidConfig, change.name + " is longer than 4096 bytes");
    if (const Status valid = CheckConfig(*known, *value); !valid) {
      return Refuse(ParseWhole<std::int32_t>(*value) ? RefusalCode::kInvalidRequest
                                                     : RefusalCode::kInvalidConfig,
                    valid.error().text);
    }
  }
  SetConfig(wanted, change.name, value);
  return std::nullopt;
}

}  // namespace

std::optional<Refusal> SubscriptionPlanner::CheckSubject(const std::string& name) {
  if (!IsAllowed(view_.image, view_.caller, Operation::kAlterConfigs, kClusterResource))
    return Denial(RefusalCode::kClusterDenied);
  if (++planned_ > kSubscriptionsMax)
    return Refuse(RefusalCode::kPolicyViolation, "too many subscriptions in one request");
  if (!name.empty() && name.size() <= kNameBytesMax && IsUtf8(name)) return std::nullopt;
  return Refuse(
      RefusalCode::kInvalidRequest,
      fmt::format("a subscription needs a name of 1 to {} bytes of UTF-8", kNameBytesMax));
}

std::optional<Refusal> SubscriptionPlanner::Plan(const AlterRequest& request, Records& records) {
  if (auto wrong = CheckSubject(request.subject)) return wrong;
  if (auto wrong = CheckNamedOnce(request)) return wrong;
  const NamedConfigs& all = view_.image.telemetry_subscriptions;
  const auto* found = all.Find(request.subject);
  const ConfigValues own = found != nullptr ? **found : ConfigValues();
  ConfigValues wanted = request.replaces_all ? ConfigValues() : own;
  for (const ConfigChange& change : request.changes) {
    if (auto wrong = ApplySubscriptionChange(change, wanted)) return wrong;
  }
  if (const auto parsed = TelemetrySubscription::Parse(wanted); !parsed)
    return Refuse(RefusalCode::kInvalidConfig, parsed.error().text);
  if (own.empty() && !wanted.empty() && all.size() + ++added_ > kSubscriptionsMax) {
    return Refuse(RefusalCode::kPolicyViolation,
                  fmt::format("the limit of {} telemetry subscriptions is reached: delete one",
                              kSubscriptionsMax));
  }
  for (const ConfigDefinition& known : SubscriptionConfigs()) {
    auto value = SubscriptionValue(wanted, known.name);
    if (value == SubscriptionValue(own, known.name)) continue;
    records.emplace_back(ConfigSet{ConfigScope::kClientMetrics, request.subject,
                                   std::string(known.name), std::move(value)});
  }
  return std::nullopt;
}

}  // namespace kronika::metadata
