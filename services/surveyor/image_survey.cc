// See image_survey.h.
#include "services/surveyor/image_survey.h"

#include <algorithm>

#include "base/text/parse_number.h"
#include "broker/bucket/marks.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/schemas_topic.h"
#include "services/backup/migration/carried_configs.h"

namespace kronika::surveyor {
namespace {

backup::StoredTopic StoredTopicOf(const metadata::Topic& topic,
                                  const metadata::ConfigMap& defaults) {
  backup::StoredTopic out{.name = topic.name, .replication_factor = INT16_MAX};
  for (const auto& partition : topic.partitions) {
    // After a recovery a partition has one voter until the lost brokers are replaced.
    const metadata::GroupMembers& members = partition->members;
    const auto& intended = members.wish ? members.wish->voters : members.voters;
    out.replication_factor =
        std::min(out.replication_factor, static_cast<std::int16_t>(intended.size()));
  }
  out.partitions.resize(topic.partitions.size());
  for (const auto& config : DescribeTopicConfigs(topic, defaults)) {
    const std::string_view name = config.definition->name;
    // A tiered topic stays one, whatever the defaults of its next cluster are.
    if (config.source == metadata::ConfigSource::kDynamicTopic ||
        (name == metadata::kRemoteStorageConfig && config.value == "true")) {
      out.configs.emplace(name, config.value);
    } else if (backup::IsEssentialDefault(name, config.value)) {
      out.inherited.emplace(name, config.value);
    }
  }
  for (const auto& origin : topic.origins) {
    std::string& all = out.configs[std::string(metadata::kRestoreOriginsConfig)];
    all += (all.empty() ? "" : ",") + origin.cluster.ToString() + "/" + origin.topic.ToString();
  }
  return out;
}

backup::Settings SettingsOf(const metadata::Image& image) {
  backup::Settings out;
  image.broker_configs.ForEach([&](const auto& key, const std::string& value) {
    out.configs[ParseWhole<std::int32_t>(key.first).value_or(backup::kAllBrokers)][key.second] =
        value;
  });
  image.group_configs.ForEach([&](const std::string& group, const auto& configs) {
    for (const auto& config : *configs) out.group_configs[group][config.name] = config.value;
  });
  image.quotas.ForEach([&](const auto& key, double value) { out.quotas[key] = value; });
  for (metadata::Acl& acl : image.acls.Find(metadata::kAclsAndMemberships))
    out.acls.insert(std::move(acl));
  return out;
}

}  // namespace

backup::StoredSurvey SurveyOf(const metadata::Image& image, BrokerId broker,
                              const metadata::ConfigMap& node_defaults) {
  backup::StoredSurvey out{
      .contents = {.cluster_id = image.cluster.ToString(), .settings = SettingsOf(image)}};
  image.users.ForEach([&](const auto& key, const auto&) { out.users.insert(key.first); });
  const metadata::ConfigMap defaults = TopicDefaultsInForce(image, broker, node_defaults);
  image.topics.ForEach([&](const Uuid& id, const metadata::TopicPtr& topic) {
    const metadata::TopicSettings settings = ResolveSettings(*topic, defaults);
    if (topic->internal() || topic->hidden || settings.restoring) return;
    out.topics[topic->name] = {.id = id, .uploads = settings.remote.uploads};
    out.contents.topics.push_back(StoredTopicOf(*topic, defaults));
  });
  std::ranges::sort(out.contents.topics, {}, &backup::StoredTopic::name);
  return out;
}

metadata::ConfigMap MissingUploadConfigsOfSchemas(const metadata::Image& image, BrokerId broker,
                                                  const metadata::ConfigMap& node_defaults) {
  const metadata::TopicPtr schemas = image.FindTopic(metadata::kSchemasTopic);
  if (!schemas || !HasRegistryMark(*schemas)) return {};
  // A schema has to reach the bucket before the first records that name it.
  metadata::ConfigMap missing = {{std::string(metadata::kRemoteStorageConfig), "true"},
                                 {"kronika.remote.upload.interval.ms", "100"}};
  std::erase_if(missing, [&](const auto& each) { return schemas->Config(each.first) != nullptr; });
  if (missing.empty()) return {};
  const metadata::ConfigMap defaults = TopicDefaultsInForce(image, broker, node_defaults);
  bool any_tiered = false;
  image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    any_tiered =
        any_tiered || (topic != schemas && ResolveSettings(*topic, defaults).remote.uploads);
  });
  return any_tiered ? missing : metadata::ConfigMap();
}

backup::SurveyName::History HistoryOf(const metadata::Image& image) {
  return {broker::NewestMark(image.ownership).claim, image.generation.value};
}

}  // namespace kronika::surveyor
