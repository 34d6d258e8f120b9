// See topics.h.
#include "services/mirror/control/topics.h"

#include <fmt/core.h>

#include "metadata/configs/protection.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/configs/validation_settings.h"
#include "proto/kafka/constants.h"
#include "services/backup/migration/carried_configs.h"
#include "services/mirror/control/settings.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

constexpr std::size_t kTopicsPerRequest = 100;
constexpr std::int64_t kFollowedPartitionsMax = 2000;  // in a request with several topics

bool StaysLocal(std::string_view name) {
  return name == "min.insync.replicas" || name == "unclean.leader.election.enable" ||
         name.ends_with(".throttled.replicas") || name.starts_with("remote.") ||
         name.starts_with("local.") || name.starts_with("kronika.remote.") ||
         name.starts_with(metadata::kRestoreConfig) ||
         metadata::FindConfig(metadata::ValidationConfigs(), name) != nullptr;
}

// The source's defaults become the topic's own, so that ours cannot delete what the source keeps.
metadata::ConfigMap CarriedConfigs(const std::string& name, const SourceConfigs& configs) {
  backup::StoredTopic topic{.name = name, .configs = configs.own};
  std::erase_if(topic.configs, [](const auto& each) { return StaysLocal(each.first); });
  InheritDefaults(configs.defaults, topic);
  backup::Differences differences;  // `create` prints them, and the controller refuses the errors
  AdaptConfigs(topic, differences);
  topic.configs.merge(topic.inherited);
  for (auto& [config, value] : topic.configs) {
    if (const auto* known = metadata::FindTopicConfig(config))
      value = NormalConfigValue(*known, value);
  }
  std::erase_if(topic.configs, [](const auto& each) {
    return each.first == metadata::kProtectedConfig && each.second != "true";
  });
  return std::move(topic.configs);
}

// A link copies the protection but never lifts it, so a mistake at the source spares the copy.
bool BelongsToProtection(const metadata::Topic& topic, std::string_view config) {
  if (config == metadata::kProtectedConfig) return true;
  const std::string* policy = topic.Config("cleanup.policy");
  return IsProtected(topic) && policy != nullptr && metadata::IsPinnedByProtection(config, *policy);
}

Status CreateMirrors(Session& session, const std::vector<broker::FollowedTopic>& topics) {
  if (topics.empty()) return {};
  KRONIKA_ASSIGN(const auto refusals, session.target.Follow(session.link.id, topics));
  for (std::size_t at = 0; at < std::min(topics.size(), refusals.size()); ++at) {
    if (!refusals[at].empty())
      session.problems.push_back(
          fmt::format("cannot mirror topic {}: {}", topics[at].name, refusals[at]));
  }
  return {};
}

Status FollowChunk(Session& session, std::vector<broker::FollowedTopic> topics) {
  std::vector<std::string> names;
  for (const auto& topic : topics) names.push_back(topic.name);
  KRONIKA_ASSIGN(const auto configs, ReadConfigs(session, kafka::kTopicResource, names));
  std::vector<broker::FollowedTopic> ready;
  std::int64_t partitions = 0;
  for (broker::FollowedTopic& topic : topics) {
    const auto found = configs.find(topic.name);
    if (found == configs.end() || found->second.own.contains(metadata::kRestoreConfig)) continue;
    for (const auto& [name, value] : CarriedConfigs(topic.name, found->second))
      topic.configs.push_back({name, value});
    partitions += topic.partitions;
    if (partitions > kFollowedPartitionsMax) {
      KRONIKA_TRY(CreateMirrors(session, std::exchange(ready, {})));
      partitions = topic.partitions;
    }
    ready.push_back(std::move(topic));
  }
  return CreateMirrors(session, ready);
}

Status CopyConfigsOfChunk(Session& session, const std::vector<std::string>& names) {
  KRONIKA_ASSIGN(const auto configs, ReadConfigs(session, kafka::kTopicResource, names));
  // Configs go by name, and those of a recreated topic must not shorten the copy's retention.
  KRONIKA_ASSIGN(const auto source, DescribeSource(session, names));
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  std::vector<client::ConfigChange> changes;
  for (const auto& [name, read] : configs) {
    const metadata::TopicPtr topic = image->FindTopic(name);
    if (!topic || !IsMirroring(*topic) || FindOriginal(source, *topic) == nullptr) continue;
    auto edits = ConfigEditsFor(*topic, CarriedConfigs(name, read));
    if (!edits.empty()) changes.push_back({client::ConfigOwner::Topic(name), std::move(edits)});
  }
  if (!changes.empty())
    session.NoteFailure("copy topic configs",
                        AlterConfigs(session.local, changes, /*dry_run=*/false));
  return {};
}

// Without their configs. The controller words the refusal of a name that is taken.
Result<std::vector<broker::FollowedTopic>> FindMissingTopics(const metadata::MirrorLink& link,
                                                             const client::ClusterInfo& source,
                                                             const metadata::Image& image) {
  KRONIKA_ASSIGN(const auto selects, CompileTopicSelection(link.topics));
  std::vector<broker::FollowedTopic> out;
  for (const client::TopicInfo& each : source.topics) {
    const TopicRelation relation = RelationOf(each, link, selects, image);
    if (relation != TopicRelation::kMissing && relation != TopicRelation::kNameTaken) continue;
    broker::FollowedTopic topic{each.name, each.id,
                                static_cast<std::int32_t>(each.partitions.size())};
    for (const auto& partition : each.partitions)
      topic.source_epoch = std::max(topic.source_epoch, partition.leader_epoch);
    out.push_back(std::move(topic));
  }
  return out;
}

}  // namespace

std::vector<metadata::TopicPtr> MirroringTopics(const metadata::Image& image, const Uuid& link) {
  auto out = TopicsOfLink(image, link);
  std::erase_if(out, [](const auto& topic) { return !IsMirroring(*topic); });
  return out;
}

Status FollowSourceTopics(Session& session, const client::ClusterInfo& source) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  KRONIKA_ASSIGN(const auto missing, FindMissingTopics(session.link, source, *image));
  ResourceNames new_topics;
  for (const broker::FollowedTopic& each : missing) {
    if (!image->FindTopic(each.name)) new_topics.insert(each.name);
  }
  KRONIKA_TRY(CopyDenyRulesAhead(session, std::move(new_topics)));
  return InChunks(missing, kTopicsPerRequest,
                  [&](auto chunk) { return FollowChunk(session, std::move(chunk)); });
}

Result<std::map<std::string, metadata::ConfigMap>> ReadTopicConfigs(
    Session& session, const std::vector<metadata::TopicPtr>& topics) {
  std::vector<std::string> names;
  for (const metadata::TopicPtr& topic : topics) names.push_back(topic->name);
  std::map<std::string, metadata::ConfigMap> out;
  const auto read_chunk = [&](const std::vector<std::string>& chunk) -> Status {
    KRONIKA_ASSIGN(const auto configs, ReadConfigs(session, kafka::kTopicResource, chunk));
    for (const auto& [name, read] : configs) out[name] = CarriedConfigs(name, read);
    return {};
  };
  KRONIKA_TRY(InChunks(names, kTopicsPerRequest, read_chunk));
  return out;
}

std::vector<client::ConfigEdit> ConfigEditsFor(const metadata::Topic& topic,
                                               const metadata::ConfigMap& wanted) {
  std::vector<client::ConfigEdit> out;
  for (const auto& [name, value] : wanted) {
    const std::string* present = topic.Config(name);
    if (present == nullptr || *present != value) out.push_back({name, value});
  }
  for (const auto& [name, value] : topic.configs) {
    if (!StaysLocal(name) && !wanted.contains(name) && !BelongsToProtection(topic, name))
      out.push_back({name, std::nullopt});
  }
  return out;
}

Status CopyTopicConfigs(Session& session, const client::ClusterInfo& source,
                        const std::vector<metadata::TopicPtr>& topics) {
  std::vector<std::string> names;
  for (const metadata::TopicPtr& topic : topics) {
    if (FindOriginal(source, *topic) != nullptr) names.push_back(topic->name);
  }
  return InChunks(names, kTopicsPerRequest,
                  [&](const auto& chunk) { return CopyConfigsOfChunk(session, chunk); });
}

}  // namespace kronika::mirror::control
