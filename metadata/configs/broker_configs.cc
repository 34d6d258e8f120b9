#include "metadata/configs/broker_configs.h"

#include <ranges>

#include "base/check.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kLeaderSelector = "org.apache.kafka.common.replica.LeaderSelector";

constexpr ConfigDefinition kBrokerConfigs[] = {
    {.name = "auto.create.topics.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation = "Whether a Metadata request that allows it creates the topics it names."},
    {.name = "auto.leader.rebalance.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation =
         "Whether leaders return to their preferred replicas, the first ones, by themselves."},
    {.name = "connection.failed.authentication.delay.ms",
     .type = ConfigType::kInt,
     .default_value = "100",
     .min = 0,
     .max = 10'000,
     .documentation = "How long the answer to a failed login is held back."},
    {.name = "connections.max.idle.ms",
     .type = ConfigType::kLong,
     .default_value = "600000",
     .min = 1,
     .max = kLongMax,
     .documentation = "A client connection without requests is closed after this time."},
    {.name = "connections.max.reauth.ms",
     .type = ConfigType::kLong,
     .default_value = "0",
     .min = 0,
     .max = 1LL << 40,
     .documentation =
         "A client has to log in again on its connection within this time; 0 means never."},
    {.name = "default.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "0",
     .min = 0,
     .max = 100,
     .documentation =
         "Replicas of a topic created without a count; 0 means three, or all registered brokers if "
         "there are fewer."},
    {.name = "delete.topic.grace.ms",
     .type = ConfigType::kLong,
     .default_value = "3600000",
     .min = 0,
     .max = 1LL << 40,
     .documentation =
         "How long `kronika topic undelete` can bring a deleted topic back, while the disks have "
         "room; 0 removes it at once. The controller's value at the deletion counts. Not in Kafka. "
         "Can be changed while the cluster runs."},
    {.name = "fetch.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "57671680",
     .min = 1024,
     .max = kIntMax,
     .documentation = "Most bytes of one fetch response, at least one batch."},
    {.name = "follower.replication.throttled.rate",
     .type = ConfigType::kLong,
     .default_value = "9223372036854775807",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "Most bytes that each other broker sends in a second to replicas that are being added on "
         "this one; in the node file, that this broker sends to each other one. Can be changed "
         "while the cluster runs."},
    {.name = "group.consumer.assignors",
     .type = ConfigType::kList,
     .default_value = "uniform,range",
     .one_of = "uniform,range",
     .documentation =
         "The assignors that members may name in group.remote.assignor; the first is the default."},
    {.name = "group.consumer.heartbeat.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Time between the heartbeats of a member with group.protocol=consumer."},
    {.name = "group.consumer.max.size",
     .type = ConfigType::kInt,
     .default_value = "2147483647",
     .min = 1,
     .max = kIntMax,
     .documentation = "Most members of one group with group.protocol=consumer."},
    {.name = "group.consumer.migration.policy",
     .type = ConfigType::kString,
     .default_value = "bidirectional",
     .one_of = "bidirectional,upgrade,downgrade,disabled",
     .documentation = "Whether a group with members may change from the classic protocol to the "
                      "new one (upgrade), and back (downgrade)."},
    {.name = "group.consumer.session.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "45000",
     .min = 1,
     .max = kIntMax,
     .documentation =
         "A member with group.protocol=consumer is removed after this time without a heartbeat."},
    {.name = "group.initial.rebalance.delay.ms",
     .type = ConfigType::kInt,
     .default_value = "3000",
     .min = 0,
     .max = kIntMax,
     .documentation = "How long the first generation of an empty group waits for more members."},
    {.name = "group.max.session.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "1800000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Longest session timeout that a member of a group may ask for."},
    {.name = "group.max.size",
     .type = ConfigType::kInt,
     .default_value = "2147483647",
     .min = 1,
     .max = kIntMax,
     .documentation = "Most members of one classic group."},
    {.name = "group.min.session.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "6000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Shortest session timeout that a member of a group may ask for."},
    {.name = "leader.imbalance.check.interval.seconds",
     .type = ConfigType::kLong,
     .default_value = "300",
     .min = 1,
     .max = 86'400,
     .documentation = "A leader returns to its preferred replica when that one was up and in sync "
                      "for this long without a break."},
    {.name = "leader.replication.throttled.rate",
     .type = ConfigType::kLong,
     .default_value = "9223372036854775807",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "Most bytes that this broker sends in a second to replicas that are being added, of all "
         "partitions that it leads; replicas that have a vote are never held up. Can be changed "
         "while the cluster runs."},
    {.name = "log.cleaner.backoff.ms",
     .type = ConfigType::kLong,
     .default_value = "15000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How long compaction rests before it looks again for a log to compact."},
    {.name = "log.cleaner.dedupe.buffer.size",
     .type = ConfigType::kLong,
     .default_value = "134217728",
     .min = 1 << 20,
     .max = 1LL << 40,
     .documentation =
         "Most memory for the keys of one pass of compaction, 32 bytes a key; what does "
         "not fit is the next pass's."},
    {.name = "log.cleaner.io.max.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "33554432",
     .min = 1,
     .max = kLongMax,
     .documentation = "Most bytes that compaction reads in a second; it writes no more than that."},
    {.name = "log.retention.check.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "300000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How often leaders look for what retention.ms and retention.bytes let go."},
    {.name = "max.connection.creation.rate",
     .type = ConfigType::kInt,
     .default_value = "2147483647",
     .min = 1,
     .max = kIntMax,
     .documentation = "New connections a second that a listener accepts; the others wait."},
    {.name = "max.connections",
     .type = ConfigType::kInt,
     .default_value = "20000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Most connections of one listener."},
    {.name = "max.connections.per.ip",
     .type = ConfigType::kInt,
     .default_value = "20000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Most connections of one listener from one address."},
    {.name = "num.partitions",
     .type = ConfigType::kInt,
     .default_value = "1",
     .min = 1,
     .max = 10'000,
     .documentation = "Partitions of a topic created without a count."},
    {.name = "offset.metadata.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "4096",
     .min = 0,
     .max = kIntMax,
     .documentation = "Most letters of the text that a consumer stores with an offset."},
    {.name = "offsets.commit.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .documentation = "How long a commit may wait for the replicas of its group's partition."},
    {.name = "offsets.retention.check.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "600000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How often offsets are looked through for those that expired."},
    {.name = "offsets.retention.minutes",
     .type = ConfigType::kInt,
     .default_value = "10080",
     .min = 1,
     .max = kIntMax,
     .documentation = "Offsets expire this long after their group became empty, or after their "
                      "commit if the group has no members of its own."},
    {.name = "offsets.topic.num.partitions",
     .type = ConfigType::kInt,
     .default_value = "50",
     .min = 1,
     .max = 10'000,
     .documentation = "Partitions of __consumer_offsets; fixed once the topic exists."},
    {.name = "offsets.topic.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "3",
     .min = 1,
     .max = 100,
     .documentation = "Replicas of __consumer_offsets; all registered brokers if there are fewer."},
    {.name = "producer.id.expiration.ms",
     .type = ConfigType::kLong,
     .default_value = "86400000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How long a partition's leader remembers an idempotent producer that is "
                      "silent, by the time of its log."},
    {.name = "queued.max.request.bytes",
     .type = ConfigType::kLong,
     .default_value = "268435456",
     .min = 1 << 20,
     .max = 1LL << 40,
     .documentation =
         "Most bytes of requests that all client connections together hold, from their first byte "
         "to their answer, and one request more. What exceeds it is not read yet. Of each "
         "connection as much as its largest request, 4 KiB to 128 KiB, does not count."},
    {.name = "replica.catch.up.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "0",
     .min = 0,
     .max = kLongMax,
     .documentation =
         "Most bytes that this broker sends in a second from its segments to each broker that "
         "catches up. 0 means a share that leaves room for producers and is always more than they "
         "write. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "replica.lag.time.max.ms",
     .type = ConfigType::kLong,
     .default_value = "10000",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "A replica that has not caught up with its leader's end for this long leaves the ISR."},
    {.name = "replica.selector.class",
     .type = ConfigType::kString,
     .default_value = kLeaderSelector,
     .one_of = "org.apache.kafka.common.replica.LeaderSelector,"
               "org.apache.kafka.common.replica.RackAwareReplicaSelector",
     .documentation =
         "With RackAwareReplicaSelector, consumers that set client.rack read from a replica in "
         "that rack while it is level with its leader."},
    {.name = "sasl.server.max.receive.size",
     .type = ConfigType::kInt,
     .default_value = "65536",
     .min = 1024,
     .max = kIntMax,
     .documentation = "Largest request before login."},
    {.name = "scrub.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "604800000",
     .min = 0,
     .max = kLongMax,
     .documentation = "How often a broker reads and compares all of its replicas; 0: never."},
    {.name = "scrub.io.max.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "16777216",
     .min = 1048576,
     .max = kLongMax,
     .documentation = "Most bytes that a broker reads in a second for its passes and its peers'."},
    {.name = "socket.request.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "104857600",
     .min = 1024,
     .max = kIntMax,
     .documentation = "Largest request that a client may send."},
    {.name = "transaction.abort.timed.out.transaction.cleanup.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "10000",
     .min = 1,
     .max = kIntMax,
     .documentation =
         "How often a coordinator looks for transactions whose time is up, and aborts them."},
    {.name = "transaction.max.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "900000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Longest transaction.timeout.ms that a producer may ask for."},
    {.name = "transaction.remove.expired.transaction.cleanup.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "3600000",
     .min = 1,
     .max = kIntMax,
     .documentation = "How often a coordinator looks for transactional ids that expired."},
    {.name = "transaction.state.log.num.partitions",
     .type = ConfigType::kInt,
     .default_value = "50",
     .min = 1,
     .max = 10'000,
     .documentation = "Partitions of __transaction_state; fixed once the topic exists."},
    {.name = "transaction.state.log.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "3",
     .min = 1,
     .max = 100,
     .documentation =
         "Replicas of __transaction_state; all registered brokers if there are fewer."},
    {.name = "transactional.id.expiration.ms",
     .type = ConfigType::kInt,
     .default_value = "604800000",
     .min = 1,
     .max = kIntMax,
     .documentation = "A transactional id without a transaction is forgotten after this time."},
};

std::string_view ValueInForce(std::string_view name, const ConfigMap& configs) {
  if (const auto found = configs.find(name); found != configs.end()) return found->second;
  const ConfigDefinition* definition = FindConfig(kBrokerConfigs, name);
  KRONIKA_CHECK(definition != nullptr);
  return definition->default_value;
}

// An empty list means the default.
std::vector<std::string> AssignorsOf(std::string_view list) {
  std::vector<std::string> names;
  for (const auto name : std::views::split(list, ',')) names.emplace_back(name.begin(), name.end());
  return names.empty() ? BrokerSettings().consumer_assignors : names;
}

}  // namespace

std::span<const ConfigDefinition> BrokerConfigs() {
  return kBrokerConfigs;
}

BrokerSettings ResolveBrokerSettings(const ConfigMap& configs) {
  auto number = [&](std::string_view name) { return ConfigAsInt(ValueInForce(name, configs)); };
  auto small = [&](std::string_view name) { return static_cast<std::int32_t>(number(name)); };
  const std::string_view migration = ValueInForce("group.consumer.migration.policy", configs);
  return {.auto_create_topics = ConfigAsBool(ValueInForce("auto.create.topics.enable", configs)),
          .leader_rebalance = ConfigAsBool(ValueInForce("auto.leader.rebalance.enable", configs)),
          .leader_check_interval_s = small("leader.imbalance.check.interval.seconds"),
          .partitions = small("num.partitions"),
          .replication_factor = small("default.replication.factor"),
          .offsets_partitions = small("offsets.topic.num.partitions"),
          .offsets_replication_factor = small("offsets.topic.replication.factor"),
          .offsets_metadata_bytes_max = small("offset.metadata.max.bytes"),
          .offsets_commit_timeout_ms = small("offsets.commit.timeout.ms"),
          .offsets_retention_minutes = number("offsets.retention.minutes"),
          .offsets_check_interval_ms = number("offsets.retention.check.interval.ms"),
          .group_initial_rebalance_delay_ms = small("group.initial.rebalance.delay.ms"),
          .group_session_timeout_min_ms = small("group.min.session.timeout.ms"),
          .group_session_timeout_max_ms = small("group.max.session.timeout.ms"),
          .group_members_max = small("group.max.size"),
          .replica_lag_max_ms = number("replica.lag.time.max.ms"),
          .reads_in_rack = ValueInForce("replica.selector.class", configs) != kLeaderSelector,
          .producer_id_expiration_ms = number("producer.id.expiration.ms"),
          .request_bytes_max = small("socket.request.max.bytes"),
          .request_memory_bytes_max = number("queued.max.request.bytes"),
          .fetch_bytes_max = small("fetch.max.bytes"),
          .connection_idle_ms_max = number("connections.max.idle.ms"),
          .cleaner_backoff_ms = number("log.cleaner.backoff.ms"),
          .cleaner_map_bytes = number("log.cleaner.dedupe.buffer.size"),
          .cleaner_bytes_per_second = number("log.cleaner.io.max.bytes.per.second"),
          .scrub_interval_ms = number("scrub.interval.ms"),
          .scrub_bytes_per_second = number("scrub.io.max.bytes.per.second"),
          .retention_check_interval_ms = number("log.retention.check.interval.ms"),
          .delete_topic_grace_ms = number("delete.topic.grace.ms"),
          .move_bytes_sent_per_second = number("leader.replication.throttled.rate"),
          .move_bytes_received_per_second = number("follower.replication.throttled.rate"),
          .catch_up_bytes_per_second = number("replica.catch.up.bytes.per.second"),
          .connections_max = small("max.connections"),
          .connections_per_address_max = small("max.connections.per.ip"),
          .connection_rate_max = small("max.connection.creation.rate"),
          .login_bytes_max = small("sasl.server.max.receive.size"),
          .reauth_ms_max = number("connections.max.reauth.ms"),
          .failed_login_delay_ms = small("connection.failed.authentication.delay.ms"),
          .transaction_partitions = small("transaction.state.log.num.partitions"),
          .transaction_replication_factor = small("transaction.state.log.replication.factor"),
          .transaction_timeout_max_ms = small("transaction.max.timeout.ms"),
          .transaction_abort_interval_ms =
              small("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
          .transactional_id_expiration_ms = small("transactional.id.expiration.ms"),
          .transactional_id_check_interval_ms =
              small("transaction.remove.expired.transaction.cleanup.interval.ms"),
          .consumer_session_timeout_ms = small("group.consumer.session.timeout.ms"),
          .consumer_heartbeat_interval_ms = small("group.consumer.heartbeat.interval.ms"),
          .consumer_members_max = small("group.consumer.max.size"),
          .consumer_assignors = AssignorsOf(ValueInForce("group.consumer.assignors", configs)),
          .consumer_upgrade = migration == "bidirectional" || migration == "upgrade",
          .consumer_downgrade = migration == "bidirectional" || migration == "downgrade"};
}

std::vector<DescribedBrokerConfig> DescribeBrokerConfigs(const ConfigMap& configs) {
  std::vector<DescribedBrokerConfig> out;
  for (const auto& definition : kBrokerConfigs) {
    out.push_back({.definition = &definition,
                   .value = std::string(ValueInForce(definition.name, configs)),
                   .set = configs.contains(definition.name)});
  }
  return out;
}

}  // namespace kronika::metadata
