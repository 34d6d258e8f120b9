// Which change is taken, and what it becomes; see alter_configs.h.
#include "metadata/controller/alter_configs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "base/text/normal_path.h"
#include "base/text/parse_number.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"
#include "metadata/configs/refused_configs.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/group_config_planner.h"
#include "metadata/controller/moves.h"
#include "metadata/controller/policy_rules.h"
#include "metadata/controller/protection_rules.h"
#include "metadata/controller/refuse.h"
#include "metadata/controller/subscription_planner.h"
#include "metadata/controller/tiering_rules.h"
#include "metadata/controller/topic_rules.h"
#include "metadata/image/format_version.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

// With the nearest name that there is.
Refusal RefuseUnknown(std::span<const ConfigDefinition> table, const std::string& name) {
  return Refuse(RefusalCode::kInvalidConfig, CheckConfigs(table, {{name, ""}}).error().text);
}

// A broker's own configs, and the defaults of topics under its names for them.
std::vector<ConfigDefinition> AllOfBroker() {
  std::vector<ConfigDefinition> out(BrokerConfigs().begin(), BrokerConfigs().end());
  for (const auto& config : TopicConfigs()) out.push_back({.name = config.synonym});
  out.push_back({.name = kRightsConfig});
  out.push_back({.name = kCordonConfig});
  out.insert(out.end(), AccessSwitches().begin(), AccessSwitches().end());
  return out;
}

using TopicValues = std::map<std::string, std::string, std::less<>>;

// The value that a list has after `change`: items are added once, and taken out wherever they are.
std::string ChangedList(std::string_view now, const ConfigChange& change) {
  std::vector<std::string> items;
  for (const auto part : std::views::split(now, ',')) {
    if (!part.empty()) items.emplace_back(part.begin(), part.end());
  }
  for (const auto part : std::views::split(*change.value, ',')) {
    std::string item(part.begin(), part.end());
    const auto is_item = [&](const std::string& each) {
      return change.name == kCordonConfig ? IsSamePath(each, item) : each == item;
    };
    const bool there = std::ranges::any_of(items, is_item);
    if (change.operation == ConfigOperation::kSubtract) {
      std::erase_if(items, is_item);
    } else if (!there && !item.empty()) {
      items.push_back(std::move(item));
    }
  }
  return fmt::format("{}", fmt::join(items, ","));
}

// An internal topic is read by the last record of each key, so it has to stay compacted.
std::optional<Refusal> CheckInternal(const Topic& topic, const TopicValues& values) {
  const auto policy = values.find("cleanup.policy");
  if (!topic.internal() || (policy != values.end() && policy->second == "compact"))
    return std::nullopt;
  return Refuse(RefusalCode::kInvalidConfig,
                fmt::format("{} is an internal topic: its cleanup.policy must remain compact, or "
                            "the coordinators' state would be deleted",
                            topic.name));
}

// Only a new topic gets the mark, and a tool that does not know it does not take it away.
std::optional<Refusal> KeepRestoreMark(const Topic& topic, const AlterRequest& request,
                                       TopicValues& values) {
  const std::string* mark = topic.Config(kRestoreConfig);
  if (mark && request.replaces_all) values.emplace(kRestoreConfig, *mark);
  const auto wanted = values.find(kRestoreConfig);
  const bool kept = wanted == values.end() || (mark && *mark == wanted->second);
  if (kept && !values.contains(kRestoreOriginsConfig)) return std::nullopt;
  return Refuse(RefusalCode::kInvalidConfig,
                fmt::format("{} is set only when a restore creates its topic",
                            kept ? kRestoreOriginsConfig : kRestoreConfig));
}

std::optional<Refusal> PlanTopic(const ControllerView& view, const PolicyRules& policies,
                                 const Topic& topic, const AlterRequest& request,
                                 Records& records) {
  TopicValues own;
  for (const auto& config : topic.configs) own[config.name] = config.value;
  TopicValues wanted = request.replaces_all ? TopicValues() : own;
  // A tool that does not know these marks must not remove them by leaving them out.
  for (const std::string_view name : {kSchemaRegistryConfig, kProtectedConfig}) {
    if (const auto mark = own.find(name); mark != own.end()) wanted.insert(*mark);
  }
  std::vector<std::pair<std::string, std::optional<std::string>>> given;
  if (auto wrong = CheckNamedOnce(request)) return wrong;
  for (const auto& change : request.changes) {
    std::optional<std::string> value;
    const ConfigDefinition* known = FindTopicConfig(change.name);
    if (!known) return Refuse(RefusalCode::kInvalidConfig, WhyNoTopicConfig(change.name));
    const auto now = own.find(change.name);
    const std::string_view current = now == own.end() ? known->default_value : now->second;
    if (auto wrong = ChangeValue(*known, change, current, value)) return wrong;
    wanted.erase(change.name);
    if (value) given.emplace_back(change.name, std::move(value));
  }
  CheckedConfigs checked = CheckTopicConfigs(given);
  if (checked.refusal) return std::move(checked.refusal);
  for (auto& config : checked.configs) {
    if (auto wrong = CheckVersionOfConfig(view.image, config.name)) return wrong;
    wanted[config.name] = std::move(config.value);
  }
  if (auto wrong = CheckInternal(topic, wanted)) return wrong;
  if (auto wrong = KeepRestoreMark(topic, request, wanted)) return wrong;
  std::vector<ConfigValue> all;
  for (const auto& [name, value] : wanted) all.push_back({name, value});
  Topic after{.name = topic.name, .configs = std::move(all), .keeps_all = topic.keeps_all};
  if (auto wrong = ApplyProtection(view, &topic, after)) return wrong;
  if (auto wrong = CheckShareConfigsOfTopic(after.configs)) return wrong;
  if (auto wrong = CheckSchemaConfigs(after, topic.partitions.size())) return wrong;
  if (auto wrong = CheckTiering(view, &topic, after)) return wrong;
  if (auto wrong = policies.Check({.before = &topic, .after = after})) return wrong;
  const auto set = [&](const std::string& name, std::optional<std::string> value) {
    records.emplace_back(ConfigSet{.scope = ConfigScope::kTopic,
                                   .subject = topic.name,
                                   .name = name,
                                   .value = std::move(value)});
  };
  for (const auto& [name, value] : own) {
    if (!after.Config(name)) set(name, std::nullopt);
  }
  for (const auto& [name, value] : after.configs) {
    const auto now = own.find(name);
    if (now == own.end() || now->second != value) set(name, value);
  }
  return std::nullopt;
}

std::optional<Refusal> CheckBroker(const Image& image, const std::string& subject) {
  if (subject.empty()) return std::nullopt;
  const auto id = ParseWhole<std::int32_t>(subject);
  const Broker* broker = id ? image.FindBroker({*id}) : nullptr;
  if (broker && broker->registered) return std::nullopt;
  return Refuse(RefusalCode::kInvalidRequest, fmt::format("There is no broker {}.", subject));
}

// Brings the new value into its normal form, or refuses it. A change without a value resets the
// config.
std::optional<Refusal> CheckBrokerValue(const ControllerView& view, const ConfigDefinition& known,
                                        std::optional<std::string>& value) {
  if (!value) return std::nullopt;
  *value = NormalConfigValue(known, *value);
  if (auto checked = CheckConfig(known, *value); !checked)
    return Refuse(RefusalCode::kInvalidConfig, checked.error().text);
  return CheckVersionOfConfig(view.image, known.name);
}

class BrokerPlanner {
 public:
  BrokerPlanner(const ControllerView& view, const AlterRequest& request)
      : view_(view), request_(request) {}

  std::optional<Refusal> Plan(Records& records) {
    if (auto wrong = CheckBroker(view_.image, request_.subject)) return wrong;
    if (auto wrong = CheckNamedOnce(request_)) return wrong;
    for (const auto& change : request_.changes) {
      named_.insert(change.name);
      if (auto wrong = Take(change)) return wrong;
    }
    if (request_.replaces_all) {
      view_.image.broker_configs.ForEach([&](const auto& key, const std::string&) {
        // A tool that knows neither the rights mode nor the policies must not remove them.
        if (IsAccessConfig(key.second) || IsTopicPolicyConfig(key.second)) return;
        if (key.first == request_.subject && !named_.contains(key.second))
          Set(key.second, std::nullopt);
      });
    }
    for (const Record& record : planned_) {
      if (auto wrong = CheckTieringDefault(view_, std::get<ConfigSet>(record))) return wrong;
    }
    records.insert(records.end(), planned_.begin(), planned_.end());
    return std::nullopt;
  }

 private:
  const std::string* Now(std::string_view name) const {
    return view_.image.broker_configs.Find(std::pair(request_.subject, std::string(name)));
  }

  void Set(std::string_view name, std::optional<std::string> value) {
    const std::string* now = Now(name);
    if (value ? now && *now == *value : now == nullptr) return;
    planned_.emplace_back(ConfigSet{.scope = ConfigScope::kBroker,
                                    .subject = request_.subject,
                                    .name = std::string(name),
                                    .value = std::move(value)});
  }

  std::optional<Refusal> Take(const ConfigChange& change) {
    const auto known = FindBrokerConfig(change.name);
    const auto* refused = FindRefusedConfig(change.name);
    if (!known && refused) {
      return Refuse(RefusalCode::kInvalidRequest,
                    fmt::format("{} cannot be changed: {}", change.name, refused->why));
    }
    if (!known) return RefuseUnknown(AllOfBroker(), change.name);
    if (!IsDynamicBrokerConfig(change.name)) {
      return Refuse(RefusalCode::kInvalidRequest,
                    fmt::format("{} is read when a broker starts: set it in the node configuration "
                                "files under broker_defaults and restart the brokers",
                                change.name));
    }
    const std::string* now = Now(change.name);
    std::optional<std::string> value;
    const std::string_view current = now ? std::string_view(*now) : known->default_value;
    if (auto wrong = ChangeValue(*known, change, current, value)) return wrong;
    if (auto wrong = CheckBrokerValue(view_, *known, value)) return wrong;
    if (change.name == kCordonConfig && value && request_.subject.empty()) {
      return Refuse(RefusalCode::kInvalidRequest,
                    fmt::format("{} is a per-broker config: specify a broker id", kCordonConfig));
    }
    if (IsAccessConfig(change.name)) {
      if (auto wrong =
              CheckAccessConfig(view_, request_.subject, {change.name, value.value_or("")}))
        return wrong;
    }
    if (IsTopicPolicyConfig(change.name)) {
      const ConfigSet wanted{ConfigScope::kBroker, request_.subject, change.name, value};
      if (auto wrong = CheckPolicyConfig(view_, wanted, planned_.size())) return wrong;
    }
    Set(change.name, std::move(value));
    return std::nullopt;
  }

  const ControllerView& view_;
  const AlterRequest& request_;
  std::set<std::string, std::less<>> named_;
  Records planned_;
};

}  // namespace

std::optional<Refusal> ChangeValue(const ConfigDefinition& known, const ConfigChange& change,
                                   std::string_view now, std::optional<std::string>& value) {
  const bool edits = change.operation == ConfigOperation::kAppend ||
                     change.operation == ConfigOperation::kSubtract;
  if (change.operation == ConfigOperation::kDelete) return std::nullopt;
  if (!change.value) {
    return Refuse(RefusalCode::kInvalidConfig,
                  fmt::format("Null value not supported for configs: {}", change.name));
  }
  if (edits && known.type != ConfigType::kList) {
    return Refuse(RefusalCode::kInvalidConfig,
                  fmt::format("{} is not a list: it can only be set or deleted", change.name));
  }
  value = edits ? ChangedList(now, change) : *change.value;
  return std::nullopt;
}

std::optional<Refusal> CheckNamedOnce(const AlterRequest& request) {
  std::set<std::string_view> named;
  for (const auto& change : request.changes) {
    if (!named.insert(change.name).second) {
      return Refuse(RefusalCode::kInvalidRequest,
                    fmt::format("{} is in the request more than once", change.name));
    }
  }
  return std::nullopt;
}

AlterPlan AlterConfigs(const ControllerView& view, std::span<const AlterRequest> requests) {
  AlterPlan plan;
  GroupConfigPlanner groups(view);
  SubscriptionPlanner subscriptions(view);
  const PolicyRules policies(view);
  for (const auto& request : requests) {
    if (request.scope == ConfigScope::kClientMetrics) {
      plan.refusals.push_back(subscriptions.Plan(request, plan.records));
      continue;
    }
    if (request.scope == ConfigScope::kGroup) {
      plan.refusals.push_back(groups.Plan(request, plan.records));
      continue;
    }
    const bool of_broker = request.scope == ConfigScope::kBroker;
    const Resource resource =
        of_broker ? kClusterResource : Resource{ResourceType::kTopic, request.subject};
    if (!IsAllowed(view.image, view.caller, Operation::kAlterConfigs, resource)) {
      plan.refusals.emplace_back(
          Denial(of_broker ? RefusalCode::kClusterDenied : RefusalCode::kTopicDenied));
      continue;
    }
    if (of_broker) {
      plan.refusals.push_back(BrokerPlanner(view, request).Plan(plan.records));
      continue;
    }
    const TopicPtr topic = view.image.FindTopic(request.subject);
    plan.refusals.push_back(
        topic ? PlanTopic(view, policies, *topic, request, plan.records)
              : Refuse(RefusalCode::kUnknownTopic, "This server does not host this topic."));
  }
  return plan;
}

}  // namespace kronika::metadata
