// Contents: what a backup, or the log directories of an Apache Kafka, hold beside the batches.
//
//   cluster ──survey, copy──▶ folder ──manifest──▶ Contents ──restore──▶ cluster
//                 └──export──▶ Kafka's directories ──import──▶┘
//
// Plain values. The batches stay in their segment files.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/access.h"
#include "client/admin/quotas.h"
#include "client/consumer_groups.h"
#include "metadata/configs/config_definition.h"

namespace kronika::backup {

using metadata::ConfigMap;

struct RemoteLog;  // remote_log.h

struct StoredSegment {
  std::int64_t base_offset = 0;
  std::uint64_t bytes = 0;
  std::optional<std::uint32_t> crc = std::nullopt;  // of the whole file; Kafka keeps none
  bool operator==(const StoredSegment&) const = default;
};

struct StoredLog {
  std::string folder = {};
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::vector<StoredSegment> segments = {};      // by rising offset
  std::shared_ptr<const RemoteLog> remote = {};  // null: the segments are files
  bool operator==(const StoredLog&) const = default;
};

struct StoredTopic {
  std::string name;
  std::int16_t replication_factor = -1;  // -1: the cluster's default
  ConfigMap configs = {};                // the topic's own
  // Its cluster's defaults (migration/carried_configs.h), where it has no value of its own.
  ConfigMap inherited = {};
  std::vector<StoredLog> partitions = {};  // by number
  // Of a topic that brokers uploaded: its kronika.restore and kronika.restore.origins.
  std::string mark = {};
  std::string origins = {};
  bool operator==(const StoredTopic&) const = default;

  // Its own value, else the inherited one; empty if neither is known.
  std::string InForce(std::string_view config) const {
    if (const auto own = configs.find(config); own != configs.end()) return own->second;
    const auto other = inherited.find(config);
    return other == inherited.end() ? "" : other->second;
  }
  // From the starts to the ends of its partitions.
  std::int64_t CountOffsets() const {
    std::int64_t out = 0;
    for (const StoredLog& log : partitions) out += log.end - log.start;
    return out;
  }
  // For another cluster: sets `changes`, and drops an inherited compaction that it was spared.
  void Reconfigure(const ConfigMap& changes);
};

// What decides which records a topic keeps. Another cluster's defaults must not change that.
inline constexpr std::string_view kKeepingConfigs[] = {"cleanup.policy", "delete.retention.ms",
                                                       "retention.bytes", "retention.ms"};

// Kafka's own, which no copy has.
inline constexpr std::string_view kInternalTopics[] = {
    "__cluster_metadata", "__consumer_offsets", "__remote_log_metadata", "__share_group_state",
    "__transaction_state"};

inline constexpr std::int32_t kAllBrokers = -1;

// What belongs to the cluster as a whole.
struct Settings {
  std::map<std::int32_t, ConfigMap> configs = {};  // set while it ran; by broker, or kAllBrokers
  std::vector<client::StoredUser> users = {};
  client::Acls acls = {};  // with the memberships of user groups
  std::map<std::string, ConfigMap> group_configs = {};
  client::Quotas quotas = {};
  bool operator==(const Settings&) const = default;
};

inline void EraseAccessConfigs(ConfigMap& configs) {
  std::erase_if(configs, [](const auto& each) { return metadata::IsAccessConfig(each.first); });
}

using GroupOffsets = std::map<std::string, client::CommittedOffsets>;

inline constexpr client::GroupKind kGroupKinds[] = {client::GroupKind::kConsumer,
                                                    client::GroupKind::kShare};

struct Contents {
  std::string cluster_id = {};
  std::int64_t taken_ms = 0;  // since 1970
  Settings settings = {};
  std::vector<StoredTopic> topics = {};  // by name
  GroupOffsets groups = {};              // without leader epochs, which mean nothing elsewhere
  GroupOffsets share_groups = {};        // their start offsets
  // The source had records or offsets that are missing here, and the user was warned of them.
  bool is_incomplete = false;

  GroupOffsets& GroupsOf(client::GroupKind kind) {
    return kind == client::GroupKind::kShare ? share_groups : groups;
  }
  const GroupOffsets& GroupsOf(client::GroupKind kind) const {
    return kind == client::GroupKind::kShare ? share_groups : groups;
  }
  // Whether one of the topics has this partition.
  bool Has(const client::TopicPartition& where) const;
  // A share group reads a partition that was added to its topic from the beginning. A restored
  // group would not know that it was added, and so gets the start offset 0 there.
  void AddUnreadPartitions();
};

}  // namespace kronika::backup
