// See protection_rules.h.
#include "metadata/controller/protection_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kCleanupPolicyConfig = "cleanup.policy";

// Higher keeps more. A negative limit means no limit.
std::uint64_t RetentionRank(std::string_view limit) {
  const std::int64_t number = ConfigAsInt(limit);
  return number < 0 ? UINT64_MAX : static_cast<std::uint64_t>(number);
}

std::set<std::string_view> CleanupPolicies(std::string_view policy) {
  if (!policy.contains("compact")) return {"delete"};
  if (!policy.contains("delete")) return {"compact"};
  return {"compact", "delete"};
}

// Brokers may have different defaults. The longest counts, so that protecting deletes nothing.
void PinInheritedConfigs(const ControllerView& view, const ConfigMap& defaults, Topic& topic) {
  const std::string policy(ValueInForce(kCleanupPolicyConfig, topic, defaults));
  for (const ConfigDefinition& config : TopicConfigs()) {
    if (!IsPinnedByProtection(config.name, policy) || topic.Config(config.name)) continue;
    std::string value(ValueInForce(config.name, topic, defaults));
    if (config.name != kCleanupPolicyConfig) {
      for (const BrokerId broker : view.image.RegisteredBrokers()) {
        const auto set = DynamicBrokerConfig(view.image, broker, config.synonym);
        if (set && RetentionRank(set->value) > RetentionRank(value)) value = set->value;
      }
    }
    const std::string name(config.name);
    topic.configs.insert(std::ranges::lower_bound(topic.configs, name, {}, &ConfigValue::name),
                         ConfigValue{.name = name, .value = std::move(value)});
  }
}

// Neither cleanup policy keeps all that the other does, so there is no longest one.
std::optional<Refusal> CheckSameCleanupPolicy(const Image& image, const ConfigMap& defaults,
                                              const Topic& topic) {
  if (topic.Config(kCleanupPolicyConfig) != nullptr) return std::nullopt;
  const auto usual = CleanupPolicies(ValueInForce(kCleanupPolicyConfig, topic, defaults));
  for (const BrokerId broker : image.RegisteredBrokers()) {
    const auto set = DynamicBrokerConfig(image, broker, "log.cleanup.policy");
    if (!set || CleanupPolicies(set->value) == usual) continue;
    return Refuse(RefusalCode::kInvalidConfig,
                  fmt::format("Broker {} has its own log.cleanup.policy. To protect topic {}, set "
                              "its cleanup.policy too.",
                              broker.value, topic.name));
  }
  return std::nullopt;
}

bool DeletesUploadedRecords(const Topic& topic, const ConfigMap& defaults) {
  return ResolveSettings(topic, defaults).remote.deletes_uploaded;
}

// Continues "so ...". Empty: `after` keeps every record that `before` keeps.
std::string WhatWouldEndRecords(const Topic& before, const Topic& after,
                                const ConfigMap& defaults) {
  const std::string_view policy = ValueInForce(kCleanupPolicyConfig, before, defaults);
  for (const ConfigDefinition& config : TopicConfigs()) {
    if (!IsPinnedByProtection(config.name, policy)) continue;
    const std::string_view from = ValueInForce(config.name, before, defaults);
    const std::string_view to = ValueInForce(config.name, after, defaults);
    const bool ends = config.name == kCleanupPolicyConfig
                          ? CleanupPolicies(from) != CleanupPolicies(to)
                          : RetentionRank(to) < RetentionRank(from);
    if (ends) return fmt::format("{} cannot change from {} to {}", config.name, from, to);
  }
  if (DeletesUploadedRecords(after, defaults) && !DeletesUploadedRecords(before, defaults))
    return "its records in the bucket cannot be deleted by disabling tiered storage";
  return {};
}

// A restore and a mirror keep everything for a while, and then apply all of the source's configs.
std::optional<Refusal> CheckProtecting(const Topic& before, const Topic& after,
                                       const ConfigMap& defaults) {
  if (!IsProtected(after) || before.mirror || before.Config(kRestoreConfig) != nullptr)
    return std::nullopt;
  const std::string change = WhatWouldEndRecords(before, after, defaults);
  if (change.empty()) return std::nullopt;
  return Refuse(RefusalCode::kPolicyViolation,
                fmt::format("This request protects topic {}, so {}. If those records should go, "
                            "make that change first, in a request of its own.",
                            after.name, change));
}

}  // namespace

std::optional<Refusal> ApplyProtection(const ControllerView& view, const Topic* before,
                                       Topic& after) {
  const bool was_protected = before != nullptr && IsProtected(*before);
  if (!was_protected && after.Config(kProtectedConfig) == nullptr) return std::nullopt;
  const ConfigMap defaults = TopicDefaultsInForce(view.image, kNoBroker, view.topic_defaults);
  if (IsProtected(after)) {
    if (auto unclear = CheckSameCleanupPolicy(view.image, defaults, after)) return unclear;
    PinInheritedConfigs(view, defaults, after);
  }
  if (!was_protected) return before ? CheckProtecting(*before, after, defaults) : std::nullopt;
  if (!IsProtected(after) &&
      !IsAllowed(view.image, view.caller, Operation::kAlter, kClusterResource)) {
    return Refuse(
        RefusalCode::kClusterDenied,
        fmt::format("Lifting the protection of topic {} needs ALTER on the cluster.", after.name));
  }
  // Tools that manage topics delete every config that they do not know.
  const std::string change = after.Config(kProtectedConfig) == nullptr
                                 ? "its protection cannot be reset"
                                 : WhatWouldEndRecords(*before, after, defaults);
  if (change.empty()) return std::nullopt;
  return Refuse(RefusalCode::kPolicyViolation, ProtectionText(after.name, change));
}

}  // namespace kronika::metadata
