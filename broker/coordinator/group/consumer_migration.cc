// Changes of protocol; see consumer_migration.h.
#include "broker/coordinator/group/consumer_migration.h"

#include <algorithm>
#include <utility>

#include "broker/coordinator/group/consumer_jobs.h"
#include "proto/kafka/consumer_protocol_assignment.h"
#include "proto/kafka/consumer_protocol_subscription.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kMalformed = "the embedded consumer protocol is malformed";
// These need nothing from an assignment but its partitions. Some clients add user data all the
// same.
constexpr std::string_view kStandardAssignors[] = {"range", "roundrobin", "sticky",
                                                   "cooperative-sticky"};

Assignment ByTopicId(const auto& by_name, const metadata::Image& image) {
  Assignment out;
  for (const auto& [name, numbers] : by_name) {
    const auto topic = image.FindTopic(name);
    if (!topic) continue;
    for (const std::int32_t number : numbers) out[topic->id].insert(number);
  }
  return out;
}

HeldPartitions WithEpoch(const Assignment& assignment, std::int32_t epoch) {
  HeldPartitions out;
  for (const auto& [topic, numbers] : assignment) {
    for (const std::int32_t number : numbers) out[{topic, number}] = epoch;
  }
  return out;
}

std::expected<Assignment, std::string_view> ReadAssignment(std::string_view bytes,
                                                           std::string_view protocol,
                                                           const metadata::Image& image) {
  const auto in =
      kafka::DecodeVersionedOrLater<kafka::ConsumerProtocolAssignment>(Slice::CopyOf(bytes));
  if (!in) return std::unexpected(kMalformed);
  if (in->user_data && !in->user_data->empty() &&
      std::ranges::count(kStandardAssignors, protocol) == 0) {
    return std::unexpected(
        "an unsupported custom assignor is in use. Switch to a default assignor first, or stop all "
        "members");
  }
  return ByTopicId(in->assigned_partitions, image);
}

std::expected<void, std::string_view> AddMember(StoredConsumerGroup& to, const GroupMember& member,
                                                std::string_view protocol,
                                                const metadata::Image& image) {
  const StoredMember& stored = member.stored;
  if (member.protocols.empty()) return std::unexpected(kMalformed);
  // A member that has joined again need not offer the last generation's protocol.
  const std::string chosen = MetadataFor(member, protocol);
  auto subscription =
      ReadSubscription(chosen.empty() ? member.protocols.front().metadata : chosen, image);
  if (!subscription) return std::unexpected(kMalformed);
  // A cooperative member reads on through a rebalance. It may still hold what it owned when it
  // joined: all of it while no assignment is written, and afterwards until it joins again.
  Assignment assigned = subscription->owned;
  if (!stored.assignment.empty()) {
    KRONIKA_ASSIGN(assigned, ReadAssignment(stored.assignment, protocol, image));
  }
  MemberProgress progress{.epoch = to.epoch(),
                          .previous_epoch = to.epoch(),
                          .assigned = WithEpoch(assigned, to.epoch()),
                          .revoking = WithEpoch(subscription->owned, to.epoch())};
  std::erase_if(progress.revoking,
                [&](const auto& item) { return progress.assigned.contains(item.first); });
  if (!progress.revoking.empty()) progress.state = MemberProgress::State::kRevoking;
  to.progress[stored.id] = std::move(progress);
  to.targets[stored.id] = std::move(assigned);
  to.members[stored.id] = std::make_shared<const MemberDetails>(MemberDetails{
      .instance = stored.instance,
      .rack = std::move(subscription->rack),
      .client_id = stored.client_id,
      .client_host = stored.client_host,
      .topics = std::move(subscription->topics),
      .rebalance_timeout_ms = stored.rebalance_timeout_ms,
      .classic = MemberDetails::Classic{stored.session_timeout_ms, member.protocols}});
  return {};
}

// Whether the targets name as many partitions as the topics have. A classic leader may not have
// heard of new ones yet, or be half-way through moving some.
bool CoversTopics(const StoredConsumerGroup& group, const std::set<std::string_view>& names,
                  const metadata::Image& image) {
  std::size_t partitions = 0, assigned = 0;
  for (const auto name : names) {
    if (const auto topic = image.FindTopic(name)) partitions += topic->partitions.size();
  }
  for (const auto& [id, progress] : group.progress) assigned += progress.assigned.size();
  return assigned == partitions;
}

}  // namespace

std::optional<ClassicSubscription> ReadSubscription(std::string_view bytes,
                                                    const metadata::Image& image) {
  const auto in =
      kafka::DecodeVersionedOrLater<kafka::ConsumerProtocolSubscription>(Slice::CopyOf(bytes));
  if (!in) return std::nullopt;
  ClassicSubscription out{.topics = SubscribedNames(in->topics.begin(), in->topics.end()),
                          .owned = ByTopicId(in->owned_partitions, image)};
  if (in->rack_id && !in->rack_id->empty()) out.rack = *in->rack_id;
  return out;
}

std::string WriteAssignment(const HeldPartitions& held, const MemberDetails& member,
                            const metadata::Image& image) {
  kafka::ConsumerProtocolAssignment out;
  for (const auto& [id, numbers] : WithoutEpochs(held)) {
    if (const auto topic = image.FindTopic(id))
      out.assigned_partitions.push_back({topic->name, {numbers.begin(), numbers.end()}});
  }
  const auto spoken =
      kafka::LeadingNumber(Slice::CopyOf(member.classic->protocols.front().metadata));
  const auto version = std::clamp<std::int16_t>(spoken.value_or(0), 0,
                                                kafka::ConsumerProtocolAssignment::kVersionLast);
  return std::string(kafka::EncodeVersioned(out, version).text());
}

bool Offers(const MemberDetails& member, std::string_view protocol) {
  return member.classic &&
         std::ranges::count(member.classic->protocols, protocol, &GroupProtocol::name) > 0;
}

std::expected<ConsumerDraft, std::string_view> Upgrade(const ClassicGroup& group,
                                                       const GroupOptions& options,
                                                       const metadata::Image& image) {
  if (group.members().empty()) return ConsumerDraft();
  if (!options.consumer_upgrade)
    return std::unexpected("online upgrade is disabled by group.consumer.migration.policy");
  if (group.protocol_type() != kConsumerType)
    return std::unexpected("the group does not use the consumer embedded protocol");
  if (std::ssize(group.members()) > options.consumer_members_max)
    return std::unexpected("the group size exceeds group.consumer.max.size");
  const std::int32_t epoch = std::max(group.generation(), StoredConsumerGroup::kFirstEpoch);
  StoredConsumerGroup stored{.head = StoredConsumerGroup::Head{epoch},
                             .target_head = StoredConsumerGroup::TargetHead{epoch}};
  std::set<std::string_view> names;
  for (const auto& [id, member] : group.members()) {
    // A member that waits for its first generation holds nothing, and will join again.
    if (!member.written) continue;
    const auto added = AddMember(stored, member, group.protocol().value_or(""), image);
    if (!added) return std::unexpected(added.error());
    names.insert(stored.Find(id)->topics.begin(), stored.Find(id)->topics.end());
  }
  stored.head->topics_hash = TopicsHash(names, image);
  const bool complete = group.state() == GroupState::kStable && CoversTopics(stored, names, image);
  ConsumerDraft out(std::move(stored));
  out.TouchAll();
  if (!complete) out.RaiseEpoch();
  return out;
}

StoredGroup Downgrade(const StoredConsumerGroup& group, const metadata::Image& image) {
  ClassicMembers voters;
  for (const auto& [id, member] : group.members) voters[id].protocols = member->classic->protocols;
  StoredGroup out{.protocol_type = std::string(kConsumerType),
                  .generation = group.target_epoch(),
                  .protocol = SelectProtocol(voters),
                  .state_timestamp_ms = StoredGroup::kUnfinished};
  for (const auto& [id, member] : group.members) {
    out.members.push_back(
        {.id = id,
         .instance = member->instance,
         .client_id = member->client_id,
         .client_host = member->client_host,
         .rebalance_timeout_ms = member->rebalance_timeout_ms,
         .session_timeout_ms = member->classic->session_timeout_ms,
         .subscription = MetadataFor(voters[id], *out.protocol),
         .assignment = WriteAssignment(group.ProgressOf(id).assigned, *member, image)});
  }
  return out;
}

}  // namespace kronika::broker
