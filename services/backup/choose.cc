// See choose.h.
#include "services/backup/choose.h"

#include <algorithm>
#include <set>

#include "metadata/configs/share_settings.h"
#include "proto/kafka/constants.h"
#include "services/backup/migration/carried_configs.h"

namespace kronika::backup {
namespace {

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

// The cluster's own check of a name cannot know the others that the restore will create.
Status TakeName(const std::string& name, std::set<std::string>& taken) {
  if (kafka::IsInternalTopic(name))
    return Fail(ErrorCode::kInvalidArgument, "an internal topic has this name", "topic " + name);
  std::string normal = name;
  std::ranges::replace(normal, '.', '_');
  if (taken.insert(std::move(normal)).second) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "two topics would get this name, or names that differ only in '.' and '_'",
              "topic " + name);
}

}  // namespace

Result<Contents> Choose(Contents all, const RestoreChoices& choices, Watcher& watcher) {
  std::map<std::string, std::string> names = choices.topics;
  for (const StoredTopic& topic : all.topics) {
    if (choices.topics.empty()) names[topic.name] = topic.name;
  }
  Contents out{.settings = std::move(all.settings), .is_incomplete = all.is_incomplete};
  Differences differences;
  std::set<std::string> taken;
  for (const auto& [stored, name] : names) {
    const auto found = std::ranges::find(all.topics, stored, &StoredTopic::name);
    if (found == all.topics.end())
      return Fail(ErrorCode::kNotFound, "the source has no such topic", "topic " + stored);
    KRONIKA_TRY(TakeName(name, taken));
    StoredTopic& topic = out.topics.emplace_back(*found);
    topic.name = name;
    for (const auto& [overridden, value] : choices.configs) {
      topic.configs.erase(overridden);
      topic.inherited.erase(overridden);
    }
    AdaptConfigs(topic, differences);
    topic.replication_factor = choices.replication_factor.value_or(topic.replication_factor);
    topic.Reconfigure(choices.configs);
  }
  KRONIKA_TRY(WarnOrRefuse(differences, watcher));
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
  EraseAccessConfigs(out.settings.configs[kAllBrokers]);
  std::erase_if(out.settings.configs, [](const auto& each) { return each.second.empty(); });
  return out;
}

}  // namespace kronika::backup
