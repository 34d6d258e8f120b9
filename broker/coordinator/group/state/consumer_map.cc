// The codec and the map of consumer groups' records; see consumer_map.h.
#include "broker/coordinator/group/state/consumer_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/coordinator/group/state/member_records.h"
#include "proto/kafka/consumer_group_current_member_assignment_key.h"
#include "proto/kafka/consumer_group_current_member_assignment_value.h"
#include "proto/kafka/consumer_group_member_metadata_key.h"
#include "proto/kafka/consumer_group_member_metadata_value.h"
#include "proto/kafka/consumer_group_metadata_key.h"
#include "proto/kafka/consumer_group_metadata_value.h"
#include "proto/kafka/consumer_group_regular_expression_key.h"
#include "proto/kafka/consumer_group_regular_expression_value.h"
#include "proto/kafka/consumer_group_target_assignment_member_key.h"
#include "proto/kafka/consumer_group_target_assignment_member_value.h"
#include "proto/kafka/consumer_group_target_assignment_metadata_key.h"
#include "proto/kafka/consumer_group_target_assignment_metadata_value.h"

namespace kronika::broker {
namespace {

using Kind = ConsumerKey::Kind;
using HeadKey = kafka::ConsumerGroupMetadataKey;
using HeadValue = kafka::ConsumerGroupMetadataValue;
using PatternKey = kafka::ConsumerGroupRegularExpressionKey;
using PatternValue = kafka::ConsumerGroupRegularExpressionValue;
using DetailsKey = kafka::ConsumerGroupMemberMetadataKey;
using DetailsValue = kafka::ConsumerGroupMemberMetadataValue;
using TargetHeadKey = kafka::ConsumerGroupTargetAssignmentMetadataKey;
using TargetHeadValue = kafka::ConsumerGroupTargetAssignmentMetadataValue;
using TargetKey = kafka::ConsumerGroupTargetAssignmentMemberKey;
using TargetValue = kafka::ConsumerGroupTargetAssignmentMemberValue;
using ProgressKey = kafka::ConsumerGroupCurrentMemberAssignmentKey;
using ProgressValue = kafka::ConsumerGroupCurrentMemberAssignmentValue;

HeadValue ToKafka(const StoredConsumerGroup::Head& head) {
  return {.epoch = head.epoch, .metadata_hash = head.topics_hash};
}

StoredConsumerGroup::Head FromKafka(const HeadValue& in) {
  return {in.epoch, in.metadata_hash};
}

TargetHeadValue ToKafka(const StoredConsumerGroup::TargetHead& head) {
  return {.assignment_epoch = head.epoch, .assignment_timestamp = head.timestamp_ms};
}

StoredConsumerGroup::TargetHead FromKafka(const TargetHeadValue& in) {
  return {in.assignment_epoch, in.assignment_timestamp};
}

PatternValue ToKafka(const MatchedTopics& matched) {
  return {.topics = {matched.topics.begin(), matched.topics.end()},
          .version = static_cast<std::int64_t>(matched.metadata_index.value),
          .timestamp = matched.timestamp_ms};
}

MatchedTopics FromKafka(const PatternValue& in) {
  return {SubscribedNames(in.topics.begin(), in.topics.end()),
          Index{static_cast<std::uint64_t>(in.version)}, in.timestamp};
}

DetailsValue ToKafka(const std::shared_ptr<const MemberDetails>& member) {
  DetailsValue out{.instance_id = member->instance,
                   .rack_id = member->rack,
                   .client_id = member->client_id,
                   .client_host = member->client_host,
                   .subscribed_topic_names = {member->topics.begin(), member->topics.end()},
                   .subscribed_topic_regex = member->pattern,
                   .rebalance_timeout_ms = member->rebalance_timeout_ms,
                   .server_assignor = member->assignor,
                   .classic_member_metadata = std::nullopt};
  if (!member->classic) return out;
  auto& classic = out.classic_member_metadata.emplace();
  classic.session_timeout_ms = member->classic->session_timeout_ms;
  for (const auto& [name, metadata] : member->classic->protocols)
    classic.supported_protocols.push_back({name, Slice::CopyOf(metadata)});
  return out;
}

std::shared_ptr<const MemberDetails> FromKafka(const DetailsValue& in) {
  auto out = std::make_shared<MemberDetails>();
  out->instance = in.instance_id;
  out->rack = in.rack_id;
  out->client_id = in.client_id;
  out->client_host = in.client_host;
  out->topics = SubscribedNames(in.subscribed_topic_names.begin(), in.subscribed_topic_names.end());
  out->pattern = in.subscribed_topic_regex.value_or("");
  out->rebalance_timeout_ms = in.rebalance_timeout_ms;
  out->assignor = in.server_assignor;
  const auto& classic = in.classic_member_metadata;
  if (!classic || classic->supported_protocols.empty()) return out;
  out->classic = MemberDetails::Classic{classic->session_timeout_ms, {}};
  for (const auto& [name, metadata] : classic->supported_protocols)
    out->classic->protocols.push_back({std::string(name), std::string(metadata.text())});
  return out;
}

TargetValue ToKafka(const Assignment& target) {
  TargetValue out;
  for (const auto& [topic, numbers] : target)
    out.topic_partitions.push_back({topic, {numbers.begin(), numbers.end()}});
  return out;
}

Assignment FromKafka(const TargetValue& in) {
  Assignment out;
  for (const auto& topic : in.topic_partitions) {
    for (const std::int32_t number : topic.partitions) out[topic.topic_id].insert(number);
  }
  return out;
}

std::vector<ProgressValue::TopicPartitions> ToKafka(const HeldPartitions& held) {
  std::vector<ProgressValue::TopicPartitions> out;
  for (const auto& [partition, epoch] : held) {
    if (out.empty() || out.back().topic_id != partition.first)
      out.push_back({partition.first, {}, std::vector<std::int32_t>{}});
    out.back().partitions.push_back(partition.second);
    out.back().assignment_epochs->push_back(epoch);
  }
  return out;
}

HeldPartitions FromKafka(const std::vector<ProgressValue::TopicPartitions>& in,
                         std::int32_t member_epoch) {
  HeldPartitions out;
  for (const auto& [topic, numbers, epochs] : in)
    AddHeld(out, topic, numbers, epochs, member_epoch);
  return out;
}

ProgressValue ToKafka(const MemberProgress& progress) {
  return {.member_epoch = progress.epoch,
          .previous_member_epoch = progress.previous_epoch,
          .state = std::to_underlying(progress.state),
          .assigned_partitions = ToKafka(progress.assigned),
          .partitions_pending_revocation = ToKafka(progress.revoking)};
}

MemberProgress FromKafka(const ProgressValue& in) {
  return {.epoch = in.member_epoch,
          .previous_epoch = in.previous_member_epoch,
          .state = static_cast<MemberProgress::State>(in.state),
          .assigned = FromKafka(in.assigned_partitions, in.member_epoch),
          .revoking = FromKafka(in.partitions_pending_revocation, in.member_epoch)};
}

template <class Key, class Value>
GroupRecord Encode(const Key& key, const Value* value) {
  return MemberRecord(key, value, [](const Value& each) { return ToKafka(each); });
}

struct ConsumerReader {
  static auto Read(const auto& value) { return FromKafka(value); }
};

RecordApplier ConsumerApplierOf(std::int16_t record_type) {
  switch (record_type) {
    case HeadKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, HeadKey, HeadValue, &StoredConsumerGroup::head>;
    case PatternKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, PatternKey, PatternValue,
                               &StoredConsumerGroup::patterns>;
    case DetailsKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, DetailsKey, DetailsValue,
                               &StoredConsumerGroup::members>;
    case TargetHeadKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, TargetHeadKey, TargetHeadValue,
                               &StoredConsumerGroup::target_head>;
    case TargetKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, TargetKey, TargetValue,
                               &StoredConsumerGroup::targets>;
    case ProgressKey::kRecordType:
      return ApplyMemberRecord<ConsumerReader, ProgressKey, ProgressValue,
                               &StoredConsumerGroup::progress>;
    default:
      return nullptr;
  }
}

}  // namespace

std::string ToText(const Assignment& assignment) {
  std::vector<std::string> topics;
  for (const auto& [topic, numbers] : assignment)
    topics.push_back(fmt::format("{}:{}", topic.ToString(), fmt::join(numbers, ",")));
  return fmt::format("[{}]", fmt::join(topics, " "));
}

GroupRecord RecordOf(std::string_view name, const StoredConsumerGroup& group,
                     const ConsumerKey& key) {
  switch (key.kind) {
    case Kind::kHead:
      return Encode(HeadKey{name}, group.head ? &*group.head : nullptr);
    case Kind::kSources:
      return Encode(PatternKey{name, key.name}, FindByText(group.patterns, key.name));
    case Kind::kDetails:
      return Encode(DetailsKey{name, key.name}, FindByText(group.members, key.name));
    case Kind::kTargetHead:
      return Encode(TargetHeadKey{name}, group.target_head ? &*group.target_head : nullptr);
    case Kind::kTarget:
      return Encode(TargetKey{name, key.name}, FindByText(group.targets, key.name));
    case Kind::kProgress:
      return Encode(ProgressKey{name, key.name}, FindByText(group.progress, key.name));
  }
  std::unreachable();
}

std::vector<GroupRecord> Tombstones(std::string_view name, const StoredConsumerGroup& group,
                                    RecordMaker make) {
  std::vector<GroupRecord> out;
  const auto add = [&](const ConsumerKey& key) { out.push_back(make(name, {}, key)); };
  for (const auto& [id, progress] : group.progress) add({Kind::kProgress, id});
  for (const auto& [id, target] : group.targets) add({Kind::kTarget, id});
  if (group.target_head) add({Kind::kTargetHead});
  for (const auto& [id, member] : group.members) add({Kind::kDetails, id});
  for (const auto& [pattern, matched] : group.patterns) add({Kind::kSources, pattern});
  if (group.topology) add({Kind::kSources});
  if (group.head) add({Kind::kHead});
  return out;
}

RecordFormat ConsumerFormat() {
  return {"consumer", &RecordOf, &ConsumerApplierOf};
}

RecordApplier ConsumerMap::ApplierOf(Bytes key) const {
  return key.size() < 2 ? nullptr : format_.applier_of(LoadBe<std::int16_t>(key.data()));
}

bool ConsumerMap::Apply(Bytes key, std::optional<Bytes> value) {
  const RecordApplier apply = ApplierOf(key);
  return apply && apply(groups_, key, value);
}

const StoredConsumerGroup* ConsumerMap::Find(std::string_view group) const {
  return FindByText(groups_, group);
}

std::vector<GroupRecord> ConsumerMap::TombstonesOf(std::string_view group) const {
  const StoredConsumerGroup* stored = Find(group);
  return stored ? Tombstones(group, *stored, format_.make) : std::vector<GroupRecord>();
}

std::vector<std::string> ConsumerMap::Keys() const {
  std::vector<std::string> out;
  for (const auto& [name, group] : groups_) {
    for (auto& record : TombstonesOf(name)) out.push_back(std::move(record.key));
  }
  return out;
}

std::string ConsumerMap::Describe() const {
  std::string out;
  for (const auto& [name, group] : groups_) {
    out += fmt::format("{} group {}: {} epoch={} target={}\n", format_.group_type, name,
                       StateOf(group), group.epoch(), group.target_epoch());
    for (const auto& [id, member] : group.members) {
      const MemberProgress& progress = group.ProgressOf(id);
      out += fmt::format("  member {}: epoch={} topics=[{}] assigned={} revoking={} target={}\n",
                         id, progress.epoch, fmt::join(member->topics, " "),
                         ToText(WithoutEpochs(progress.assigned)),
                         ToText(WithoutEpochs(progress.revoking)), ToText(group.TargetOf(id)));
    }
    for (const auto& [pattern, matched] : group.patterns)
      out += fmt::format("  pattern {}: [{}]\n", pattern, fmt::join(matched.topics, " "));
  }
  return out;
}

}  // namespace kronika::broker
