// When a hidden topic goes; see hidden_topics.h.
#include "metadata/controller/hidden_topics.h"

#include <fmt/core.h>

#include <algorithm>

namespace kronika::metadata {

std::vector<TopicPtr> ExpiredTopics(const Image& image, std::int64_t now_ms,
                                    std::size_t topics_max) {
  std::vector<TopicPtr> out;
  image.hidden_names.ForEach([&](const std::string&, const std::vector<Uuid>& ids) {
    for (const Uuid& id : ids) {
      if (out.size() == topics_max) return;
      TopicPtr topic = image.FindStoredTopic(id);
      if (topic->hidden && now_ms >= topic->hidden->until_ms) out.push_back(std::move(topic));
    }
  });
  return out;
}

std::vector<TopicPtr> HiddenTopics(const Image& image) {
  std::vector<TopicPtr> out;
  image.hidden_names.ForEach([&](const std::string& name, const std::vector<Uuid>&) {
    for (auto& topic : image.FindHiddenTopics(name)) out.push_back(std::move(topic));
  });
  return out;
}

std::string PartitionLabel(const Topic& topic, const Partition& partition) {
  return fmt::format("{}-{}{}", topic.name, partition.number,
                     topic.hidden ? " of a deleted topic" : "");
}

bool HasReplicaOn(const Topic& topic, BrokerId broker) {
  return std::ranges::any_of(topic.partitions, [broker](const PartitionPtr& partition) {
    return partition->members.ReplicaOf(broker).valid();
  });
}

}  // namespace kronika::metadata
