// See restore_groups.h.
#include "services/backup/restore_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/plural.h"
#include "broker/mirror/streams_topics.h"
#include "client/share_groups.h"
#include "services/backup/leaders.h"

namespace kronika::backup {
namespace {

using client::Cluster;

// Empty: the error's own words have to do.
std::string_view WayOutOf(kafka::KafkaError error) {
  if (error == kafka::KafkaError::kUnknownMemberId || error == kafka::KafkaError::kNonEmptyGroup)
    return "the group has active members: stop them, or skip groups with --no-groups";
  if (error == kafka::KafkaError::kGroupIdNotFound)
    return "a group of another type has this id: delete it, or skip groups with --no-groups";
  return "";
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
  watcher.Warn(
      fmt::format("the configs of {} are skipped ({}{}); if one is to read the restored topics, "
                  "set them with `kronika group config` before its consumers start",
                  Plural(left_out.group_configs.size(), "group"), fmt::join(named, ", "),
                  left_out.group_configs.size() > kNamedMax ? ", ..." : ""));
}

}  // namespace

Status CheckGroups(Cluster& cluster, const Contents& contents) {
  if (contents.groups.empty() && contents.share_groups.empty()) return {};
  // Unlike a question to a coordinator, a listing does not create __consumer_offsets.
  KRONIKA_ASSIGN(const auto present, client::ListGroups(cluster, {}));
  for (const client::ListedGroup& listed : present) {
    for (const client::GroupKind kind : kGroupKinds) {
      if (!contents.GroupsOf(kind).contains(listed.group) || listed.state == "Dead") continue;
      if (listed.kind() == kind && listed.state == "Empty") continue;
      const auto error = listed.kind() == kind ? kafka::KafkaError::kNonEmptyGroup
                                               : kafka::KafkaError::kGroupIdNotFound;
      return Fail(ErrorCode::kBusy, std::string(WayOutOf(error)),
                  client::NameOfGroup(kind, listed.group));
    }
  }
  return {};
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

bool WarnOfLeftOutStreamsTopics(const Contents& all, const RestoreChoices& choices,
                                Watcher& watcher) {
  if (choices.topics.empty() || !choices.groups) return false;
  const auto is_chosen = [&](const auto& each) {
    return choices.topics.contains(each.first.topic);
  };
  // A group keeps its id, so its application does not find an internal topic that is renamed.
  const auto new_names = choices.topics | std::views::values;
  bool warned = false;
  for (const auto& [group, offsets] : all.groups) {
    if (std::ranges::none_of(offsets, is_chosen)) continue;
    const std::string prefix = group + "-";
    for (auto topic = std::ranges::lower_bound(all.topics, prefix, {}, &StoredTopic::name);
         topic != all.topics.end() && topic->name.starts_with(prefix); ++topic) {
      const std::string& name = topic->name;
      if (!broker::NamesChangelogTopic(name) && !broker::NamesRepartitionTopic(name)) continue;
      if (broker::FindApplicationOf(name, all.groups) != group) continue;
      if (std::ranges::count(new_names, name) > 0) continue;
      watcher.Warn(fmt::format(
          "group {}: its offsets are included, but its internal topic {} is not, so Kafka Streams "
          "would resume without its state; add all its internal topics under their own names, or "
          "use --no-groups",
          group, name));
      warned = true;
      break;
    }
  }
  return warned;
}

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
      "are skipped, except those of share groups whose offsets are restored");
  WarnOfGroupsLeftOut(others, watcher);
  return {};
}

}  // namespace kronika::backup
