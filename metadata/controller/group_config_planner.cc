// See group_config_planner.h.
#include "metadata/controller/group_config_planner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/contains.h"
#include "base/text/utf8.h"
#include "metadata/configs/group_configs.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/format_version.h"
#include "metadata/image/rights.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

// As in Kafka, deleting an unknown config is no error.
Status ApplyGroupChange(const ConfigChange& change, ConfigValues& wanted) {
  SetConfig(wanted, change.name, std::nullopt);
  if (change.operation == ConfigOperation::kDelete) return {};
  const ConfigDefinition* known = FindConfig(GroupConfigs(), change.name);
  if (known == nullptr) {
    const std::string kind = change.name.substr(0, change.name.find('.'));
    if (kind != "share" && kind != "streams")
      return CheckConfigs(GroupConfigs(), {{change.name, ""}});
    return Refused(fmt::format("{} cannot be set: Kronika has no {} groups", change.name, kind));
  }
  if (change.operation != ConfigOperation::kSet)
    return Refused(change.name + " is no list: it can be set or deleted");
  if (!change.value) return Refused("Null value not supported for configs: " + change.name);
  const std::string value = NormalConfigValue(*known, *change.value);
  KRONIKA_TRY(CheckConfig(*known, value));
  SetConfig(wanted, change.name, value);
  return {};
}

Records RecordsOfGroup(const std::string& group, std::span<const ConfigValue> own,
                       const ConfigValues& wanted) {
  Records out;
  for (const auto& [name, value] : own) {
    if (std::ranges::count(wanted, name, &ConfigValue::name) == 0)
      out.emplace_back(ConfigSet{ConfigScope::kGroup, group, name, std::nullopt});
  }
  for (const ConfigValue& config : wanted) {
    if (!Contains(own, config))
      out.emplace_back(ConfigSet{ConfigScope::kGroup, group, config.name, config.value});
  }
  return out;
}

}  // namespace

std::optional<Refusal> GroupConfigPlanner::CheckSubject(const std::string& group) const {
  if (const Status known = NeedsFormatVersion(view_.image, kVersionOfGroupConfigs); !known)
    return Refuse(RefusalCode::kUnsupportedVersion, known.error().text);
  if (!IsAllowed(view_.image, view_.caller, Operation::kAlterConfigs,
                 {ResourceType::kGroup, group}))
    return Denial(RefusalCode::kGroupDenied);
  if (!group.empty() && group.size() <= kIdBytesMax && IsUtf8(group)) return std::nullopt;
  return Refuse(
      RefusalCode::kInvalidRequest,
      fmt::format("a group with configs needs an id of 1 to {} bytes of UTF-8", kIdBytesMax));
}

std::optional<Refusal> GroupConfigPlanner::CheckTimes(const ConfigValues& wanted) const {
  const auto [session_ms, heartbeat_ms] = ConsumerTimesOf(
      wanted, {.session_timeout_ms = view_.settings.consumer_session_timeout_ms,
               .heartbeat_interval_ms = view_.settings.consumer_heartbeat_interval_ms});
  if (session_ms > heartbeat_ms) return std::nullopt;
  return Refuse(RefusalCode::kInvalidConfig,
                fmt::format("consumer.session.timeout.ms ({}) must be greater than "
                            "consumer.heartbeat.interval.ms ({})",
                            session_ms, heartbeat_ms));
}

std::optional<Refusal> GroupConfigPlanner::Plan(const AlterRequest& request, Records& records) {
  if (auto wrong = CheckSubject(request.subject)) return wrong;
  if (auto wrong = CheckNamedOnce(request)) return wrong;
  const auto own = OwnGroupConfigs(view_.image, request.subject);
  ConfigValues wanted;
  if (!request.replaces_all) wanted.assign(own.begin(), own.end());
  for (const ConfigChange& change : request.changes) {
    if (const Status applied = ApplyGroupChange(change, wanted); !applied)
      return Refuse(RefusalCode::kInvalidConfig, applied.error().text);
  }
  if (auto wrong = CheckTimes(wanted)) return wrong;
  const Records planned = RecordsOfGroup(request.subject, own, wanted);
  bytes_ += EncodeRecords(planned).size();
  if (bytes_ > view_.entry_bytes_max / 2)  // the rest is for topics and brokers
    return Refuse(RefusalCode::kPolicyViolation, "too many groups in one request: send fewer");
  if (own.empty() && !wanted.empty() &&
      view_.image.group_configs.size() + ++groups_added_ > kGroupsMax) {
    return Refuse(RefusalCode::kPolicyViolation,
                  fmt::format("{} groups have configs already: reset those of groups that are gone",
                              kGroupsMax));
  }
  records.insert(records.end(), planned.begin(), planned.end());
  return std::nullopt;
}

}  // namespace kronika::metadata
