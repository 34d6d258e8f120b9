// See restore.h.
#include "cmd/backup/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/planted.h"
#include "cmd/backup/formats/words.h"
#include "cmd/backup/load.h"
#include "cmd/backup/settings.h"
#include "cmd/backup/tenants.h"
#include "cmd/client/admin/admin.h"
#include "cmd/client/admin/configs.h"
#include "cmd/client/admin/features.h"
#include "cmd/client/admin/topic_changes.h"
#include "cmd/client/share_groups.h"
#include "metadata/configs/share_settings.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/format_version.h"

namespace kronika::backup {
namespace {

using client::Cluster;

constexpr std::string_view kMessageBytes = "max.message.bytes";
// They end in one entry of the metadata log, all or none.
constexpr std::size_t kTopicsEndedAtOnce = 500;

// A topic of Apache Kafka may have configs that a cluster of ours would refuse.
void DropForeignConfigs(StoredTopic& topic, Watcher& watcher) {
  std::erase_if(topic.configs, [&](const auto& config) {
    const auto& [name, value] = config;
    const auto* known = metadata::FindTopicConfig(name);
    if (known != nullptr && (known->effect == metadata::ConfigEffect::kHonoured ||
                             metadata::CheckConfig(*known, NormalConfigValue(*known, value))))
      return false;
    watcher.Warn(fmt::format("topic {}: {}={} has no effect here, and is left out", topic.name,
                             name, value));
    return true;
  });
}

// Of the topics in `names`, under their new names.
GroupOffsets Renamed(const GroupOffsets& groups, const std::map<std::string, std::string>& names) {
  GroupOffsets out;
  for (const auto& [group, offsets] : groups) {
    for (const auto& [where, offset] : offsets) {
      if (const auto name = names.find(where.topic); name != names.end())
        out[group][{name->second, where.partition}] = offset;
    }
  }
  return out;
}

void RenameDeadLetterTopics(Settings& settings, const std::map<std::string, std::string>& names) {
  for (auto& [group, configs] : settings.group_configs) {
    const auto target = configs.find(metadata::kDeadLetterTopicConfig);
    if (target != configs.end() && names.contains(target->second))
      target->second = names.at(target->second);
  }
}

// The contents with the chosen topics alone, under their new names.
Result<Contents> Choose(Contents all, const RestoreChoices& choices, Watcher& watcher) {
  std::map<std::string, std::string> names = choices.topics;
  for (const StoredTopic& topic : all.topics) {
    if (choices.topics.empty()) names[topic.name] = topic.name;
  }
  Contents out{.settings = std::move(all.settings)};
  for (const auto& [stored, name] : names) {
    const auto found = std::ranges::find(all.topics, stored, &StoredTopic::name);
    if (found == all.topics.end())
      return Fail(ErrorCode::kNotFound, "the files have no such topic", "topic " + stored);
    if (std::ranges::count(out.topics, name, &StoredTopic::name) > 0)
      return Fail(ErrorCode::kInvalidArgument, "two topics would get this name", "topic " + name);
    StoredTopic& topic = out.topics.emplace_back(*found);
    topic.name = name;
    DropForeignConfigs(topic, watcher);
    topic.replication_factor = choices.replication_factor.value_or(topic.replication_factor);
    topic.Reconfigure(choices.configs);
  }
  if (choices.groups) {
    for (const client::GroupKind kind : kGroupKinds)
      out.GroupsOf(kind) = Renamed(all.GroupsOf(kind), names);
    RenameDeadLetterTopics(out.settings, names);
  } else {
    out.settings.group_configs.clear();
  }
  if (choices.access) return out;
  out.settings.users.clear();
  out.settings.acls.clear();
  out.settings.configs[kAllBrokers].erase(std::string(metadata::kRightsConfig));
  std::erase_if(out.settings.configs, [](const auto& each) { return each.second.empty(); });
  return out;
}

Status CheckVersion(Cluster& cluster, std::uint32_t needed, std::string_view other_way = "") {
  KRONIKA_ASSIGN(const auto versions, client::DescribeVersions(cluster));
  const auto is_enough = [&](const auto& each) {
    return std::cmp_greater_equal(each.runs, needed);
  };
  if (std::ranges::any_of(versions, is_enough)) return {};
  return Fail(
      ErrorCode::kUnsupported,
      fmt::format("a restore needs Kronika with metadata version {}: upgrade every broker's "
                  "program, then run `kronika cluster upgrade`{}",
                  needed, other_way));
}

Result<ConfigMap> ConfigsInForce(Cluster& cluster, const std::string& topic) {
  KRONIKA_ASSIGN(const auto configs,
                 client::DescribeConfigs(cluster, client::ConfigOwner::Topic(topic)));
  ConfigMap out;
  for (const auto& config : configs) out[config.name] = config.value;
  return out;
}

// By the names that brokers have for them. None, where the user may not see them.
ConfigMap DefaultsOf(Cluster& cluster) {
  ConfigMap out;
  if (cluster.brokers().empty()) return out;
  const auto broker = client::ConfigOwner::Broker(cluster.brokers().begin()->first);
  const auto configs = client::DescribeConfigs(cluster, broker);
  if (!configs) return out;
  for (const auto& config : *configs) out[config.name] = config.value;
  return out;
}

// One topic on its way into the cluster.
class TopicRestore {
 public:
  TopicRestore(Cluster& cluster, const StoredTopic& topic, Watcher& watcher)
      : cluster_(cluster), topic_(topic), watcher_(watcher) {}

  // What can be refused without reading the logs.
  Status AskCluster(bool exists) {
    if (!exists) return client::CreateTopic(cluster_, Wanted(true));
    KRONIKA_ASSIGN(auto configs, ConfigsInForce(cluster_, topic_.name));
    present_mark_ = configs[std::string(metadata::kRestoreConfig)];
    if (!present_mark_.empty()) return {};
    return Fail(ErrorCode::kAlreadyExists,
                "it exists, and a restore overwrites nothing: delete it, or choose another name "
                "with --topic OLD=NEW",
                "topic " + topic_.name);
  }

  Status CheckLogs() {
    std::string sums;
    for (const StoredLog& log : topic_.partitions) {
      KRONIKA_ASSIGN(const auto facts, CheckLog(log, watcher_));
      facts_.push_back(facts);
      batch_bytes_max_ = std::max(batch_bytes_max_, facts.batch_bytes_max);
      sums += fmt::format("{} {} {};", log.start, facts.end, facts.crc);
      if (facts.end == log.end) continue;
      watcher_.Warn(log.folder + ": it ends inside transactions, which count as aborted");
    }
    mark_ = fmt::format("{:08x}", crc32c::Value(AsBytes(sums)));
    if (present_mark_.empty()) return client::CreateTopic(cluster_, Wanted(true));
    if (present_mark_ == mark_) return {};
    return Fail(ErrorCode::kAlreadyExists,
                "a restore from other files began it: finish that one, or delete the topic",
                "topic " + topic_.name);
  }

  Status Create() {
    return present_mark_.empty() ? client::CreateTopic(cluster_, Wanted(false)) : Status();
  }

  Status Load() {
    KRONIKA_ASSIGN(auto info,
                   cluster_.AwaitLeaders(topic_.name, client::Now() + PatienceOf(cluster_)));
    Leaders leaders(cluster_, std::move(info), watcher_);
    for (std::size_t at = 0; at < facts_.size(); ++at) {
      KRONIKA_TRY(LoadPartition(
          leaders, {static_cast<std::int32_t>(at), topic_.partitions[at], facts_[at], mark_}));
    }
    return {};
  }

  // What makes it an ordinary topic.
  Result<std::vector<client::ConfigEdit>> LastEdits() {
    KRONIKA_ASSIGN(const auto in_force, ConfigsInForce(cluster_, topic_.name));
    const ConfigMap own = OwnConfigs(topic_, in_force);
    std::vector<client::ConfigEdit> out = {{std::string(metadata::kRestoreConfig)}};
    if (!own.contains(kMessageBytes)) out.push_back({std::string(kMessageBytes)});
    for (const auto& [name, value] : own) out.push_back({name, value});
    return out;
  }

  void WarnOfLosses(const ConfigMap& defaults) const {
    const auto in_force = [&](std::string_view name) {
      const auto fallback = defaults.find(metadata::FindTopicConfig(name)->synonym);
      const std::string value = topic_.InForce(name);
      return value.empty() && fallback != defaults.end() ? fallback->second : value;
    };
    const std::string policy = in_force("cleanup.policy");
    const std::string retention = in_force("retention.ms");
    if (policy == "delete" && std::ranges::any_of(facts_, &LogFacts::has_gaps)) {
      watcher_.Warn(
          fmt::format("topic {} was compacted, and its cleanup.policy is delete; "
                      "`kronika topic alter` changes that",
                      topic_.name));
    }
    Words words(retention);
    const auto ms = words.Number<std::int64_t>();
    const auto is_old = [&](const LogFacts& log) {
      return client::WallMilliseconds() - log.oldest_ms > ms;
    };
    if (policy == "compact" || !words.ok() || ms < 0 || std::ranges::none_of(facts_, is_old))
      return;
    watcher_.Warn(
        fmt::format("topic {} has records that are older than its retention.ms of {} and "
                    "will expire; --config retention.ms=-1 keeps them",
                    topic_.name, ms));
  }

  const std::string& name() const { return topic_.name; }

 private:
  client::NewTopic Wanted(bool dry_run) const {
    ConfigMap configs = topic_.configs;
    if (!mark_.empty()) {
      configs[std::string(metadata::kRestoreConfig)] = mark_;
      // The limit may have been higher when the batches were written.
      configs[std::string(kMessageBytes)] = std::to_string(batch_bytes_max_);
    }
    return {.name = topic_.name,
            .partitions = static_cast<std::int32_t>(topic_.partitions.size()),
            .replication_factor = topic_.replication_factor,
            .configs = {configs.begin(), configs.end()},
            .dry_run = dry_run};
  }

  Cluster& cluster_;
  const StoredTopic& topic_;
  Watcher& watcher_;
  std::vector<LogFacts> facts_;  // by partition
  std::size_t batch_bytes_max_ = wal::kBatchHeaderBytes;
  std::string mark_;
  std::string present_mark_;  // empty: the cluster has no such topic
};

// Empty: the error's own words have to do.
std::string_view WayOutOf(kafka::KafkaError error) {
  if (error == kafka::KafkaError::kUnknownMemberId || error == kafka::KafkaError::kNonEmptyGroup)
    return "it has members: stop them, or leave the groups out with --no-groups";
  if (error == kafka::KafkaError::kGroupIdNotFound)
    return "a group of another type has this id: delete it, or leave the groups out with "
           "--no-groups";
  return "";
}

Status RestoreGroups(Cluster& cluster, client::GroupKind kind, const GroupOffsets& groups,
                     Watcher& watcher) {
  for (const auto& [group, offsets] : groups) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    client::Coordinator coordinator(cluster, group);
    const auto refused =
        client::SetGroupOffsets(coordinator, kind, offsets, client::Now() + PatienceOf(cluster));
    if (refused && refused->empty()) continue;
    const kafka::KafkaError error =
        refused ? refused->begin()->second : client::KafkaErrorOf(refused.error());
    if (!refused && WayOutOf(error).empty()) return std::unexpected(refused.error());
    return std::unexpected(
        client::FromKafka(error, client::NameOfGroup(kind, group), WayOutOf(error)));
  }
  return {};
}

Status EndRestore(Cluster& cluster, std::vector<TopicRestore>& topics) {
  std::vector<client::ConfigChange> changes;
  for (TopicRestore& topic : topics) {
    KRONIKA_ASSIGN(auto edits, topic.LastEdits());
    changes.push_back({client::ConfigOwner::Topic(topic.name()), std::move(edits)});
  }
  for (std::span left(changes); !left.empty();) {
    const std::size_t count = std::min(left.size(), kTopicsEndedAtOnce);
    KRONIKA_TRY(client::AlterConfigs(cluster, left.first(count), false));
    left = left.subspan(count);
  }
  return {};
}

Result<bool> HasBegun(Cluster& cluster, const std::string& share_group) {
  client::Coordinator coordinator(cluster, share_group);
  const auto positions =
      client::DescribeShareOffsets(coordinator, client::Now() + PatienceOf(cluster));
  if (!positions && positions.error().code == ErrorCode::kUnsupported) return false;
  if (!positions) return std::unexpected(positions.error());
  return std::ranges::any_of(*positions, [](const auto& each) {
    return each.second.start_offset >= 0 || each.second.error != kafka::KafkaError::kNone;
  });
}

// A group that has no offsets yet may have a backlog in any topic.
void WarnOfGroupsLeftOut(const Settings& left_out, Watcher& watcher) {
  constexpr std::size_t kNamedMax = 10;
  if (left_out.group_configs.empty()) return;
  std::vector<std::string_view> named;
  for (const auto& [group, configs] : left_out.group_configs) {
    if (named.size() < kNamedMax) named.push_back(group);
  }
  watcher.Warn(fmt::format(
      "the configs of {} groups are left out ({}{}); if one is to read the restored topics, set "
      "them with `kronika group config` before its consumers start",
      left_out.group_configs.size(), fmt::join(named, ", "),
      left_out.group_configs.size() > kNamedMax ? ", ..." : ""));
}

// In a cluster that is in use, settings would bring back rights and filters that were taken away
// since. But a share group that begins anew would drop what it rejects without its configs.
Status KeepOnlyConfigsOfNewShareGroups(Cluster& cluster, Contents& contents, Watcher& watcher) {
  Settings others = std::exchange(contents.settings, {});
  // Asking for a coordinator would make this topic, also in a dry run.
  const auto offsets_topic = cluster.DescribeTopic("__consumer_offsets");
  const bool has_groups = offsets_topic || offsets_topic.error().code != ErrorCode::kNotFound;
  for (const auto& [group, offsets] : contents.share_groups) {
    auto configs = others.group_configs.extract(group);
    if (configs.empty()) continue;
    KRONIKA_ASSIGN(const bool has_begun, has_groups ? HasBegun(cluster, group) : false);
    if (!has_begun) {
      contents.settings.group_configs.insert(std::move(configs));
      continue;
    }
    std::string text = "share group " + group + " is in use and keeps its configs; the backup has";
    for (const auto& [name, value] : configs.mapped()) text += fmt::format(" {}={}", name, value);
    watcher.Warn(text);
  }
  if (others == Settings{}) return {};
  watcher.Warn(
      "the cluster has other topics, so quotas, users, ACLs and the configs of brokers and groups "
      "are left out, but for those of share groups whose offsets are restored");
  WarnOfGroupsLeftOut(others, watcher);
  return {};
}

// Step 1. Takes the settings out of `contents` where they are not restored.
Result<std::vector<TopicRestore>> Plan(Cluster& cluster, Contents& contents, Watcher& watcher) {
  KRONIKA_TRY(CheckVersion(cluster, metadata::kVersionOfRestore));
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::nullopt));
  std::set<std::string> others;
  for (const auto& topic : info.topics) {
    if (!topic.internal) others.insert(topic.name);
  }
  KRONIKA_ASSIGN(const auto deleted, client::ListHiddenTopics(cluster));
  std::vector<TopicRestore> out;
  std::int64_t offsets = 0;
  for (const StoredTopic& topic : contents.topics) {
    KRONIKA_TRY(out.emplace_back(cluster, topic, watcher).AskCluster(others.erase(topic.name) > 0));
    const auto kept = std::ranges::find(deleted, topic.name, &client::HiddenTopic::name);
    if (kept != deleted.end()) {
      return Fail(
          ErrorCode::kAlreadyExists,
          fmt::format("it is deleted, and `kronika topic undelete` can still bring it back. "
                      "To restore it all the same, end it with `kronika topic delete {} "
                      "--now --id={}`, or choose another name with --topic OLD=NEW",
                      topic.name, kept->id.ToString()),
          "topic " + topic.name);
    }
    for (const StoredLog& log : topic.partitions) offsets += log.end - log.start;
  }
  if (!others.empty()) KRONIKA_TRY(KeepOnlyConfigsOfNewShareGroups(cluster, contents, watcher));
  if (contents.NeedsShareGroups()) {
    const bool topics_need_them = Contents{.topics = contents.topics}.NeedsShareGroups();
    KRONIKA_TRY(CheckVersion(
        cluster, metadata::kVersionOfShareGroups,
        topics_need_them ? ""
                         : "; or leave out the groups, share groups among them, with --no-groups"));
  }
  if (contents.settings.HasQuotasOrGroupConfigs())
    KRONIKA_TRY(CheckVersion(cluster, metadata::kVersionOfQuotas));
  if (!contents.settings.users.empty() && !cluster.options().security.tls) {
    return Fail(ErrorCode::kDenied,
                "the backup has users, whose verifiers are sent only over TLS: connect with "
                "--command-config, or leave users and ACLs out with --no-access");
  }
  watcher.Begin(Stage::kChecking, offsets);
  for (TopicRestore& topic : out) KRONIKA_TRY(topic.CheckLogs());
  watcher.Begin(Stage::kCopying, offsets);
  return out;
}

void WarnOfMissingDeadLetterTopics(const Contents& contents, Watcher& watcher) {
  for (const auto& [group, configs] : contents.settings.group_configs) {
    const auto target = configs.find(metadata::kDeadLetterTopicConfig);
    if (target == configs.end() || target->second.empty() ||
        std::ranges::count(contents.topics, target->second, &StoredTopic::name) > 0)
      continue;
    watcher.Warn(
        fmt::format("group {}: its dead-letter topic is not among those restored; if the cluster "
                    "lacks it: `kronika topic create {} -c {}=true`",
                    group, target->second, metadata::kTakesDeadLettersConfig));
  }
}

Status Carry(Cluster& cluster, const Contents& contents, std::vector<TopicRestore>& topics,
             Watcher& watcher) {
  for (TopicRestore& topic : topics) KRONIKA_TRY(topic.Create());
  for (TopicRestore& topic : topics) KRONIKA_TRY(topic.Load());
  // Before the groups: a restore that goes on leaves the configs of those that have begun alone.
  KRONIKA_TRY(RestoreGroupConfigs(cluster, contents.settings, watcher));
  for (const client::GroupKind kind : kGroupKinds)
    KRONIKA_TRY(RestoreGroups(cluster, kind, contents.GroupsOf(kind), watcher));
  KRONIKA_TRY(RestoreSettings(cluster, contents.settings, watcher));
  return EndRestore(cluster, topics);
}

}  // namespace

ConfigMap OwnConfigs(const StoredTopic& topic, const ConfigMap& in_force) {
  ConfigMap out = topic.configs;
  for (const auto& [name, value] : topic.inherited) {
    const auto here = in_force.find(name);
    const bool same = here != in_force.end() && here->second == value;
    if (!same && !KRONIKA_PLANTED("restored-by-other-defaults")) out.emplace(name, value);
  }
  return out;
}

Result<Outcomes> Restore(Cluster& cluster, Contents contents, const RestoreChoices& choices,
                         Watcher& watcher) {
  KRONIKA_ASSIGN(auto chosen, Choose(std::move(contents), choices, watcher));
  KRONIKA_ASSIGN(auto topics, Plan(cluster, chosen, watcher));
  const ConfigMap defaults = DefaultsOf(cluster);
  for (const TopicRestore& topic : topics) topic.WarnOfLosses(defaults);
  WarnOfMissingDeadLetterTopics(chosen, watcher);
  if (choices.dry_run) return OutcomesOf(chosen);
  if (Status done = Carry(cluster, chosen, topics, watcher); !done) {
    if (done.error().text.ends_with('.')) done.error().text.pop_back();
    done.error().text += "; the same command goes on where this one ended";
    return std::unexpected(std::move(done).error());
  }
  KRONIKA_TRY(RestoreRightsMode(cluster, chosen.settings));
  return OutcomesOf(chosen);
}

}  // namespace kronika::backup
