// The table, and the values in force; see group_configs.h.
#include "metadata/configs/group_configs.h"

#include <algorithm>
#include <array>

namespace kronika::metadata {
namespace {

constexpr std::string_view kConsumerHeartbeat = "consumer.heartbeat.interval.ms";
constexpr std::string_view kConsumerSession = "consumer.session.timeout.ms";

constexpr auto kGroupConfigs = std::to_array<ConfigDefinition>({
    {.name = "consumer.assignment.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "1000",
     .effect = ConfigEffect::kNoOp,
     .min = 0,
     .max = kIntMax,
     .synonym = "group.consumer.assignment.interval.ms",
     .documentation = "The next assignment is computed as soon as the previous one has finished."},
    {.name = "consumer.assignor.offload.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .effect = ConfigEffect::kNoOp,
     .synonym = "group.consumer.assignor.offload.enable",
     .documentation = "Assignors always run in the background."},
    {.name = kConsumerHeartbeat,
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.consumer.heartbeat.interval.ms",
     .documentation = "Heartbeat interval for group members with group.protocol=consumer."},
    {.name = kConsumerSession,
     .type = ConfigType::kInt,
     .default_value = "45000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.consumer.session.timeout.ms",
     .documentation =
         "A member with group.protocol=consumer is removed after this time without a heartbeat."},
    {.name = "errors.deadletterqueue.copy.record.enable",
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation =
         "Whether a dead-letter record includes the original record's key, value and headers."},
    {.name = "errors.deadletterqueue.topic.name",
     .documentation = "Dead-letter topic for a share group's records that are rejected, reach the "
                      "delivery limit or expire. Empty: none."},
    {.name = "kronika.share.delay.ms",
     .type = ConfigType::kLong,
     .default_value = "0",
     .min = 0,
     .max = 1LL << 40,
     .documentation = "Delay before a batch is delivered to a share group, measured from its "
                      "largest timestamp."},
    {.name = "kronika.share.filter",
     .documentation =
         "Header filter, as name=value. The share group receives only records with this header."},
    {.name = "kronika.share.retry.backoff.max.ms",
     .type = ConfigType::kInt,
     .default_value = "900000",
     .min = 0,
     .max = kIntMax,
     .documentation = "Upper limit of the exponential backoff between delivery attempts."},
    {.name = "kronika.share.retry.backoff.ms",
     .type = ConfigType::kInt,
     .default_value = "0",
     .min = 0,
     .max = kIntMax,
     .documentation =
         "Delay before a released record is redelivered. It doubles with each further attempt."},
    {.name = "kronika.share.ttl.ms",
     .type = ConfigType::kLong,
     .default_value = "-1",
     .min = -1,
     .max = 1LL << 40,
     .documentation = "Time after which a batch expires for a share group, measured from its "
                      "largest timestamp. -1 disables expiry."},
    {.name = "kronika.share.unfinished.max",
     .type = ConfigType::kInt,
     .default_value = "100000",
     .min = 1,
     .max = 100'000,
     .documentation =
         "Maximum number of unfinished records per partition, such as those awaiting "
         "acknowledgement or redelivery. At the limit, the share group receives no new records."},
    {.name = "share.assignment.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "1000",
     .effect = ConfigEffect::kNoOp,
     .min = 0,
     .max = kIntMax,
     .synonym = "group.share.assignment.interval.ms",
     .documentation = "The next assignment is computed as soon as the previous one has finished."},
    {.name = "share.assignor.offload.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .effect = ConfigEffect::kNoOp,
     .synonym = "group.share.assignor.offload.enable",
     .documentation = "The coordinator chooses where its assignor runs."},
    {.name = "share.auto.offset.reset",
     .default_value = "latest",
     .documentation = "Initial position of a share group in a partition: latest, earliest, or "
                      "by_duration:PT1H."},
    {.name = "share.delivery.count.limit",
     .type = ConfigType::kInt,
     .default_value = "5",
     .min = 1,
     .max = 1'000,
     .synonym = "group.share.delivery.count.limit",
     .documentation = "Maximum number of delivery attempts for a record in a share group."},
    {.name = "share.heartbeat.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.share.heartbeat.interval.ms",
     .documentation = "Heartbeat interval for share group members."},
    {.name = "share.isolation.level",
     .default_value = "read_uncommitted",
     .one_of = "read_committed,read_uncommitted",
     .documentation =
         "Whether a share group receives the records of open and aborted transactions."},
    {.name = "share.partition.max.record.locks",
     .type = ConfigType::kInt,
     .default_value = "2000",
     .min = 1,
     .max = 50'000,
     .synonym = "group.share.partition.max.record.locks",
     .documentation =
         "Maximum number of records per partition that a share group can have acquired at once."},
    {.name = "share.record.lock.duration.ms",
     .type = ConfigType::kInt,
     .default_value = "30000",
     .min = 100,
     .max = kIntMax,
     .synonym = "group.share.record.lock.duration.ms",
     .documentation = "Duration of a record's acquisition lock. The record is released unless the "
                      "consumer acknowledges it or renews the lock in time."},
    {.name = "share.renew.acknowledge.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation = "Whether a share group's members may renew their locks."},
    {.name = "share.session.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "45000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.share.session.timeout.ms",
     .documentation = "A share group member is removed after this time without a heartbeat."},
    {.name = "streams.acceptable.recovery.lag",
     .type = ConfigType::kLong,
     .default_value = "10000",
     .min = 0,
     .max = kLongMax,
     .documentation = "Passed on to the members of a streams group. Kafka Streams uses it only for "
                      "warm-up tasks, which are never assigned."},
    {.name = "streams.assignment.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "1000",
     .effect = ConfigEffect::kNoOp,
     .min = 0,
     .max = kIntMax,
     .synonym = "group.streams.assignment.interval.ms",
     .documentation = "The next assignment is computed as soon as the previous one has finished."},
    {.name = "streams.assignor.name",
     .default_value = "sticky",
     .one_of = "sticky",
     .documentation = "The assignor of a streams group; there is one."},
    {.name = "streams.assignor.offload.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .effect = ConfigEffect::kNoOp,
     .synonym = "group.streams.assignor.offload.enable",
     .documentation = "The assignor always runs in the background."},
    {.name = "streams.heartbeat.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.streams.heartbeat.interval.ms",
     .documentation = "Heartbeat interval for streams group members."},
    {.name = "streams.initial.rebalance.delay.ms",
     .type = ConfigType::kInt,
     .default_value = "3000",
     .min = 0,
     .max = kIntMax,
     .synonym = "group.streams.initial.rebalance.delay.ms",
     .documentation =
         "How long the first assignment of an empty streams group waits for more members to join."},
    {.name = "streams.num.standby.replicas",
     .type = ConfigType::kInt,
     .default_value = "0",
     .min = 0,
     .max = kStandbyReplicasMax,
     .synonym = "group.streams.num.standby.replicas",
     .documentation = "Number of standby copies of each stateful task in a streams group."},
    {.name = "streams.num.warmup.replicas",
     .type = ConfigType::kInt,
     .default_value = "2",
     .effect = ConfigEffect::kNoOp,
     .min = 0,
     .max = kIntMax,
     .synonym = "group.streams.num.warmup.replicas",
     .documentation = "Warm-up tasks are never assigned."},
    {.name = "streams.rack.aware.assignment.tags",
     .type = ConfigType::kList,
     .synonym = "group.streams.rack.aware.assignment.tags",
     .documentation = "Keys of the client.tag.* values in which a task's active and standby copies "
                      "should differ."},
    {.name = "streams.session.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "45000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.streams.session.timeout.ms",
     .documentation = "A streams group member is removed after this time without a heartbeat."},
    {.name = "streams.task.offset.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "60000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.streams.task.offset.interval.ms",
     .documentation = "How often streams group members report the offsets of their local state."},
});

}  // namespace

std::span<const ConfigDefinition> GroupConfigs() {
  return kGroupConfigs;
}

std::span<const ConfigValue> OwnGroupConfigs(const Image& image, std::string_view group) {
  const auto* own = image.group_configs.Find(group);
  if (own == nullptr) return {};
  return **own;
}

SessionTimes ConsumerTimesOf(std::span<const ConfigValue> own, SessionTimes defaults) {
  SessionTimes out = defaults;
  for (const auto& [name, value] : own) {
    if (name == kConsumerSession)
      out.session_timeout_ms = static_cast<std::int32_t>(ConfigAsInt(value));
    if (name == kConsumerHeartbeat)
      out.heartbeat_interval_ms = static_cast<std::int32_t>(ConfigAsInt(value));
  }
  return out;
}

StreamsSettings StreamsSettingsOf(std::span<const ConfigValue> own, StreamsSettings defaults) {
  for (const auto& [name, value] : own) defaults.Set(name, value);
  return defaults;
}

std::vector<DescribedConfig> DescribeGroupConfigs(std::span<const ConfigValue> own,
                                                  const ConfigMap& node_file) {
  std::vector<DescribedConfig> out;
  for (const ConfigDefinition& known : kGroupConfigs) {
    std::vector<ConfigSynonym> places;
    if (const auto set = std::ranges::find(own, known.name, &ConfigValue::name); set != own.end())
      places.push_back({set->name, set->value, ConfigSource::kDynamicGroup});
    if (const auto set = node_file.find(known.synonym); set != node_file.end())
      places.push_back({set->first, set->second, ConfigSource::kStaticBroker});
    const std::string_view default_name = known.synonym.empty() ? known.name : known.synonym;
    places.push_back({std::string(default_name), std::string(known.default_value)});
    out.push_back({&known, places.front().value, places.front().source, places});
  }
  return out;
}

}  // namespace kronika::metadata
