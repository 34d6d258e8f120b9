// The topic configs that Kronika knows, and what a topic's values come to.
//
// Called from any thread. A name that is not in the table is refused with INVALID_CONFIG. The only
// configs that are accepted without an effect are those marked as no-op: they read back as they
// were set, and refuse a value that asks for more. Source: Kafka's topic config names, units,
// defaults.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "metadata/configs/config_definition.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

struct ValidationSettings;

// Sorted by name.
std::span<const ConfigDefinition> TopicConfigs();

// A topic has this config from its creation until its last batch is restored; the value names what
// is restored (decision 0035).
inline constexpr std::string_view kRestoreConfig = "kronika.restore";
// Beside it in CreateTopics: "<cluster id>/<topic id>,...". It is kept as Topic::origins.
inline constexpr std::string_view kRestoreOriginsConfig = "kronika.restore.origins";
inline constexpr std::string_view kRemoteStorageConfig = "remote.storage.enable";
// Rows of the table that share groups use.
inline constexpr std::string_view kDeliveryHeadersConfig = "kronika.delivery.headers";
inline constexpr std::string_view kTakesDeadLettersConfig = "errors.deadletterqueue.group.enable";
// A row of the table, or one of the configs without a broker default. Null: neither.
const ConfigDefinition* FindTopicConfig(std::string_view name);

// Of tiered storage.
struct RemoteSettings {
  bool uploads = false;  // enabled, copying is not disabled, and the topic is not being restored
  bool deletes_uploaded = false;  // not enabled, and the topic itself has delete.on.disable
  std::int64_t upload_interval_ms = 300'000;
  std::int64_t local_retention_ms = -1;  // these two as retention's, with -2 resolved
  std::int64_t local_retention_bytes = -1;
  bool operator==(const RemoteSettings&) const = default;
};

// What a partition needs of Topic::mirror.
struct MirrorSettings {
  std::uint32_t period = 0;  // 0: the topic has never been a mirror
  bool mirroring = false;
  Term epoch_floor = {};
  std::int64_t begins_at = 0;  // differs by partition, so ResolveSettings leaves it 0
  bool operator==(const MirrorSettings&) const = default;
};

// What a partition needs of its topic's configs, resolved.
struct TopicSettings {
  std::int32_t min_insync_replicas = 1;
  std::int32_t message_bytes_max = 0;
  std::int32_t decompressed_record_bytes_max = INT32_MAX;  // of a producer's compressed batch
  std::int64_t timestamp_before_max_ms = INT64_MAX;  // of a record, against the leader's clock
  std::int64_t timestamp_after_max_ms = INT64_MAX;
  bool log_append_time = false;
  std::int8_t codec = -1;  // compression.type, in Kafka's numbers; -1: as the producer's
  std::int32_t compression_level = 0;  // of that codec, if it has levels
  std::int64_t segment_bytes = 0;
  std::int64_t segment_ms = 0;
  std::int32_t index_interval_bytes = 0;
  bool compacts = false;              // cleanup.policy has compact
  bool deletes = true;                // ... has delete, or nothing; never of an internal topic
  std::int64_t retention_ms = -1;     // -1: for ever
  std::int64_t retention_bytes = -1;  // of a partition; -1: all
  double dirty_ratio_min = 0.5;
  std::int64_t compaction_lag_min_ms = 0;
  std::int64_t compaction_lag_max_ms = 0;
  std::int64_t delete_retention_ms = 0;
  bool restoring = false;         // it takes no producer then, and neither compacts nor deletes
  bool delivery_headers = false;  // records may say when share groups get them
  bool takes_dead_letters = false;
  bool owned_by_registry = false;  // it takes only conditional appends (schemas_topic.h)
  std::shared_ptr<const ValidationSettings> validation = nullptr;  // null: no schema validation
  RemoteSettings remote = {};
  MirrorSettings mirror = {};
  bool operator==(const TopicSettings&) const = default;
};

// `defaults` are those in force on the broker (live_configs.h), checked. Order: the topic's own
// value, the defaults, the table.
TopicSettings ResolveSettings(const Topic& topic, const ConfigMap& defaults);
// Of one row of the table, in the same order.
std::string_view ValueInForce(std::string_view name, const Topic& topic, const ConfigMap& defaults);

// Numbers as in Kafka's DescribeConfigs response.
enum class ConfigSource : std::uint8_t {
  kDynamicTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kDynamicClientMetrics = 7,
  kDynamicGroup = 8,
};

struct ConfigSynonym {
  std::string name;
  std::string value;
  ConfigSource source = ConfigSource::kDefault;
  bool operator==(const ConfigSynonym&) const = default;
};

struct DescribedConfig {
  const ConfigDefinition* definition = nullptr;
  std::string value;
  ConfigSource source = ConfigSource::kDefault;
  std::vector<ConfigSynonym> synonyms;  // all places that give a value, the one in force first
};

// Defaults that were set while the cluster ran (live_configs.h), by the topics' names.
struct TopicDefaults {
  ConfigMap of_broker;
  ConfigMap of_all;  // of all brokers
};

// Every config of the table, by name; then those without a broker default that the topic has.
std::vector<DescribedConfig> DescribeTopicConfigs(const Topic& topic, const ConfigMap& node_file,
                                                  const TopicDefaults& dynamic = {});

}  // namespace kronika::metadata
