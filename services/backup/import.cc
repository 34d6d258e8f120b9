// See import.h.
#include "services/backup/import.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"
#include "proto/kafka/constants.h"
#include "services/backup/formats/kafka_metadata.h"
#include "services/backup/formats/kafka_offsets.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/restore_groups.h"

namespace kronika::backup {
namespace {

using Directories = std::span<const KafkaDirectory>;

using kafka::kOffsetsTopic;

bool IsWanted(const std::string& topic, const RestoreChoices& choices) {
  return std::ranges::count(kInternalTopics, topic) == 0 &&
         (choices.topics.empty() || choices.topics.contains(topic));
}

Result<KafkaMetadata> MetadataByFolders(Directories directories, const RestoreChoices& choices,
                                        Watcher& watcher) {
  if (!choices.configs.contains("cleanup.policy")) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "no directory has __cluster_metadata-0, so the topics' configs are not known: specify "
        "Kafka's metadata.log.dir too, or specify at least --config cleanup.policy=...");
  }
  watcher.Warn(
      "without Kafka's metadata log, each topic's partition count is inferred from the highest "
      "partition found");
  KafkaMetadata out;
  for (const KafkaDirectory& directory : directories) {
    for (const auto& partition : directory.partitions()) {
      KRONIKA_ASSIGN(const auto id, directory.ReadTopicId(partition));
      KafkaTopic& topic = out.topics[partition.topic];
      if (topic.id.IsZero()) topic.id = id;
      if (!id.IsZero() && id != topic.id && IsWanted(partition.topic, choices)) {
        return Fail(
            ErrorCode::kInvalidArgument,
            "another directory holds a different topic with this name: move the older one away",
            directory.FolderOf(partition));
      }
      topic.replicas[partition.partition] = 1;
    }
  }
  return out;
}

// Adds the next partition to the last topic of `out`.
Status AddLog(Directories directories, Uuid id, Contents& out, Watcher& watcher) {
  StoredTopic& topic = out.topics.back();
  const client::TopicPartition partition{topic.name,
                                         static_cast<std::int32_t>(topic.partitions.size())};
  KRONIKA_ASSIGN(auto found, FindBestReplica(directories, partition, id));
  if (!found) {
    return Fail(ErrorCode::kNotFound,
                "no directory has this partition: specify the log directories of more brokers",
                partition.Describe());
  }
  KafkaReplica& replica = *found;
  const auto warn = [&](const std::string& text) {
    watcher.Warn(replica.log.folder + ": " + text);
  };
  if (replica.torn_bytes > 0)
    warn(fmt::format("skipping the last {}, an incomplete write left by a crash",
                     Plural(replica.torn_bytes, "byte")));
  if (topic.InForce(metadata::kRemoteStorageConfig) == "true" &&
      replica.log.start > std::max<std::int64_t>(replica.noted_start, 0)) {
    out.is_incomplete = true;
    warn(fmt::format(
        "the records below offset {} are at most in Kafka's tiered storage, which an import does "
        "not read; a mirror or `kronika backup` of the running Kafka copies them",
        replica.log.start));
  }
  if (replica.high_watermark > replica.log.end) {
    out.is_incomplete = true;
    warn(
        fmt::format("the log ends at offset {}, but Kafka had acknowledged up to {}: another "
                    "broker may have the rest",
                    replica.log.end, replica.high_watermark));
  } else if (replica.high_watermark >= 0 && replica.high_watermark < replica.log.end) {
    warn(fmt::format(
        "the records from offset {} on are imported, but may never have been acknowledged",
        replica.high_watermark));
  }
  topic.partitions.push_back(std::move(replica.log));
  return {};
}

// Returns the ids of all groups, also those that read none of the imported topics.
Result<std::vector<std::string>> ReadGroups(Directories directories, const KafkaTopic& offsets,
                                            bool counts_are_inferred, Contents& out,
                                            Watcher& watcher) {
  KafkaGroups all;
  std::size_t missing = 0;
  for (const auto& [number, replicas] : offsets.replicas) {
    KRONIKA_ASSIGN(const auto found,
                   FindBestReplica(directories, {std::string(kOffsetsTopic), number}, offsets.id));
    if (found) KRONIKA_TRY(ReadKafkaOffsets(found->log, all, watcher));
    missing += found ? 0 : 1;
  }
  if (missing > 0) {
    out.is_incomplete = true;
    watcher.Warn(
        fmt::format("the directories lack {} of {}, so some groups get no offsets and may skip "
                    "records; specify "
                    "the log directories of more brokers, or --no-groups",
                    Plural(missing, "partition"), kOffsetsTopic));
  }
  if (!all.share_groups.empty()) {
    out.is_incomplete = true;
    watcher.Warn(
        fmt::format("share groups are not imported, and would begin at the ends of the logs: {}. "
                    "`kronika backup` of a running Kafka includes them; or set each with `kronika "
                    "group reset-offsets GROUP --share`",
                    FirstNames(std::vector(all.share_groups.begin(), all.share_groups.end()))));
  }
  std::vector<std::string> ids;
  for (const auto& [group, committed] : all.committed) {
    ids.push_back(group);
    for (const auto& [where, offset] : committed) {
      if (out.Has(where)) {
        out.groups[group][where] = offset;
      } else if (counts_are_inferred && out.Has({where.topic, 0})) {
        out.is_incomplete = true;
        watcher.Warn(where.Describe() +
                     " has committed offsets, but is in no directory; specify the log directories "
                     "of more brokers");
      }
    }
  }
  return ids;
}

// What Kafka does where neither a topic, a dynamic config nor server.properties says otherwise.
ConfigMap BuiltInRetention() {
  return {{"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "604800000"}};
}

// The new cluster's defaults must not delete what Kafka may have kept. Returns whether that leaves
// the topic without a retention time.
bool KeepAllUnlessKnown(StoredTopic& topic, const ConfigMap& given) {
  const auto inherit = [&](const std::string& name, const char* value) {
    return !given.contains(name) && !topic.configs.contains(name) &&
           topic.inherited.emplace(name, value).second;
  };
  inherit("cleanup.policy", "delete");
  const auto policy = given.find("cleanup.policy");
  if ((policy != given.end() ? policy->second : topic.InForce("cleanup.policy")) == "compact")
    return false;
  inherit("retention.bytes", "-1");
  return inherit("retention.ms", "-1");
}

void KeepAllWhereRetentionIsUnknown(Contents& contents, const ConfigMap& given, Watcher& watcher) {
  std::vector<std::string> unlimited;
  for (StoredTopic& topic : contents.topics) {
    if (KeepAllUnlessKnown(topic, given)) unlimited.push_back(topic.name);
  }
  if (unlimited.empty()) return;
  watcher.Warn(fmt::format(
      "Kafka's retention is not known for {}, so every record is kept (retention.ms=-1): {}. "
      "--server-properties, --config or `kronika topic alter` sets a limit",
      Plural(unlimited.size(), "topic"), FirstNames(unlimited)));
}

}  // namespace

Result<Contents> ReadKafka(Directories directories, const RestoreChoices& choices, Watcher& watcher,
                           const ConfigMap& server_properties) {
  KRONIKA_ASSIGN(auto logged, ReadKafkaMetadata(directories));
  ConfigMap broker_configs = logged ? logged->broker_defaults : ConfigMap();
  broker_configs.insert(server_properties.begin(), server_properties.end());
  KRONIKA_ASSIGN(auto defaults, TopicDefaultsAmong(broker_configs));
  for (const std::string_view name : kKeepingConfigs) {
    if (logged || defaults.erase(std::string(name)) == 0 || choices.configs.contains(name))
      continue;
    watcher.Warn(
        fmt::format("the default {} of --server-properties is not applied: without Kafka's "
                    "metadata log, it is not known which topics overrode it; set it with --config",
                    name));
  }
  if (logged && !server_properties.empty()) defaults.merge(BuiltInRetention());
  KRONIKA_ASSIGN(const auto kafka,
                 logged ? std::move(*logged) : MetadataByFolders(directories, choices, watcher));
  Contents out;
  for (const auto& [name, from] : kafka.topics) {
    if (!IsWanted(name, choices) || from.replicas.empty()) continue;
    StoredTopic& topic = out.topics.emplace_back(name);
    topic.configs = from.configs;
    InheritDefaults(defaults, topic);
    for (std::int32_t number = 0; number <= from.replicas.rbegin()->first; ++number) {
      KRONIKA_TRY(watcher.Passed(0, 0));
      KRONIKA_TRY(AddLog(directories, from.id, out, watcher));
    }
  }
  KeepAllWhereRetentionIsUnknown(out, choices.configs, watcher);
  const std::string schemas(metadata::kSchemasTopic);
  if (kafka.topics.contains(schemas) && !IsWanted(schemas, choices))
    watcher.Warn(SchemasLeftOutText());
  const auto offsets = kafka.topics.find(std::string(kOffsetsTopic));
  Contents all;
  if (choices.groups && offsets != kafka.topics.end()) {
    KRONIKA_ASSIGN(const auto ids, ReadGroups(directories, offsets->second,
                                              /*counts_are_inferred=*/!logged, out, watcher));
    all.groups = out.groups;
    for (const std::string& id : ids) all.groups.try_emplace(id);
  }
  for (const auto& [name, from] : kafka.topics) all.topics.emplace_back(name);
  if (WarnOfLeftOutStreamsTopics(all, choices, watcher)) out.is_incomplete = true;
  return out;
}

}  // namespace kronika::backup
