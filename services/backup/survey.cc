// See survey.h.
#include "services/backup/survey.h"

#include <algorithm>
#include <utility>

#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/data_dirs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"
#include "services/backup/cut.h"
#include "services/backup/formats/files.h"
#include "services/backup/leaders.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/restore_groups.h"
#include "services/backup/tenants.h"

namespace kronika::backup {
namespace {

using client::Cluster;
using client::ConfigOwner;

constexpr int kReadingsMax = 10;

Status ReadAccess(Cluster& cluster, Settings& out, Watcher& watcher) {
  auto acls = client::DescribeAcls(cluster, metadata::kAclsAndMemberships);
  // So says an Apache Kafka without an authorizer.
  if (!acls && client::KafkaErrorOf(acls.error()) != kafka::KafkaError::kSecurityDisabled)
    return std::unexpected(std::move(acls).error());
  out.acls = std::move(acls).value_or(client::Acls());
  KRONIKA_ASSIGN(const auto names, client::DescribeUsers(cluster, {}));
  if (names.empty()) return {};
  if (!cluster.options().security.tls) {
    watcher.Warn("users are skipped, since their SCRAM credentials are sent only over TLS");
    return {};
  }
  KRONIKA_ASSIGN(out.users, client::CopyVerifiers(cluster));
  return {};
}

Status ReadSettings(Cluster& cluster, const client::ClusterInfo& info, bool access, Settings& out,
                    Watcher& watcher) {
  std::vector<std::int32_t> owners = {kAllBrokers};
  for (const auto& broker : info.brokers) owners.push_back(broker.id);
  for (const std::int32_t owner : owners) {
    auto configs = DynamicConfigs(cluster, owner);
    // A broker that has just gone is named for a moment longer.
    if (!configs && owner != kAllBrokers && !client::IsDenied(configs)) continue;
    if (!configs) return std::unexpected(std::move(configs).error());
    if (!access) EraseAccessConfigs(*configs);
    configs->erase(std::string(metadata::kCordonConfig));  // it would hinder the restore
    if (!configs->empty()) out.configs[owner] = std::move(*configs);
  }
  return access ? ReadAccess(cluster, out, watcher) : Status();
}

Result<StoredTopic> ReadTopic(Cluster& cluster, const client::TopicInfo& info) {
  const std::string where = "topic " + info.name;
  if (info.partitions.empty()) return std::unexpected(client::FromKafka(info.error, where));
  if (!IsTopicName(info.name)) return Fail(ErrorCode::kCorruption, "not a valid topic name", where);
  KRONIKA_ASSIGN(const auto configs,
                 client::DescribeConfigs(cluster, ConfigOwner::Topic(info.name)));
  StoredTopic out{.name = info.name, .replication_factor = INT16_MAX};
  // A partition that is being moved names its old and its new replicas.
  for (const auto& partition : info.partitions) {
    out.replication_factor =
        std::min(out.replication_factor, static_cast<std::int16_t>(partition.replicas.size()));
  }
  ConfigMap defaults;
  for (const auto& config : configs) {
    if (config.is_null) continue;
    (config.source == "DYNAMIC_TOPIC_CONFIG" ? out.configs : defaults)[config.name] = config.value;
  }
  InheritDefaults(defaults, out);
  if (out.configs.contains(metadata::kRestoreConfig))
    return Fail(ErrorCode::kBusy, "it is still being restored", where);
  out.partitions.resize(info.partitions.size());
  return out;
}

Result<Survey> ReadMetadata(Cluster& cluster, const SurveyScope& scope, Watcher& watcher) {
  const bool all = scope.topics.empty();
  KRONIKA_ASSIGN(auto info, cluster.Describe(all ? std::nullopt : std::optional(scope.topics)));
  Survey out{.contents = {.cluster_id = info.cluster_id}};
  for (client::TopicInfo& each : info.topics) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    if (each.internal && all) continue;
    if (each.internal)
      return Fail(ErrorCode::kInvalidArgument, "an internal topic is not copied", each.name);
    auto topic = ReadTopic(cluster, each);
    const bool is_none_yet_or_gone = !topic && (topic.error().code == ErrorCode::kNotFound ||
                                                topic.error().code == ErrorCode::kBusy);
    if (is_none_yet_or_gone && all) {
      watcher.Warn(topic.error().Describe() + "; it is skipped");
      continue;
    }
    if (scope.skips_denied && client::IsDenied(topic)) {
      watcher.Warn(
          "topic " + each.name +
          " is neither checked nor counted: that needs DESCRIBE and DESCRIBE_CONFIGS on it");
      continue;
    }
    if (!topic) return std::unexpected(std::move(topic).error());
    out.contents.topics.push_back(std::move(*topic));
    out.infos.push_back(std::move(each));
  }
  if (!scope.settings) return out;
  KRONIKA_ASSIGN(out.groups_without_configs,
                 ReadTenants(cluster, scope.groups, out.contents.settings, watcher));
  KRONIKA_TRY(ReadSettings(cluster, info, scope.access, out.contents.settings, watcher));
  return out;
}

Result<Survey> ReadSteadyMetadata(Cluster& cluster, const SurveyScope& scope, Watcher& watcher) {
  auto last = ReadMetadata(cluster, scope, watcher);
  for (int readings = 1; last && readings < kReadingsMax; ++readings) {
    const Survey before = std::move(*last);
    last = ReadMetadata(cluster, scope, watcher);
    const auto id = &client::TopicInfo::id;
    if (last && last->contents.topics == before.contents.topics &&
        last->contents.settings == before.contents.settings &&
        std::ranges::equal(last->infos, before.infos, {}, id, id))
      return last;
  }
  if (last)
    watcher.Warn(
        "the metadata kept changing during the backup, so its parts may be from different points "
        "in time");
  return last;
}

// Metadata omits the topics that the user may not describe, but the brokers' directories name them.
Status CheckNoneIsHidden(Cluster& cluster, const Survey& survey) {
  std::set<std::string> unseen;
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  for (const client::BrokerInfo& broker : info.brokers) {
    KRONIKA_ASSIGN(const auto dirs, client::DescribeDataDirs(cluster, broker.id));
    for (const client::DataDir& dir : dirs) {
      for (const auto& [partition, bytes] : dir.replicas) {
        const auto& [topic, number] = partition;
        if (!survey.contents.Has({topic, 0}) && !std::ranges::contains(kInternalTopics, topic))
          unseen.insert(topic);
      }
    }
  }
  // Those that are not denied were created or deleted meanwhile, or are being restored.
  const auto named = cluster.Describe(std::vector(unseen.begin(), unseen.end()));
  if (named) return {};
  if (!client::IsDenied(named)) return std::unexpected(named.error());
  return Fail(ErrorCode::kDenied,
              "this user may not describe it, so the backup would lack it: grant READ and "
              "DESCRIBE_CONFIGS on all topics, or select the others with --topic",
              named.error().where);
}

void WarnIfSchemasAreLeftOut(Cluster& cluster, Watcher& watcher) {
  const auto info = cluster.Describe(std::vector{std::string(metadata::kSchemasTopic)});
  if (!info || info->topics.empty() || info->topics.front().partitions.empty()) return;
  watcher.Warn(SchemasLeftOutText());
}

// Without its configs, a restored group could drop rejected records, or read aborted ones.
Status CheckGroupConfigsAreIncluded(const Survey& survey) {
  for (const std::string& group : survey.groups_without_configs) {
    if (!survey.contents.groups.contains(group) && !survey.contents.share_groups.contains(group))
      continue;
    return Fail(ErrorCode::kDenied,
                "the backup would have its offsets without its configs: grant DESCRIBE_CONFIGS on "
                "it, or use --no-groups",
                "group " + group);
  }
  return {};
}

// A restore could not detect that the backup lacks an application's internal topics.
Status CheckStreamsStateIsIncluded(Cluster& cluster, const SurveyScope& scope,
                                   const GroupOffsets& groups, Watcher& watcher) {
  if (scope.topics.empty() || groups.empty()) return {};
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::nullopt));
  Contents all{.groups = groups};
  KRONIKA_ASSIGN(const auto others, client::ListGroups(cluster, {}));
  for (const client::ListedGroup& other : others) all.groups.try_emplace(other.group);
  for (const client::TopicInfo& topic : info.topics) all.topics.emplace_back(topic.name);
  RestoreChoices chosen;
  for (const std::string& name : scope.topics) chosen.topics[name] = name;
  if (!WarnOfLeftOutStreamsTopics(all, chosen, watcher) || scope.accepts_loss) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "nothing was written, because the copy would lack an application's state: follow "
              "the warnings above, or specify --accept-loss");
}

}  // namespace

Status ReadEnds(Cluster& cluster, StoredTopic& topic) {
  const auto deadline = client::Now() + PatienceOf(cluster);
  KRONIKA_ASSIGN(auto starts,
                 client::ListOffsets(cluster, topic.name, client::kStartOfLog, deadline));
  KRONIKA_ASSIGN(auto ends, client::ListOffsets(cluster, topic.name, client::kEndOfLog, deadline));
  for (std::int32_t number = 0; StoredLog& log : topic.partitions) {
    if (!starts.contains(number) || !ends.contains(number))
      return Fail(ErrorCode::kNotFound, "the topic was deleted during the operation",
                  "topic " + topic.name);
    log.start = starts.at(number);
    log.end = std::max(log.start, ends.at(number++));
  }
  return {};
}

Result<ConfigMap> DynamicConfigs(Cluster& cluster, std::int32_t broker) {
  const bool all = broker == kAllBrokers;
  KRONIKA_ASSIGN(
      const auto configs,
      client::DescribeConfigs(cluster, all ? ConfigOwner{} : ConfigOwner::Broker(broker)));
  const std::string_view source = all ? "DYNAMIC_DEFAULT_BROKER_CONFIG" : "DYNAMIC_BROKER_CONFIG";
  ConfigMap out;
  for (const auto& config : configs) {
    if (config.source == source && !config.is_null) out[config.name] = config.value;
  }
  return out;
}

Result<Survey> SurveyCluster(Cluster& cluster, const SurveyScope& scope, Watcher& watcher) {
  auto out = ReadSteadyMetadata(cluster, scope, watcher);
  if (!out) return out;
  out->contents.taken_ms = client::WallMilliseconds();
  if (scope.topics.empty())
    KRONIKA_TRY(cluster.RetryWhileUnavailable([&] { return CheckNoneIsHidden(cluster, *out); }));
  KRONIKA_TRY(TakeCut(cluster, scope, *out, watcher));
  KRONIKA_TRY(CheckGroupConfigsAreIncluded(*out));
  KRONIKA_TRY(CheckStreamsStateIsIncluded(cluster, scope, out->contents.groups, watcher));
  if (const auto schemas = out->FindSchemas()) {
    const Status read = ReadEnds(cluster, out->contents.topics[*schemas]);
    if (!read && (read.error().code != ErrorCode::kNotFound || !scope.topics.empty()))
      return std::unexpected(read.error());
    if (!read) out->LeaveOut(*schemas, watcher);
  } else if (!scope.topics.empty()) {
    WarnIfSchemasAreLeftOut(cluster, watcher);
  }
  return out;
}

void Survey::LeaveOut(std::size_t at, Watcher& watcher) {
  const std::string name = infos[at].name;
  watcher.Warn("topic " + name + " was deleted meanwhile; it is skipped");
  infos.erase(infos.begin() + static_cast<std::ptrdiff_t>(at));
  contents.topics.erase(contents.topics.begin() + static_cast<std::ptrdiff_t>(at));
  for (const client::GroupKind kind : kGroupKinds) {
    GroupOffsets& groups = contents.GroupsOf(kind);
    for (auto& [group, offsets] : groups)
      std::erase_if(offsets, [&](const auto& each) { return each.first.topic == name; });
    std::erase_if(groups, [](const auto& each) { return each.second.empty(); });
  }
}

std::optional<std::size_t> Survey::FindSchemas() const {
  const auto found =
      std::ranges::find(contents.topics, metadata::kSchemasTopic, &StoredTopic::name);
  if (found == contents.topics.end()) return std::nullopt;
  return static_cast<std::size_t>(found - contents.topics.begin());
}

std::int64_t Survey::CountOffsets() const {
  std::int64_t out = 0;
  for (const StoredTopic& topic : contents.topics) {
    for (const StoredLog& log : topic.partitions) out += log.end - log.start;
  }
  return out;
}

Result<SourceFacts> SurveySource(client::Cluster& cluster, const std::vector<std::string>& topics,
                                 Watcher& watcher) {
  const SurveyScope scope{.topics = topics, .settings = false, .skips_denied = true};
  KRONIKA_ASSIGN(auto survey, ReadMetadata(cluster, scope, watcher));
  KRONIKA_ASSIGN(auto out, ReadSourceFacts(cluster, std::move(survey.contents), watcher));
  const auto read = ReadTenants(cluster, /*with_groups=*/true, out.contents.settings, watcher);
  if (!read && read.error().code == ErrorCode::kShutdown) return std::unexpected(read.error());
  if (!read) out.unread["quotas and group configs"] = read.error().text;
  return out;
}

}  // namespace kronika::backup
