// The codec and the map of share groups' records; see share_map.h.
#include "broker/coordinator/group/state/share_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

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

using ShareHeadKey = kafka::ShareGroupMetadataKey;
using ShareHeadValue = kafka::ShareGroupMetadataValue;
using ShareDetailsKey = kafka::ShareGroupMemberMetadataKey;
using ShareDetailsValue = kafka::ShareGroupMemberMetadataValue;
using ShareTargetHeadKey = kafka::ShareGroupTargetAssignmentMetadataKey;
using ShareTargetHeadValue = kafka::ShareGroupTargetAssignmentMetadataValue;
using ShareTargetKey = kafka::ShareGroupTargetAssignmentMemberKey;
using ShareTargetValue = kafka::ShareGroupTargetAssignmentMemberValue;
using ShareProgressKey = kafka::ShareGroupCurrentMemberAssignmentKey;
using ShareProgressValue = kafka::ShareGroupCurrentMemberAssignmentValue;
using ShareTopicKey = kafka::ShareGroupTopicKey;
using ShareTopicValue = kafka::ShareGroupTopicValue;

constexpr std::int16_t kShareValueVersion = 0;

ShareHeadValue ToValue(const StoredConsumerGroup::Head& head) {
  return {.epoch = head.epoch, .metadata_hash = head.topics_hash};
}

StoredConsumerGroup::Head FromValue(const ShareHeadValue& in) {
  return {in.epoch, in.metadata_hash};
}

ShareTargetHeadValue ToValue(const StoredConsumerGroup::TargetHead& head) {
  return {.assignment_epoch = head.epoch, .assignment_timestamp = head.timestamp_ms};
}

StoredConsumerGroup::TargetHead FromValue(const ShareTargetHeadValue& in) {
  return {in.assignment_epoch, in.assignment_timestamp};
}

ShareDetailsValue ToValue(const std::shared_ptr<const MemberDetails>& member) {
  return {.rack_id = member->rack,
          .client_id = member->client_id,
          .client_host = member->client_host,
          .subscribed_topic_names = {member->topics.begin(), member->topics.end()}};
}

std::shared_ptr<const MemberDetails> FromValue(const ShareDetailsValue& in) {
  auto out = std::make_shared<MemberDetails>();
  out->rack = in.rack_id;
  out->client_id = in.client_id;
  out->client_host = in.client_host;
  out->topics = SubscribedNames(in.subscribed_topic_names.begin(), in.subscribed_topic_names.end());
  return out;
}

ShareTargetValue ToValue(const Assignment& target) {
  ShareTargetValue out;
  for (const auto& [topic, numbers] : target)
    out.topic_partitions.push_back({topic, {numbers.begin(), numbers.end()}});
  return out;
}

Assignment FromValue(const ShareTargetValue& in) {
  Assignment out;
  for (const auto& topic : in.topic_partitions) {
    for (const std::int32_t number : topic.partitions) out[topic.topic_id].insert(number);
  }
  return out;
}

ShareProgressValue ToValue(const MemberProgress& progress) {
  ShareProgressValue out{.member_epoch = progress.epoch,
                         .previous_member_epoch = progress.previous_epoch};
  for (const auto& [topic, numbers] : WithoutEpochs(progress.assigned))
    out.assigned_partitions.push_back({topic, {numbers.begin(), numbers.end()}});
  return out;
}

MemberProgress FromValue(const ShareProgressValue& in) {
  MemberProgress out{.epoch = in.member_epoch, .previous_epoch = in.previous_member_epoch};
  for (const auto& topic : in.assigned_partitions) {
    for (const std::int32_t number : topic.partitions) out.assigned[{topic.topic_id, number}] = 0;
  }
  return out;
}

ShareTopicValue ToValue(const SharedTopic& topic) {
  ShareTopicValue out{.topic_name = topic.name,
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

SharedTopic FromValue(const ShareTopicValue& in) {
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
  if (value) out.value = kafka::EncodeVersioned(ToValue(*value), kShareValueVersion).text();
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
  if constexpr (std::is_same_v<Key, ShareHeadKey>) {
    membership.head = value;
  } else if constexpr (std::is_same_v<Key, ShareTargetHeadKey>) {
    membership.target_head = value;
  } else if constexpr (std::is_same_v<Key, ShareDetailsKey>) {
    PutOrErase(membership.members, std::string(key.member_id), std::move(value));
  } else if constexpr (std::is_same_v<Key, ShareTargetKey>) {
    PutOrErase(membership.targets, std::string(key.member_id), std::move(value));
  } else if constexpr (std::is_same_v<Key, ShareProgressKey>) {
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
  if constexpr (std::is_same_v<Key, ShareTopicKey>) {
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

using ShareApplier = bool (*)(ByText<StoredShareGroup>&, GroupRecord&, ShareEpoch);

// Null: the key is of another record type.
ShareApplier ApplierFor(Bytes key) {
  if (key.size() < 2) return nullptr;
  switch (LoadBe<std::int16_t>(key.data())) {
    case ShareHeadKey::kRecordType:
      return ApplyAs<ShareHeadKey, ShareHeadValue>;
    case ShareDetailsKey::kRecordType:
      return ApplyAs<ShareDetailsKey, ShareDetailsValue>;
    case ShareTargetHeadKey::kRecordType:
      return ApplyAs<ShareTargetHeadKey, ShareTargetHeadValue>;
    case ShareTargetKey::kRecordType:
      return ApplyAs<ShareTargetKey, ShareTargetValue>;
    case ShareProgressKey::kRecordType:
      return ApplyAs<ShareProgressKey, ShareProgressValue>;
    case ShareTopicKey::kRecordType:
      return ApplyAs<ShareTopicKey, ShareTopicValue>;
    default:
      return nullptr;
  }
}

}  // namespace

bool StoredShareGroup::Changing() const {
  return std::ranges::any_of(topics, [](const auto& item) { return item.second.changing(); });
}

GroupRecord ShareRecordOf(std::string_view name, const StoredConsumerGroup& group,
                          const ConsumerKey& key) {
  switch (key.kind) {
    case ConsumerKey::Kind::kHead:
      return ToRecord(ShareHeadKey{name}, group.head ? &*group.head : nullptr);
    case ConsumerKey::Kind::kDetails:
      return ToRecord(ShareDetailsKey{name, key.name}, ValueAt(group.members, key.name));
    case ConsumerKey::Kind::kTargetHead:
      return ToRecord(ShareTargetHeadKey{name}, group.target_head ? &*group.target_head : nullptr);
    case ConsumerKey::Kind::kTarget:
      return ToRecord(ShareTargetKey{name, key.name}, ValueAt(group.targets, key.name));
    case ConsumerKey::Kind::kProgress:
      return ToRecord(ShareProgressKey{name, key.name}, ValueAt(group.progress, key.name));
    case ConsumerKey::Kind::kSources:
      break;  // no member has one
  }
  std::unreachable();
}

GroupRecord SharedTopicRecord(std::string_view group, const Uuid& id, const SharedTopic* topic) {
  const ShareTopicKey key{group, id};
  if (!topic) return ToRecord(key, topic);
  SharedTopic unplaced = *topic;
  unplaced.epoch = {};
  return ToRecord(key, &unplaced);
}

std::vector<GroupRecord> Tombstones(std::string_view name, const StoredShareGroup& group) {
  std::vector<GroupRecord> out;
  for (const auto& [id, topic] : group.topics) out.push_back(SharedTopicRecord(name, id, nullptr));
  for (auto& record : Tombstones(name, group.membership, &ShareRecordOf))
    out.push_back(std::move(record));
  return out;
}

bool ShareMap::Takes(Bytes key) {
  return ApplierFor(key) != nullptr;
}

std::optional<GroupRecord> ShareMap::Apply(Bytes key, std::optional<Bytes> value,
                                           ShareEpoch place) {
  GroupRecord record{std::string(AsText(key)), std::nullopt};
  if (value) record.value = AsText(*value);
  const auto apply = ApplierFor(key);
  if (!apply || !apply(groups_, record, place)) return std::nullopt;
  return record;
}

const StoredShareGroup* ShareMap::Find(std::string_view group) const {
  return ValueAt(groups_, group);
}

ShareOpening ShareMap::OpeningOf(std::string_view name, const PartitionId& partition,
                                 Index emptied_at) const {
  const StoredShareGroup* group = Find(name);
  if (!group) return {.error = KafkaError::kGroupIdNotFound};
  const auto found = group->topics.find(partition.topic);
  // A deletion would pass over a partition that is not counted.
  if (found == group->topics.end() || partition.number >= found->second.partition_count)
    return {.error = KafkaError::kUnknownTopicOrPartition};
  const SharedTopic& topic = found->second;
  // With the epoch of the change, the opening would make the partition ignore that change.
  const bool changing = topic.deleting() || topic.resets.contains(partition.number);
  if (changing) return {.error = KafkaError::kCoordinatorLoadInProgress};
  const bool is_new = partition.number >= topic.first_partition_count;
  return {.epoch = topic.epoch, .from_beginning = is_new || emptied_at > topic.created_at};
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
