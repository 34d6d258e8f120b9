#include "metadata/image/image.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/buffer.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "metadata/image/format_version.h"
#include "proto/kafka/constants.h"

namespace kronika::metadata {

const Listener* Broker::FindListener(std::string_view name) const {
  auto found = std::ranges::find(listeners, name, &Listener::name);
  return found == listeners.end() ? nullptr : &*found;
}

bool GroupMembers::Contains(raft::ReplicaId replica) const {
  if (std::ranges::contains(voters, replica) || std::ranges::contains(learners, replica) ||
      std::ranges::contains(superseded, replica))
    return true;
  return wish && (std::ranges::contains(wish->voters, replica) ||
                  std::ranges::contains(wish->learners, replica));
}

raft::ReplicaId GroupMembers::ReplicaOf(BrokerId broker) const {
  raft::ReplicaId newest;
  auto look = [&](const std::vector<raft::ReplicaId>& replicas) {
    for (const auto& replica : replicas) {
      const bool newer = !newest.valid() || replica.incarnation > newest.incarnation;
      if (replica.broker == broker && newer) newest = replica;
    }
  };
  look(voters);
  look(learners);
  look(superseded);
  if (wish) look(wish->voters);
  if (wish) look(wish->learners);
  return newest;
}

raft::Membership GroupMembers::FoundingMembership() const {
  const std::uint64_t created = founding.empty() ? 0 : founding.front().incarnation.value;
  return {.voters = founding, .outgoing = {}, .learners = {}, .metadata_index = created};
}

raft::Membership GroupMembers::WishedMembership() const {
  KRONIKA_CHECK(wish.has_value());
  return {.voters = wish->voters,
          .outgoing = {},
          .learners = wish->learners,
          .metadata_index = wish->metadata_index};
}

bool Topic::operator==(const Topic& other) const {
  return name == other.name && id == other.id && created_at == other.created_at &&
         configs == other.configs && keeps_all == other.keeps_all && hidden == other.hidden &&
         default_replicas == other.default_replicas && folder == other.folder &&
         epoch_floor == other.epoch_floor && floor_when_hidden == other.floor_when_hidden &&
         origins == other.origins && mirror == other.mirror &&
         std::ranges::equal(partitions, other.partitions, [](const auto& left, const auto& right) {
           return SameValue(left, right);
         });
}

bool Topic::internal() const {
  return kafka::IsInternalTopic(name);
}

const std::string* Topic::Config(std::string_view config) const {
  auto found = std::ranges::find(configs, config, &ConfigValue::name);
  return found == configs.end() ? nullptr : &found->value;
}

RightsMode Image::ConfiguredRights() const {
  const auto* value = broker_configs.Find(std::pair(std::string(), std::string(kRightsConfig)));
  // A value that is not understood must not let everybody in.
  return value ? ParseRightsMode(*value).value_or(RightsMode::kEnforce) : RightsMode::kOff;
}

const ScramVerifier* Image::FindVerifier(std::string_view user, ScramMechanism mechanism) const {
  const auto* found = users.Find(std::pair(std::string(user), mechanism));
  return found ? found->get() : nullptr;
}

TopicPtr Image::FindTopic(std::string_view name) const {
  const Uuid* id = topic_names.Find(name);
  return id ? FindTopic(*id) : nullptr;
}

TopicPtr Image::FindTopic(Uuid id) const {
  const TopicPtr* topic = topics.Find(id);
  return topic && !(*topic)->hidden ? *topic : nullptr;
}

TopicPtr Image::FindHiddenTopic(std::string_view name) const {
  const auto all = FindHiddenTopics(name);
  return all.empty() ? nullptr : all.front();
}

std::vector<TopicPtr> Image::FindHiddenTopics(std::string_view name) const {
  const auto* ids = hidden_names.Find(name);
  if (!ids) return {};
  std::vector<TopicPtr> out;
  for (const Uuid& id : *ids) out.push_back(FindStoredTopic(id));
  std::ranges::sort(out, std::greater{}, [](const TopicPtr& topic) {
    return std::pair(topic->hidden->from_ms, topic->created_at);
  });
  return out;
}

Term Image::EpochFloorOf(std::string_view name) const {
  const Term* own = name_floors.Find(NameSlot(name));
  return own ? std::max(*own, epoch_floor) : epoch_floor;
}

void Image::RaiseEpochFloor(std::string_view name, Term floor) {
  if (floor <= EpochFloorOf(name)) return;
  if (format_version >= kVersionOfNameFloors) {
    name_floors.Set(NameSlot(name), floor);
  } else {
    epoch_floor = floor;
  }
}

std::uint32_t NameSlot(std::string_view name) {
  constexpr std::uint32_t kSlots = 1 << 18;
  return crc32c::Value(AsBytes(name)) % kSlots;
}

void Image::AddName(const Topic& topic) {
  if (!topic.hidden) return topic_names.Set(topic.name, topic.id);
  const auto* known = hidden_names.Find(topic.name);
  std::vector<Uuid> ids = known ? *known : std::vector<Uuid>();
  ids.insert(std::ranges::lower_bound(ids, topic.id), topic.id);
  hidden_names.Set(topic.name, std::move(ids));
}

void Image::RemoveName(const Topic& topic) {
  if (!topic.hidden) {
    topic_names.Erase(topic.name);
    return;
  }
  std::vector<Uuid> ids = *hidden_names.Find(topic.name);
  std::erase(ids, topic.id);
  if (ids.empty()) {
    hidden_names.Erase(topic.name);
  } else {
    hidden_names.Set(topic.name, std::move(ids));
  }
}

TopicPtr Image::FindStoredTopic(Uuid id) const {
  const TopicPtr* topic = topics.Find(id);
  return topic ? *topic : nullptr;
}

PartitionRef Image::FindGroup(GroupId group) const {
  const GroupPlace* place = groups.Find(group);
  if (!place) return {};
  const TopicPtr topic = FindStoredTopic(place->topic);
  KRONIKA_CHECK(topic != nullptr, "a group of the image has a topic");
  return {.topic = topic,
          .partition = topic->partitions[static_cast<std::size_t>(place->partition)]};
}

const GroupMembers* Image::FindMembers(GroupId group) const {
  if (group == kMetadataGroup) return &metadata_group;
  const PartitionRef found = FindGroup(group);
  return found ? &found.partition->members : nullptr;
}

bool Image::HasPartitionOn(BrokerId broker) const {
  bool found = false;
  topics.ForEach([&](const Uuid&, const TopicPtr& topic) {
    found = found || std::ranges::any_of(topic->partitions, [&](const PartitionPtr& partition) {
              return partition->members.ReplicaOf(broker).valid();
            });
  });
  return found;
}

bool Image::HasReplicaOn(BrokerId broker) const {
  return metadata_group.ReplicaOf(broker).valid() || HasPartitionOn(broker);
}

std::vector<BrokerId> Image::RegisteredBrokers() const {
  std::vector<BrokerId> out;
  brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (broker.registered) out.push_back(id);
  });
  return out;
}

bool Image::IsLateFounder(BrokerId broker) const {
  const Broker* known = FindBroker(broker);
  return known && !known->registered && known->replaced_at == Index{} &&
         known->state == BrokerState::kServing &&
         std::ranges::count(metadata_group.founding, broker, &raft::ReplicaId::broker) > 0;
}

std::vector<BrokerId> Image::ExpectedBrokers() const {
  std::vector<BrokerId> out;
  brokers.ForEach([&](BrokerId id, const Broker& broker) {
    if (broker.registered || IsLateFounder(id)) out.push_back(id);
  });
  return out;
}

bool Image::SameContent(const Image& other) const {
  return cluster == other.cluster && format_version == other.format_version &&
         generation == other.generation && epoch_floor == other.epoch_floor &&
         next_producer_id == other.next_producer_id && next_group == other.next_group &&
         metadata_group == other.metadata_group && brokers == other.brokers &&
         topics == other.topics && topic_names == other.topic_names &&
         hidden_names == other.hidden_names && folders == other.folders &&
         name_floors == other.name_floors && groups == other.groups &&
         broker_configs == other.broker_configs && users == other.users && acls == other.acls &&
         rights == other.rights && balance_mode == other.balance_mode &&
         group_configs == other.group_configs && quotas == other.quotas &&
         ownership == other.ownership && released == other.released &&
         mirror_links == other.mirror_links && mirrored_topics == other.mirrored_topics &&
         mirrored_acls == other.mirrored_acls && mirrored_quotas == other.mirrored_quotas &&
         spent_topic_ids == other.spent_topic_ids &&
         skipped_producer_ids == other.skipped_producer_ids && site_switch == other.site_switch &&
         telemetry_subscriptions == other.telemetry_subscriptions &&
         delegation_tokens == other.delegation_tokens;
}

ImagePtr WithApplied(const Image& image, Index index) {
  auto next = std::make_shared<Image>(image);
  next->applied = index;
  return next;
}

}  // namespace kronika::metadata
