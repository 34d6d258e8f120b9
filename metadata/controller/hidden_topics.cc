// When a hidden topic goes; see hidden_topics.h.
#include "metadata/controller/hidden_topics.h"

#include <fmt/core.h>

#include <algorithm>

#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/losses.h"

namespace kronika::metadata {
namespace {

// A transaction that waits for a marker there would wait until the grace is over (safety rule T7).
bool LacksMajority(const ControllerView& view, const GroupMembers& members) {
  const auto off = std::ranges::count_if(members.voters, [&](raft::ReplicaId voter) {
    return IsLost(*view.image.FindBroker(voter.broker), voter) ||
           std::ranges::find(view.away, voter.broker) != view.away.end();
  });
  return 2 * static_cast<std::size_t>(off) >= members.voters.size();
}

// After a mistake the earliest has the records: clients make the later ones by asking for the name.
// Or the last but one has them, and its successor is deleted to make way for it.
bool IsSurplus(const Image& image, const Topic& topic) {
  if (image.hidden_names.Find(topic.name)->size() <= kHiddenPerNameMax) return false;
  return image.FindHiddenTopics(topic.name)[kHiddenLastKept]->id == topic.id;
}

// Only its brokers know whether the end of such a topic would free their disks.
bool MayHaveObjects(const ControllerView& view, const Topic& topic, BrokerId broker) {
  const ConfigMap defaults = TopicDefaultsInForce(view.image, broker, view.topic_defaults);
  return ResolveSettings(topic, defaults).remote.uploads || !topic.origins.empty() ||
         topic.Config("remote.log.copy.disable") != nullptr;
}

}  // namespace

std::string WhyNotKept(const ControllerView& view, const Topic& topic) {
  for (const BrokerId broker : view.short_of_disk) {
    if (HasReplicaOn(topic, broker) && !MayHaveObjects(view, topic, broker))
      return fmt::format("broker {} is low on disk space", broker.value);
  }
  std::string why;
  view.image.brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (broker.state == BrokerState::kLeaving && HasReplicaOn(topic, id))
      why = fmt::format("broker {} is being decommissioned", id.value);
  });
  if (!why.empty()) return why;
  for (const auto& partition : topic.partitions) {
    if (LacksMajority(view, partition->members))
      return fmt::format("partition {} has no quorum", partition->number);
  }
  return "";
}

std::vector<Removal> DueRemovals(const ControllerView& view, std::size_t topics_max) {
  std::vector<Removal> out;
  for (const TopicPtr& topic : HiddenTopics(view.image)) {
    if (out.size() == topics_max) break;
    const bool over = view.wall_ms >= topic->hidden->until_ms;
    std::string why = over ? "its delete.topic.grace.ms has elapsed" : WhyNotKept(view, *topic);
    if (why.empty() && IsSurplus(view.image, *topic))
      why = fmt::format("more than {} deleted topics have its name", kHiddenPerNameMax);
    if (!why.empty()) out.push_back({.topic = topic, .why = std::move(why)});
  }
  return out;
}

std::vector<TopicPtr> HiddenTopics(const Image& image) {
  std::vector<TopicPtr> out;
  image.hidden_names.ForEach([&](const std::string& name, const std::vector<Uuid>&) {
    for (auto& topic : image.FindHiddenTopics(name)) out.push_back(std::move(topic));
  });
  return out;
}

bool HasReplicaOn(const Topic& topic, BrokerId broker) {
  return std::ranges::any_of(topic.partitions, [broker](const PartitionPtr& partition) {
    return partition->members.ReplicaOf(broker).valid();
  });
}

}  // namespace kronika::metadata
