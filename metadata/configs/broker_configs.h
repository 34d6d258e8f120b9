// The broker configs with Kafka's names that a node file may set under `broker_defaults`, and their
// typed form.
//
// Called from any thread. Only what something reads is in the table; every other name is refused.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "metadata/configs/config_definition.h"

namespace kronika::metadata {

// Of a topic that is created without a number, if there are so many brokers.
inline constexpr std::int32_t kDefaultReplicas = 3;

// The replica.selector.class with which consumers read from leaders only.
inline constexpr std::string_view kLeaderSelector =
    "org.apache.kafka.common.replica.LeaderSelector";

// Sorted by name.
std::span<const ConfigDefinition> BrokerConfigs();

// The longest periods of a delegation token.
struct TokenLifetimes {
  std::int64_t renewal_ms = 86'400'000;
  std::int64_t total_ms = 604'800'000;
  bool operator==(const TokenLifetimes&) const = default;
};

// group.streams.*, or what they come to with a group's own streams.* configs.
struct StreamsSettings {
  std::int32_t session_timeout_ms = 45'000;
  std::int32_t heartbeat_interval_ms = 5'000;
  std::int32_t members_max = 2'147'483'647;
  std::int32_t standby_replicas = 0;
  std::int32_t initial_delay_ms = 3'000;
  std::int32_t task_offset_interval_ms = 60'000;
  std::int64_t acceptable_recovery_lag = 10'000;
  std::vector<std::string> rack_aware_tags = {};
  bool operator==(const StreamsSettings&) const = default;

  // `name` is that of a group config, and `value` has been checked. Other names are ignored.
  void Set(std::string_view name, std::string_view value);
};
// A topology's tasks and their standbys have to fit into one batch (safety rule K9).
inline constexpr std::int64_t kStandbyReplicasMax = 5;

struct BrokerSettings {
  bool auto_create_topics = true;
  bool leader_rebalance = true;
  std::int32_t leader_check_interval_s = 300;
  std::int32_t partitions = 1;  // of a topic created without a count
  std::int32_t replication_factor =
      0;  // of a topic created without one; 0 = min(3, registered brokers)
  std::int32_t offsets_partitions = 50;
  std::int32_t offsets_replication_factor = 3;  // at most the registered brokers
  std::int32_t offsets_metadata_bytes_max = 4096;
  std::int32_t offsets_commit_timeout_ms = 5'000;
  std::int64_t offsets_retention_minutes = 10'080;
  std::int64_t offsets_check_interval_ms = 600'000;
  std::int32_t group_initial_rebalance_delay_ms = 3'000;
  std::int32_t group_session_timeout_min_ms = 6'000;
  std::int32_t group_session_timeout_max_ms = 1'800'000;
  std::int32_t group_members_max = 2'147'483'647;
  std::int64_t replica_lag_max_ms = 10'000;
  bool reads_in_rack = false;  // consumers are sent to replicas in their rack
  std::int64_t producer_id_expiration_ms = 86'400'000;
  std::int32_t request_bytes_max = 104'857'600;
  std::int64_t request_memory_bytes_max = 268'435'456;
  std::int32_t fetch_bytes_max = 57'671'680;
  std::int64_t connection_idle_ms_max = 600'000;
  std::int64_t cleaner_backoff_ms = 15'000;
  std::int64_t cleaner_map_bytes = 134'217'728;
  std::int64_t cleaner_bytes_per_second = 33'554'432;
  std::int64_t scrub_interval_ms = 604'800'000;
  std::int64_t scrub_bytes_per_second = 16'777'216;
  std::int64_t retention_check_interval_ms = 300'000;
  bool delete_topics = true;
  std::int64_t delete_topic_grace_ms = 3'600'000;
  std::int64_t move_bytes_sent_per_second = 9'223'372'036'854'775'807;
  std::int64_t move_bytes_received_per_second = 9'223'372'036'854'775'807;
  std::int64_t dir_move_bytes_per_second = 9'223'372'036'854'775'807;
  std::int64_t catch_up_bytes_per_second = 0;  // 0 = a share that leaves room for producers
  std::int64_t balance_disk_percent = 80;
  std::int64_t balance_repair_after_ms = 900'000;
  bool balance_repair_throttled = true;
  std::int64_t balance_settle_ms = 300'000;
  std::int32_t connections_max = 20'000;  // these three: of one listener
  std::int32_t connections_per_address_max = 20'000;
  std::int32_t connection_rate_max = 2'147'483'647;
  std::int32_t login_bytes_max = 65'536;
  TokenLifetimes token_lifetimes = {};
  std::int64_t reauth_ms_max = 0;  // 0 = no limit
  std::int32_t failed_login_delay_ms = 100;
  std::int32_t transaction_partitions = 50;
  std::int32_t transaction_replication_factor = 3;
  std::int32_t transaction_timeout_max_ms = 900'000;
  std::int32_t transaction_abort_interval_ms = 10'000;
  std::int32_t transactional_id_expiration_ms = 604'800'000;
  std::int32_t transactional_id_check_interval_ms = 3'600'000;
  std::int32_t consumer_session_timeout_ms = 45'000;
  std::int32_t consumer_heartbeat_interval_ms = 5'000;
  std::int32_t consumer_members_max = 2'147'483'647;
  std::vector<std::string> consumer_assignors = {"uniform", "range"};  // never empty
  bool consumer_upgrade = true;    // a classic group with members may become a consumer group
  bool consumer_downgrade = true;  // and the reverse
  std::int32_t fair_produce_delay_ms = 3;
  std::int32_t share_session_timeout_ms = 45'000;
  std::int32_t share_heartbeat_interval_ms = 5'000;
  std::int32_t share_members_max = 200;
  std::int32_t share_sessions_max = 2'000;
  std::int32_t share_lock_duration_ms = 30'000;
  std::int32_t share_delivery_count_limit = 5;
  std::int32_t share_record_locks_max = 2'000;
  StreamsSettings streams = {};
  std::string dead_letter_topic_prefix = "dlq.";
  bool creates_dead_letter_topics = false;
  std::int64_t storage_grace_ms = 3'600'000;
  std::int64_t storage_interval_ms = 60'000;
  bool operator==(const BrokerSettings&) const = default;
};

// `configs` are checked against the table.
BrokerSettings ResolveBrokerSettings(const ConfigMap& configs);

struct DescribedBrokerConfig {
  const ConfigDefinition* definition = nullptr;
  std::string value;
  bool set = false;  // in the node file; else the default
};
std::vector<DescribedBrokerConfig> DescribeBrokerConfigs(const ConfigMap& configs);

}  // namespace kronika::metadata
