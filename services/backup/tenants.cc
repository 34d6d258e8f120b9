// See tenants.h.
#include "services/backup/tenants.h"

#include <fmt/format.h>

#include "client/admin/configs.h"
#include "client/share_groups.h"
#include "metadata/configs/group_configs.h"
#include "metadata/configs/share_settings.h"
#include "metadata/controller/alter_quotas.h"
#include "services/backup/leaders.h"

namespace kronika::backup {
namespace {

using client::Cluster;
using client::ConfigOwner;

constexpr std::size_t kQuotasPerRequest = 500;

template <class List>
Result<List> EmptyIfUnsupported(Result<List> list) {
  if (!list && list.error().code == ErrorCode::kUnsupported) return List();
  return list;
}

Result<ConfigMap> ConfigsOfGroup(Cluster& cluster, const std::string& group) {
  KRONIKA_ASSIGN(const auto configs, client::DescribeConfigs(cluster, ConfigOwner::Group(group)));
  ConfigMap out;
  for (const client::ConfigInfo& config : configs) {
    if (config.source == client::kGroupConfigSource) out[config.name] = config.value;
  }
  return out;
}

// False: the cluster will never take them. The warning then ends in `consequence`.
Result<bool> SetOrWarn(Cluster& cluster, const client::ConfigChange& change, bool dry_run,
                       std::string_view consequence, Watcher& watcher) {
  if (change.edits.empty()) return true;
  const Status set = client::AlterConfigs(cluster, change.owner, change.edits, dry_run);
  if (set) return true;
  if (set.error().code != ErrorCode::kInvalidArgument) return std::unexpected(set.error());
  watcher.Warn(fmt::format("{}; {}", set.error().Describe(), consequence));
  return false;
}

Result<bool> HasShareGroup(Cluster& cluster, const std::string& group) {
  // Asking for a coordinator would make this topic, also in a dry run.
  const auto offsets_topic = cluster.DescribeTopic("__consumer_offsets");
  if (!offsets_topic && offsets_topic.error().code == ErrorCode::kNotFound) return false;
  client::Coordinator coordinator(cluster, group);
  const auto found = client::DescribeShareGroup(coordinator, client::Now() + PatienceOf(cluster));
  if (!found) return std::unexpected(found.error());
  return found->has_value();
}

void WarnOfEndedRecords(const std::string& group, const std::pair<std::string, std::string>& config,
                        bool left_out, Watcher& watcher) {
  const auto& [name, value] = config;
  watcher.Warn(
      left_out ? fmt::format("group {}: {}={} is skipped, as the cluster has the group or configs "
                             "for it; `kronika group config` sets it",
                             group, name, value)
               : fmt::format(
                     "group {0} gets {1}={2}, which expires records without delivering them, "
                     "including restored ones; `kronika group config {0} --reset {1}` keeps them",
                     group, name, value));
}

bool HasBacklog(const Contents& contents, const std::string& group) {
  const auto starts = contents.share_groups.find(group);
  if (starts == contents.share_groups.end()) return false;
  return std::ranges::any_of(starts->second, [&](const auto& each) {
    const auto& [where, start] = each;
    const auto topic = std::ranges::find(contents.topics, where.topic, &StoredTopic::name);
    return contents.Has(where) &&
           start.offset < topic->partitions[static_cast<std::size_t>(where.partition)].end;
  });
}

// In one request, since the configs of a group are checked against each other. The dead-letter
// topic goes alone: these brokers may want another prefix, which must not cost the other configs.
// Returns whether the group may lose records by what it gets, or by what it does not get.
Result<bool> RestoreConfigsOfGroup(Cluster& cluster, const Contents& contents,
                                   const std::string& group, bool dry_run, Watcher& watcher) {
  const ConfigMap& configs = contents.settings.group_configs.at(group);
  bool expires_backlog = false;
  KRONIKA_ASSIGN(const auto present, ConfigsOfGroup(cluster, group));
  std::vector<client::ConfigEdit> edits, dead_letters;
  for (const auto& [name, value] : configs) {
    if (metadata::FindConfig(metadata::GroupConfigs(), name) == nullptr) {
      watcher.Warn(
          fmt::format("group {}: {} is skipped, as Kronika has no such config", group, name));
      continue;
    }
    if (const auto kept = present.find(name); kept != present.end()) {
      if (kept->second != value) {
        watcher.Warn(fmt::format("group {} keeps {}={}; the restore would have set {}", group, name,
                                 kept->second, value));
      }
      continue;
    }
    if (name == "kronika.share.filter" || name == "kronika.share.ttl.ms") {
      KRONIKA_ASSIGN(const bool known, present.empty() ? HasShareGroup(cluster, group) : true);
      WarnOfEndedRecords(group, {name, value}, known, watcher);
      if (known) continue;  // the operator may have taken it away since
      if (name == "kronika.share.ttl.ms" && value != "-1")
        expires_backlog = HasBacklog(contents, group);
    }
    (name == metadata::kDeadLetterTopicConfig ? dead_letters : edits).push_back({name, value});
  }
  const auto owner = ConfigOwner::Group(group);
  KRONIKA_ASSIGN(const bool has_configs,
                 SetOrWarn(cluster, {owner, edits}, dry_run, "its configs are skipped", watcher));
  KRONIKA_ASSIGN(const bool has_dead_letters,
                 SetOrWarn(cluster, {owner, dead_letters}, dry_run,
                           "until one is set, its rejected records are dropped", watcher));
  const bool is_restored = contents.groups.contains(group) || contents.share_groups.contains(group);
  return expires_backlog || (is_restored && !(has_configs && has_dead_letters));
}

}  // namespace

Result<std::vector<std::string>> ReadTenants(Cluster& cluster, bool with_groups, Settings& out,
                                             Watcher& watcher) {
  KRONIKA_ASSIGN(out.quotas, EmptyIfUnsupported(client::DescribeQuotas(cluster, {})));
  std::vector<std::string> denied;
  if (!with_groups) return denied;
  KRONIKA_ASSIGN(const auto groups, EmptyIfUnsupported(client::ListGroupsWithConfigs(cluster)));
  for (const std::string& group : groups) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    auto configs = ConfigsOfGroup(cluster, group);
    if (client::IsDenied(configs)) {
      watcher.Warn("the configs of group " + group +
                   " are skipped: they need DESCRIBE_CONFIGS on it");
      denied.push_back(group);
      continue;
    }
    KRONIKA_TRY(configs);
    if (!configs->empty()) out.group_configs[group] = std::move(*configs);
  }
  return denied;
}

Result<bool> RestoreGroupConfigs(Cluster& cluster, const Contents& contents, bool dry_run,
                                 Watcher& watcher) {
  bool loses_records = false;
  for (const auto& [group, configs] : contents.settings.group_configs) {
    KRONIKA_TRY(watcher.Passed(0, 0));
    KRONIKA_ASSIGN(const bool loses,
                   RestoreConfigsOfGroup(cluster, contents, group, dry_run, watcher));
    loses_records = loses_records || loses;
  }
  return loses_records;
}

Status RestoreQuotas(Cluster& cluster, const client::Quotas& quotas, Watcher& watcher) {
  if (quotas.empty()) return {};
  KRONIKA_ASSIGN(const auto present, client::DescribeQuotas(cluster, {}));
  std::vector<metadata::QuotaSet> missing;
  for (const auto& [key, value] : quotas) {
    if (const Status taken = metadata::CheckQuota({key, value}); !taken) {
      watcher.Warn(
          fmt::format("a quota of {} is skipped: {}", Describe(key.entity), taken.error().text));
    } else if (!present.contains(key)) {
      missing.push_back({key, value});
    }
  }
  for (std::span left(missing); !left.empty();) {
    const std::size_t count = std::min(left.size(), kQuotasPerRequest);
    KRONIKA_TRY(client::AlterQuotas(cluster, left.first(count), /*dry_run=*/false));
    left = left.subspan(count);
  }
  return {};
}

}  // namespace kronika::backup
