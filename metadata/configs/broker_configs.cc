#include "metadata/configs/broker_configs.h"

#include <ranges>

#include "base/check.h"

namespace kronika::metadata {
namespace {

std::string_view ValueInForce(std::string_view name, const ConfigMap& configs) {
  if (const auto found = configs.find(name); found != configs.end()) return found->second;
  const ConfigDefinition* definition = FindConfig(BrokerConfigs(), name);
  KRONIKA_CHECK(definition != nullptr);
  return definition->default_value;
}

// An empty list means the default.
std::vector<std::string> AssignorsOf(std::string_view list) {
  std::vector<std::string> names;
  for (const auto name : std::views::split(list, ',')) names.emplace_back(name.begin(), name.end());
  return names.empty() ? BrokerSettings().consumer_assignors : names;
}

void SetSwitches(const ConfigMap& configs, BrokerSettings& out) {
  const auto is_on = [&](std::string_view name) {
    return ConfigAsBool(ValueInForce(name, configs));
  };
  out.auto_create_topics = is_on("auto.create.topics.enable");
  out.leader_rebalance = is_on("auto.leader.rebalance.enable");
  out.balance_repair_throttled = is_on("balance.repair.throttled");
  out.delete_topics = is_on("delete.topic.enable");
}

void SetShareDefaults(const ConfigMap& configs, BrokerSettings& out) {
  const auto small = [&](std::string_view name) {
    return static_cast<std::int32_t>(ConfigAsInt(ValueInForce(name, configs)));
  };
  out.share_session_timeout_ms = small("group.share.session.timeout.ms");
  out.share_heartbeat_interval_ms = small("group.share.heartbeat.interval.ms");
  out.share_members_max = small("group.share.max.size");
  out.share_sessions_max = small("group.share.max.share.sessions");
  out.share_lock_duration_ms = small("group.share.record.lock.duration.ms");
  out.share_delivery_count_limit = small("group.share.delivery.count.limit");
  out.share_record_locks_max = small("group.share.partition.max.record.locks");
  out.dead_letter_topic_prefix = ValueInForce("errors.deadletterqueue.topic.name.prefix", configs);
  out.creates_dead_letter_topics =
      ConfigAsBool(ValueInForce("errors.deadletterqueue.auto.create.topics.enable", configs));
}

void SetStreamsDefaults(const ConfigMap& configs, BrokerSettings& out) {
  for (const auto& [name, value] : configs) {
    if (name.starts_with("group.streams.")) out.streams.Set(name.substr(name.find('.') + 1), value);
  }
}

}  // namespace

void StreamsSettings::Set(std::string_view name, std::string_view value) {
  const auto small = [&] { return static_cast<std::int32_t>(ConfigAsInt(value)); };
  if (name == "streams.session.timeout.ms") session_timeout_ms = small();
  if (name == "streams.heartbeat.interval.ms") heartbeat_interval_ms = small();
  if (name == "streams.max.size") members_max = small();
  if (name == "streams.num.standby.replicas") standby_replicas = small();
  if (name == "streams.initial.rebalance.delay.ms") initial_delay_ms = small();
  if (name == "streams.task.offset.interval.ms") task_offset_interval_ms = small();
  if (name == "streams.acceptable.recovery.lag") acceptable_recovery_lag = ConfigAsInt(value);
  if (name != "streams.rack.aware.assignment.tags") return;
  rack_aware_tags.clear();
  for (const auto tag : std::views::split(value, ',')) {
    if (!tag.empty()) rack_aware_tags.emplace_back(tag.begin(), tag.end());
  }
}

BrokerSettings ResolveBrokerSettings(const ConfigMap& configs) {
  auto number = [&](std::string_view name) { return ConfigAsInt(ValueInForce(name, configs)); };
  auto small = [&](std::string_view name) { return static_cast<std::int32_t>(number(name)); };
  const std::string_view migration = ValueInForce("group.consumer.migration.policy", configs);
  BrokerSettings out{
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
      .dir_move_bytes_per_second = number("replica.alter.log.dirs.io.max.bytes.per.second"),
      .catch_up_bytes_per_second = number("replica.catch.up.bytes.per.second"),
      .balance_disk_percent = number("balance.disk.percent"),
      .balance_repair_after_ms = number("balance.repair.after.ms"),
      .balance_settle_ms = number("balance.settle.ms"),
      .connections_max = small("max.connections"),
      .connections_per_address_max = small("max.connections.per.ip"),
      .connection_rate_max = small("max.connection.creation.rate"),
      .login_bytes_max = small("sasl.server.max.receive.size"),
      .token_lifetimes = {.renewal_ms = number("delegation.token.expiry.time.ms"),
                          .total_ms = number("delegation.token.max.lifetime.ms")},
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
      .consumer_downgrade = migration == "bidirectional" || migration == "downgrade",
      .fair_produce_delay_ms = small("fair.produce.delay.ms"),
      .storage_grace_ms = number("kronika.storage.delete.grace.ms"),
      .storage_interval_ms = number("kronika.storage.interval.ms")};
  SetSwitches(configs, out);
  SetShareDefaults(configs, out);
  SetStreamsDefaults(configs, out);
  return out;
}

std::vector<DescribedBrokerConfig> DescribeBrokerConfigs(const ConfigMap& configs) {
  std::vector<DescribedBrokerConfig> out;
  for (const auto& definition : BrokerConfigs()) {
    out.push_back({.definition = &definition,
                   .value = std::string(ValueInForce(definition.name, configs)),
                   .set = configs.contains(definition.name)});
  }
  return out;
}

}  // namespace kronika::metadata
