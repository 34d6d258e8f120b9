// What follows from a consumer group's records; see consumer_stored.h.
#include "broker/coordinator/group/state/consumer_stored.h"

#include <algorithm>

#include "base/planted.h"

namespace kronika::broker {
namespace {

template <class Value>
const Value& FindOrEmpty(const ByText<Value>& values, std::string_view key) {
  static const Value kEmpty{};
  const auto found = values.find(key);
  return found == values.end() ? kEmpty : found->second;
}

KafkaError WrongEpoch(const MemberDetails& member) {
  return member.classic ? KafkaError::kIllegalGeneration : KafkaError::kStaleMemberEpoch;
}

bool HeldSince(const HeldPartitions& held, const HeldPartitions::key_type& key,
               std::int32_t epoch) {
  const auto found = held.find(key);
  return found != held.end() && found->second <= epoch;
}

// What a member has to hold in order to commit the offset: its partition, or the active task.
HeldPartitions::key_type OwnerKeyOf(const StoredConsumerGroup& group, const OffsetToCommit& item) {
  if (!group.topology) return {item.offset.topic, item.partition};
  return {FindOrEmpty(group.topology->readers(), item.topic), item.partition};
}

}  // namespace

Assignment WithoutEpochs(const HeldPartitions& held) {
  Assignment out;
  for (const auto& [partition, epoch] : held) out[partition.first].insert(partition.second);
  return out;
}

bool StoredConsumerGroup::HasRecords() const {
  return head || target_head || topology || !members.empty() || !targets.empty() ||
         !progress.empty() || !patterns.empty();
}

const MemberDetails* StoredConsumerGroup::Find(std::string_view member) const {
  return FindOrEmpty(members, member).get();
}

const Assignment& StoredConsumerGroup::TargetOf(std::string_view member) const {
  return FindOrEmpty(targets, member);
}

const MemberProgress& StoredConsumerGroup::ProgressOf(std::string_view member) const {
  return FindOrEmpty(progress, member);
}

const SubscribedNames& StoredConsumerGroup::MatchesOf(std::string_view pattern) const {
  return FindOrEmpty(patterns, pattern).topics;
}

std::string_view StateOf(const StoredConsumerGroup& group) {
  if (group.members.empty()) return "Empty";
  if (group.topology && !(group.head && group.head->ready)) return "NotReady";
  if (group.epoch() > group.target_epoch()) return "Assigning";
  const bool reached = std::ranges::all_of(
      group.progress, [&](const auto& item) { return item.second.Reached(group.target_epoch()); });
  return reached ? "Stable" : "Reconciling";
}

std::string AssignorOf(const StoredConsumerGroup& group, const std::vector<std::string>& offered) {
  return *std::ranges::max_element(offered, {}, [&](const std::string& name) {
    return std::ranges::count_if(group.members,
                                 [&](const auto& item) { return item.second->assignor == name; });
  });
}

std::optional<std::vector<std::string>> SubscribedTopics(const StoredConsumerGroup& group) {
  std::set<std::string_view> names;
  if (group.topology && !group.members.empty()) {
    for (const auto& [topic, tasks] : group.topology->readers()) names.insert(topic);
  }
  for (const auto& [id, member] : group.members) {
    if (!member->pattern.empty() && !group.patterns.contains(member->pattern)) return std::nullopt;
    names.insert(member->topics.begin(), member->topics.end());
  }
  for (const auto& [pattern, matched] : group.patterns)
    names.insert(matched.topics.begin(), matched.topics.end());
  return std::vector<std::string>(names.begin(), names.end());
}

KafkaError CheckConsumerCommit(const StoredConsumerGroup& group, const CommitCall& call) {
  const MemberRef& from = call.from;
  if (from.generation < 0 && group.members.empty()) return KafkaError::kNone;
  // A producer need not say for which member it commits.
  if (call.transaction && from.generation == -1 && from.member.empty() && !from.instance)
    return KafkaError::kNone;
  const MemberDetails* member = group.Find(from.member);
  if (!member) return KafkaError::kUnknownMemberId;
  if (!call.transaction && !member->classic && !call.knows_member_epochs)
    return KafkaError::kUnsupportedVersion;
  const MemberProgress& progress = group.ProgressOf(from.member);
  if (from.generation == progress.epoch) return KafkaError::kNone;
  if (from.generation > progress.epoch || KRONIKA_PLANTED("older-epoch-commit-refused"))
    return WrongEpoch(*member);
  const bool held = std::ranges::all_of(call.offsets, [&](const OffsetToCommit& item) {
    const auto key = OwnerKeyOf(group, item);
    return HeldSince(progress.assigned, key, from.generation) ||
           HeldSince(progress.revoking, key, from.generation);
  });
  return held ? KafkaError::kNone : WrongEpoch(*member);
}

KafkaError CheckConsumerFetch(const StoredConsumerGroup& group,
                              std::optional<std::string_view> member, std::int32_t epoch) {
  if (!member && epoch < 0) return KafkaError::kNone;
  const MemberDetails* details = member ? group.Find(*member) : nullptr;
  if (!details) return KafkaError::kUnknownMemberId;
  return epoch == group.ProgressOf(*member).epoch ? KafkaError::kNone : WrongEpoch(*details);
}

}  // namespace kronika::broker
