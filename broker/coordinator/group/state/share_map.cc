// The codec and the map of share groups' records; see share_map.h.
#include "broker/coordinator/group/state/share_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "proto/kafka/share_group_current_member_assignment_key.h"
#include "proto/kafka/share_group_current_member_assignment_value.h"
#include "proto/kafka/share_group_member_metadata_key.h"
#include "proto/kafka/share_group_member_metadata_value.h"
#include "proto/kafka/share_group_metadata_key.h"
#include "proto/kafka/share_group_metadata_value.h"
#include "proto/kafka/share_group_target_assignment_member_key.h"
#include "proto/kafka/share_group_target_assignment_member_value.h"
#include "proto/kafka/share_group_target_assignment_metadata_key.h"
#include "proto/kafka/share_group_target_assignment_metadata_value.h"
#include "proto/kafka/share_group_topic_key.h"
#include "proto/kafka/share_group_topic_value.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {
namespace {
namespace share_codec {

using HeadKey = kafka::ShareGroupMetadataKey;
using HeadValue = kafka::ShareGroupMetadataValue;
using DetailsKey = kafka::ShareGroupMemberMetadataKey;
using DetailsValue = kafka::ShareGroupMemberMetadataValue;
using TargetHeadKey = kafka::ShareGroupTargetAssignmentMetadataKey;
using TargetHeadValue = kafka::ShareGroupTargetAssignmentMetadataValue;
using TargetKey = kafka::ShareGroupTargetAssignmentMemberKey;
using TargetValue = kafka::ShareGroupTargetAssignmentMemberValue;
using ProgressKey = kafka::ShareGroupCurrentMemberAssignmentKey;
using ProgressValue = kafka::ShareGroupCurrentMemberAssignmentValue;
using TopicKey = kafka::ShareGroupTopicKey;
using TopicValue = kafka::ShareGroupTopicValue;

constexpr std::int16_t kValueVersion = 0;

HeadValue ToValue(const StoredConsumerGroup::Head& head) {
  return {.epoch = head.epoch, .metadata_hash = head.topics_hash};
}

StoredConsumerGroup::Head FromValue(const HeadValue& in) {
  return {in.epoch, in.metadata_hash};
}

TargetHeadValue ToValue(const StoredConsumerGroup::TargetHead& head) {
  return {.assignment_epoch = head.epoch, .assignment_timestamp = head.timestamp_ms};
}

StoredConsumerGroup::TargetHead FromValue(const TargetHeadValue& in) {
  return {in.assignment_epoch, in.assignment_timestamp};
}

DetailsValue ToValue(const std::shared_ptr<const MemberDetails>& member) {
  return {.rack_id = member->rack,
          .client_id = member->client_id,
          .client_host = member->client_host,
          .subscribed_topic_names = {member->topics.begin(), member->topics.end()}};
}

std::shared_ptr<const MemberDetails> FromValue(const DetailsValue& in) {
  auto out = std::make_shared<MemberDetails>();
  out->rack = in.rack_id;
  out->client_id = in.client_id;
  out->client_host = in.client_host;
  out->topics = SubscribedNames(in.subscribed_topic_names.begin(), in.subscribed_topic_names.end());
  return out;
}

TargetValue ToValue(const Assignment& target) {
  TargetValue out;
  for (const auto& [topic, numbers] : target)
    out.topic_partitions.push_back({topic, {numbers.begin(), numbers.end()}});
  return out;
}

Assignment FromValue(const TargetValue& in) {
  Assignment out;
  for (const auto& topic : in.topic_partitions) {
    for (const std::int32_t number : topic.partitions) out[topic.topic_id].insert(number);
  }
  return out;
}

ProgressValue ToValue(const MemberProgress& progress) {
  ProgressValue out{.member_epoch = progress.epoch,
                    .previous_member_epoch = progress.previous_epoch};
  for (const auto& [topic, numbers] : WithoutEpochs(progress.assigned))
    out.assigned_partitions.push_back({topic, {numbers.begin(), numbers.end()}});
  return out;
}

MemberProgress FromValue(const ProgressValue& in) {
  MemberProgress out{.epoch = in.member_epoch, .previous_epoch = in.previous_member_epoch};
  for (const auto& topic : in.assigned_partitions) {
    for (const std::int32_t number : topic.partitions) out.assigned[{topic.topic_id, number}] = 0;
  }
  return out;
}

TopicValue ToValue(const SharedTopic& topic) {
  TopicValue out{.topic_name = topic.name,
                 .created_at = static_cast<std::int64_t>(topic.created_at.value),
                 .generation = static_cast<std::int64_t>(topic.generation.value),
                 .first_partition_count = topic.first_partition_count,
                 .partition_count = topic.partition_count,
                 .deletion = std::to_underlying(topic.deletion),
                 .leader_epoch = topic.epoch.leader_epoch,
                 .offset = topic.epoch.offset};
  for (const auto& [number, start] : topic.resets) out.resets.push_back({number, start});
  return out;
}

SharedTopic FromValue(const TopicValue& in) {
  SharedTopic out{.name = std::string(in.topic_name),
                  .created_at = Index{static_cast<std::uint64_t>(in.created_at)},
                  .generation = Generation{static_cast<decltype(Generation::value)>(in.generation)},
                  .first_partition_count = in.first_partition_count,
                  .partition_count = in.partition_count,
                  .deletion = SharedTopic::Deletion{in.deletion},
                  .epoch = {in.leader_epoch, in.offset}};
  for (const auto& reset : in.resets) out.resets[reset.partition] = reset.start_offset;
  return out;
}

template <class Key, class Value>
GroupRecord ToRecord(const Key& key, const Value* value) {
  GroupRecord out{std::string(kafka::EncodeKey(key).text()), std::nullopt};
  if (value) out.value = kafka::EncodeVersioned(ToValue(*value), kValueVersion).text();
  return out;
}

template <class Value>
const Value* ValueAt(const ByText<Value>& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? nullptr : &found->second;
}

template <class Map, class Value>
void PutOrErase(Map& field, typename Map::key_type key, std::optional<Value> value) {
  if (value) {
    field.insert_or_assign(std::move(key), std::move(*value));
  } else {
    field.erase(key);
  }
}

template <class Key, class Value>
void PutInto(StoredShareGroup& group, [[maybe_unused]] const Key& key, std::optional<Value> value) {
  StoredConsumerGroup& membership = group.membership;
  if constexpr (std::is_same_v<Key, HeadKey>) {
    membership.head = value;
  } else if constexpr (std::is_same_v<Key, TargetHeadKey>) {
    membership.target_head = value;
  } else if constexpr (std::is_same_v<Key, DetailsKey>) {
    PutOrErase(membership.members, std::string(key.member_id), std::move(value));
  } else if constexpr (std::is_same_v<Key, TargetKey>) {
    PutOrErase(membership.targets, std::string(key.member_id), std::move(value));
  } else if constexpr (std::is_same_v<Key, ProgressKey>) {
    PutOrErase(membership.progress, std::string(key.member_id), std::move(value));
  } else {
    PutOrErase(group.topics, key.topic_id, std::move(value));
  }
}

bool HasNoRecords(const StoredShareGroup& group) {
  const StoredConsumerGroup& membership = group.membership;
  return !membership.head && !membership.target_head && membership.members.empty() &&
         membership.targets.empty() && membership.progress.empty() && group.topics.empty();
}

template <class Key, class Value>
bool ApplyAs(ByText<StoredShareGroup>& groups, GroupRecord& record,
             [[maybe_unused]] ShareEpoch place) {
  const auto key = kafka::DecodeKey<Key>(Slice::CopyOf(record.key));
  if (!key) return false;
  std::optional<decltype(FromValue(Value{}))> value;
  if (record.value) {
    const auto decoded = kafka::DecodeVersioned<Value>(Slice::CopyOf(*record.value));
    if (!decoded) return false;
    value = FromValue(*decoded);
  }
  if constexpr (std::is_same_v<Key, TopicKey>) {
    if (value && value->epoch == ShareEpoch{}) {
      value->epoch = place;
      record.value = ToRecord(*key, &*value).value;
    }
  }
  const auto group = groups.try_emplace(std::string(key->group_id)).first;
  PutInto(group->second, *key, std::move(value));
  if (HasNoRecords(group->second)) groups.erase(group);
  return true;
}

using Applier = bool (*)(ByText<StoredShareGroup>&, GroupRecord&, ShareEpoch);

// Null: the key is of another record type.
Applier ApplierFor(Bytes key) {
  if (key.size() < 2) return nullptr;
  switch (LoadBe<std::int16_t>(key.data())) {
    case HeadKey::kRecordType:
      return ApplyAs<HeadKey, HeadValue>;
    case DetailsKey::kRecordType:
      return ApplyAs<DetailsKey, DetailsValue>;
    case TargetHeadKey::kRecordType:
      return ApplyAs<TargetHeadKey, TargetHeadValue>;
    case TargetKey::kRecordType:
      return ApplyAs<TargetKey, TargetValue>;
    case ProgressKey::kRecordType:
      return ApplyAs<ProgressKey, ProgressValue>;
    case TopicKey::kRecordType:
      return ApplyAs<TopicKey, TopicValue>;
    default:
      return nullptr;
  }
}

GroupRecord MembershipRecord(std::string_view name, const StoredConsumerGroup& group,
                             const ConsumerKey& key) {
  switch (key.kind) {
    case ConsumerKey::Kind::kHead:
      return ToRecord(HeadKey{name}, group.head ? &*group.head : nullptr);
    case ConsumerKey::Kind::kDetails:
      return ToRecord(DetailsKey{name, key.name}, ValueAt(group.members, key.name));
    case ConsumerKey::Kind::kTargetHead:
      return ToRecord(TargetHeadKey{name}, group.target_head ? &*group.target_head : nullptr);
    case ConsumerKey::Kind::kTarget:
      return ToRecord(TargetKey{name, key.name}, ValueAt(group.targets, key.name));
    case ConsumerKey::Kind::kProgress:
      return ToRecord(ProgressKey{name, key.name}, ValueAt(group.progress, key.name));
    case ConsumerKey::Kind::kPattern:
      break;  // no member has one
  }
  std::unreachable();
}

}  // namespace share_codec
}  // namespace

bool StoredShareGroup::Changing() const {
  return std::ranges::any_of(topics, [](const auto& item) { return item.second.changing(); });
}

GroupRecord ShareRecordOf(std::string_view name, const StoredConsumerGroup& group,
                          const ConsumerKey& key) {
  return share_codec::MembershipRecord(name, group, key);
}

GroupRecord SharedTopicRecord(std::string_view group, const Uuid& id, const SharedTopic* topic) {
  const share_codec::TopicKey key{group, id};
  if (!topic || KRONIKA_PLANTED("share-reset-keeps-epoch"))
    return share_codec::ToRecord(key, topic);
  SharedTopic unplaced = *topic;
  unplaced.epoch = {};
  return share_codec::ToRecord(key, &unplaced);
}

std::vector<GroupRecord> Tombstones(std::string_view name, const StoredShareGroup& group) {
  std::vector<GroupRecord> out;
  for (const auto& [id, topic] : group.topics) out.push_back(SharedTopicRecord(name, id, nullptr));
  for (auto& record : Tombstones(name, group.membership, &ShareRecordOf))
    out.push_back(std::move(record));
  return out;
}

bool ShareMap::Takes(Bytes key) {
  return share_codec::ApplierFor(key) != nullptr;
}

std::optional<GroupRecord> ShareMap::Apply(Bytes key, std::optional<Bytes> value,
                                           ShareEpoch place) {
  GroupRecord record{std::string(AsText(key)), std::nullopt};
  if (value) record.value = AsText(*value);
  const auto apply = share_codec::ApplierFor(key);
  if (!apply || !apply(groups_, record, place)) return std::nullopt;
  return record;
}

const StoredShareGroup* ShareMap::Find(std::string_view group) const {
  return share_codec::ValueAt(groups_, group);
}

ShareOpening ShareMap::OpeningOf(std::string_view name, const PartitionId& partition) const {
  const StoredShareGroup* group = Find(name);
  if (!group) return {.error = KafkaError::kGroupIdNotFound};
  const auto found = group->topics.find(partition.topic);
  // A deletion would pass over a partition that is not counted.
  if (found == group->topics.end() || partition.number >= found->second.partition_count)
    return {.error = KafkaError::kUnknownTopicOrPartition};
  const SharedTopic& topic = found->second;
  // With the epoch of the change, the opening would make the partition ignore that change.
  const bool changing = topic.deleting() || topic.resets.contains(partition.number);
  if (changing && !KRONIKA_PLANTED("share-opened-during-reset"))
    return {.error = KafkaError::kCoordinatorLoadInProgress};
  return {.epoch = topic.epoch,
          .from_beginning = partition.number >= topic.first_partition_count &&
                            !KRONIKA_PLANTED("share-new-partition-at-latest")};
}

std::vector<std::string> ShareMap::Keys() const {
  std::vector<std::string> out;
  for (const auto& [name, group] : groups_) {
    for (auto& record : Tombstones(name, group)) out.push_back(std::move(record.key));
  }
  return out;
}

std::string ShareMap::Describe() const {
  std::string out;
  for (const auto& [name, group] : groups_) {
    const StoredConsumerGroup& membership = group.membership;
    out += fmt::format("share group {}: {} epoch={} target={}\n", name, group.state(),
                       membership.epoch(), membership.target_epoch());
    for (const auto& [id, member] : membership.members) {
      const MemberProgress& progress = membership.ProgressOf(id);
      out += fmt::format("  member {}: epoch={} topics=[{}] assigned={} target={}\n", id,
                         progress.epoch, fmt::join(member->topics, " "),
                         ToText(WithoutEpochs(progress.assigned)), ToText(membership.TargetOf(id)));
    }
    for (const auto& [id, topic] : group.topics) {
      out += fmt::format("  topic {}: epoch={}/{} partitions={} first={} deletion={}", topic.name,
                         topic.epoch.leader_epoch, topic.epoch.offset, topic.partition_count,
                         topic.first_partition_count, std::to_underlying(topic.deletion));
      for (const auto& [number, start] : topic.resets) out += fmt::format(" {}@{}", number, start);
      out += '\n';
    }
  }
  return out;
}

}  // namespace kronika::broker
