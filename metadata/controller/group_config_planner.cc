// See group_config_planner.h.
#include "metadata/controller/group_config_planner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/utf8.h"
#include "metadata/configs/share_settings.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/controller/refuse.h"
#include "metadata/controller/topic_rules.h"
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
    if (FindTopicConfig(change.name) != nullptr)
      return Refused(change.name + " is a topic config, not a group config");
    return CheckConfigs(GroupConfigs(), {{change.name, ""}});
  }
  if (change.operation != ConfigOperation::kSet && known->type == ConfigType::kList)
    return Refused(change.name + " can only be set or deleted as a whole");
  if (change.operation != ConfigOperation::kSet)
    return Refused(change.name + " is not a list: it can only be set or deleted");
  if (!change.value) return Refused("Null value not supported for configs: " + change.name);
  const std::string value = NormalConfigValue(*known, *change.value);
  KRONIKA_TRY(CheckConfig(*known, value));
  SetConfig(wanted, change.name, value);
  return {};
}

// Brokers write the letters, so the right to that is asked of whoever sends them there.
std::optional<Refusal> CheckDeadLetterTopic(const ControllerView& view,
                                            std::span<const ConfigValue> own,
                                            const ConfigValues& wanted) {
  const ShareSettings before = ResolveShareSettings(own, view.settings);
  const ShareSettings after = ResolveShareSettings(wanted, view.settings);
  const std::string& topic = after.dead_letter_topic;
  if (topic.empty() || (topic == before.dead_letter_topic &&
                        after.dead_letters_copy_record == before.dead_letters_copy_record))
    return std::nullopt;
  const auto refuse = [](std::string_view why) {
    return Refuse(RefusalCode::kInvalidConfig, fmt::format("{}: {}", kDeadLetterTopicConfig, why));
  };
  if (topic.starts_with("__")) return refuse("DLQ topic name must not start with '__'");
  if (!topic.starts_with(view.settings.dead_letter_topic_prefix)) {
    return refuse(fmt::format("it must begin with '{}', as set by the broker config {}.prefix",
                              view.settings.dead_letter_topic_prefix, kDeadLetterTopicConfig));
  }
  if (const auto wrong = CheckTopicName(Image(), topic)) return refuse(wrong->text);
  if (IsAllowed(view.image, view.caller, Operation::kWrite, {ResourceType::kTopic, topic}))
    return std::nullopt;
  return Refuse(RefusalCode::kTopicDenied,
                fmt::format("{} requires WRITE permission on that topic", kDeadLetterTopicConfig));
}

Records RecordsOfGroup(const std::string& group, std::span<const ConfigValue> own,
                       const ConfigValues& wanted) {
  Records out;
  for (const auto& [name, value] : own) {
    if (std::ranges::count(wanted, name, &ConfigValue::name) == 0)
      out.emplace_back(ConfigSet{ConfigScope::kGroup, group, name, std::nullopt});
  }
  for (const ConfigValue& config : wanted) {
    if (!std::ranges::contains(own, config))
      out.emplace_back(ConfigSet{ConfigScope::kGroup, group, config.name, config.value});
  }
  return out;
}

}  // namespace

std::optional<Refusal> GroupConfigPlanner::CheckSubject(const std::string& group) const {
  if (!IsAllowed(view_.image, view_.caller, Operation::kAlterConfigs,
                 {ResourceType::kGroup, group}))
    return Denial(RefusalCode::kGroupDenied);
  if (!group.empty() && group.size() <= kIdBytesMax && IsUtf8(group)) return std::nullopt;
  return Refuse(
      RefusalCode::kInvalidRequest,
      fmt::format("a group with configs needs an id of 1 to {} bytes of UTF-8", kIdBytesMax));
}

std::optional<Refusal> GroupConfigPlanner::CheckTimes(const ConfigValues& wanted) const {
  const auto check = [](std::string_view type, SessionTimes times) -> std::optional<Refusal> {
    if (times.session_timeout_ms > times.heartbeat_interval_ms) return std::nullopt;
    return Refuse(RefusalCode::kInvalidConfig,
                  fmt::format("{0}.session.timeout.ms ({1}) must be greater than "
                              "{0}.heartbeat.interval.ms ({2})",
                              type, times.session_timeout_ms, times.heartbeat_interval_ms));
  };
  const BrokerSettings& defaults = view_.settings;
  const SessionTimes consumer = ConsumerTimesOf(
      wanted, {defaults.consumer_session_timeout_ms, defaults.consumer_heartbeat_interval_ms});
  if (auto wrong = check("consumer", consumer)) return wrong;
  const StreamsSettings streams = StreamsSettingsOf(wanted, defaults.streams);
  if (streams == defaults.streams) return std::nullopt;
  return check("streams", {streams.session_timeout_ms, streams.heartbeat_interval_ms});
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
  if (const Status sound = CheckShareConfigs(wanted, view_.settings); !sound)
    return Refuse(RefusalCode::kInvalidConfig, sound.error().text);
  if (auto wrong = CheckDeadLetterTopic(view_, own, wanted)) return wrong;
  const Records planned = RecordsOfGroup(request.subject, own, wanted);
  bytes_ += EncodeRecords(planned).size();
  if (bytes_ > view_.entry_bytes_max / 2)  // the rest is for topics and brokers
    return Refuse(RefusalCode::kPolicyViolation, "too many groups in one request: send fewer");
  if (own.empty() && !wanted.empty() &&
      view_.image.group_configs.size() + ++groups_added_ > kGroupsMax) {
    return Refuse(RefusalCode::kPolicyViolation,
                  fmt::format("the limit of {} groups with configs is reached: reset the configs "
                              "of groups that no longer exist",
                              kGroupsMax));
  }
  records.insert(records.end(), planned.begin(), planned.end());
  return std::nullopt;
}

}  // namespace kronika::metadata
