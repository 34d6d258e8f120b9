#include "broker/coordinator/group/group_coordinator.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text/utf8.h"
#include "broker/controller/topic_creator.h"
#include "proto/kafka/wire.h"

namespace kronika::broker {
namespace {

OffsetsPartition::Ask Submitting(GroupCall call) {
  return [call = std::move(call)](Coordinator& coordinator, Ticket ticket, GroupTime now) mutable {
    coordinator.Submit(ticket, std::move(call), now);
  };
}

// Smaller groups are not refused members, since consumers could not restart otherwise.
constexpr std::size_t kMembersAlwaysAdmitted = 1000;

using InstanceId = std::optional<std::string>;

// A static member that returns has a new member id, but takes the place of its old one.
bool GrowsLargeGroup(const StoredConsumerGroup* group, std::string_view member,
                     const InstanceId& instance) {
  if (group == nullptr || group->members.size() < kMembersAlwaysAdmitted) return false;
  const auto is_replaced = [&](const auto& each) { return each.second->instance == instance; };
  return group->Find(member) == nullptr &&
         (!instance || std::ranges::none_of(group->members, is_replaced));
}

bool GrowsLargeGroup(const StoredGroup* group, const InstanceId& instance) {
  if (group == nullptr || group->members.size() < kMembersAlwaysAdmitted) return false;
  const auto is_replaced = [&](const StoredMember& each) { return each.instance == instance; };
  return !instance || std::ranges::none_of(group->members, is_replaced);
}

// Whether the call would add a group to the map, a member to a large group, or only new offsets.
bool AddsRecords(const GroupMap& map, const GroupCall& any) {
  const auto joins = [&](const auto& call, const StoredConsumerGroup* group,
                         const InstanceId& instance) {
    return call.epoch == kJoinEpoch &&
           (!map.Knows(call.group) || GrowsLargeGroup(group, call.member, instance));
  };
  return std::visit(
      Overloaded{[&](const JoinCall& call) {
                   return call.member.empty() &&
                          (!map.Knows(call.group) ||
                           GrowsLargeGroup(map.FindReconciling(call.group), call.member,
                                           call.instance) ||
                           GrowsLargeGroup(map.FindGroup(call.group), call.instance));
                 },
                 [&](const ConsumerHeartbeatCall& call) {
                   return joins(call, map.FindReconciling(call.group), call.instance);
                 },
                 [&](const ShareHeartbeatCall& call) {
                   const StoredShareGroup* group = map.shares().Find(call.group);
                   return joins(call, group ? &group->membership : nullptr, std::nullopt);
                 },
                 [&](const CommitCall& call) {
                   // Clients commit all their partitions together.
                   return !call.offsets.empty() &&
                          std::ranges::none_of(call.offsets, [&](const OffsetToCommit& item) {
                            return map.FindOffset({call.from.group, item.topic, item.partition}) !=
                                   nullptr;
                          });
                 },
                 [&](const ResetSharesCall& call) { return !map.Knows(call.group); },
                 [](const auto&) { return false; }},
      any);
}

GroupAnswer RefuseForMemory(const GroupCall& call) {
  constexpr KafkaError kFull = KafkaError::kGroupMaxSizeReached;
  if (std::holds_alternative<CommitCall>(call)) return {0, KafkaError::kInvalidCommitOffsetSize};
  if (std::holds_alternative<JoinCall>(call)) return {0, JoinAnswer{.error = kFull}};
  if (std::holds_alternative<ResetSharesCall>(call)) return {0, kFull};
  return {0, ConsumerHeartbeatAnswer{
                 .error = kFull,
                 .text = "The groups on this broker have reached their memory limit. Delete unused "
                         "groups, or raise memory_budget_bytes."}};
}

}  // namespace

GroupOptions ToGroupOptions(const metadata::BrokerSettings& settings) {
  constexpr std::int64_t kMinuteMs = 60'000;
  GroupOptions out;
  out.initial_rebalance_delay_ms = settings.group_initial_rebalance_delay_ms;
  out.session_timeout_min_ms = settings.group_session_timeout_min_ms;
  out.session_timeout_max_ms = settings.group_session_timeout_max_ms;
  out.members_max = settings.group_members_max;
  out.offsets_retention_ms = settings.offsets_retention_minutes * kMinuteMs;
  out.offsets_check_interval_ms = settings.offsets_check_interval_ms;
  out.consumer_session_timeout_ms = settings.consumer_session_timeout_ms;
  out.consumer_heartbeat_interval_ms = settings.consumer_heartbeat_interval_ms;
  out.consumer_members_max = settings.consumer_members_max;
  out.consumer_assignors = settings.consumer_assignors;
  out.consumer_upgrade = settings.consumer_upgrade;
  out.consumer_downgrade = settings.consumer_downgrade;
  out.streams = settings.streams;
  out.share_defaults = settings;
  return out;
}

GroupCoordinator::GroupCoordinator(Environment environment)
    : CoordinatorPartitions(kOffsetsTopic,
                            {environment.loop, environment.image, environment.partition,
                             environment.stood_still, environment.clock}),
      environment_(std::move(environment)) {}

std::unique_ptr<PartitionState> GroupCoordinator::MakeState(const metadata::PartitionRef& place) {
  return CoordinatorPartitions::MakeState(
      place, OffsetsContext{environment_.log, ToGroupOptions(environment_.settings),
                            environment_.image, send_order_, memory_bytes_});
}

void GroupCoordinator::OnImage(const metadata::Delta& delta) {
  const auto before = std::exchange(last_image_, environment_.image());
  const TopicChangesPtr changes = TopicChangesOf(
      delta, before ? WithOtherTopicAcls(before->acls, last_image_->acls) : std::nullopt);
  for (OffsetsPartition* partition : Led()) partition->OnImage(changes);
}

void GroupCoordinator::Call(std::string_view group, GroupCall call, GroupDone done) {
  Submit(group, std::move(call), Duration::zero(), std::move(done));
}

void GroupCoordinator::CallInTime(std::string_view group, GroupCall call, GroupDone done) {
  const std::chrono::milliseconds limit(environment_.settings.offsets_commit_timeout_ms);
  Submit(group, std::move(call), limit, std::move(done));
}

void GroupCoordinator::Submit(std::string_view group, GroupCall call, Duration limit,
                              GroupDone done) {
  const std::size_t bytes = MemoryBytes(), bytes_max = environment_.memory_bytes_max;
  const OffsetsPartition* full = bytes >= bytes_max ? Find(group) : nullptr;
  const bool refuses = full != nullptr && full->Availability() == KafkaError::kNone &&
                       (bytes / 2 >= bytes_max || !full->map().Knows(group)) &&
                       AddsRecords(full->map(), call);
  if (!refuses)
    return CoordinatorPartitions::Call(group, Submitting(std::move(call)), limit, std::move(done));
  if (memory_full_.Next(environment_.loop.Now())) {
    environment_.log.Warn(
        "refusing new members and offsets of group {:?}: groups use {} MiB of memory, and their "
        "limit is {} MiB; delete unused groups, or raise memory_budget_bytes",
        group, bytes >> 20, bytes_max >> 20);
  }
  done(RefuseForMemory(call));
}

void GroupCoordinator::CommitInTransaction(CommitCall call, TransactionConfirmer& confirmer,
                                           ConfirmRequest confirm, GroupDone done) {
  OffsetsPartition* partition = Find(call.from.group);
  if (!partition) return done({0, KafkaError::kNotCoordinator});
  const PartitionId place = *PlaceOf(call.from.group);
  confirm.producer = *call.transaction;
  confirm.topic = place.topic;
  confirm.partition = place.number;
  auto ask = [&confirmer, confirm](ProducerAndEpoch, ConfirmationDone answered) {
    confirmer.Confirm(confirm, std::move(answered));
  };
  auto confirmed = [this, owner = scope_.watch(), call = std::move(call),
                    done = std::move(done)](KafkaError refusal) mutable {
    if (owner.ended()) refusal = KafkaError::kNotCoordinator;
    if (refusal != KafkaError::kNone) return done({0, refusal});
    const std::string group = call.from.group;
    CallInTime(group, std::move(call), std::move(done));
  };
  partition->ConfirmTransaction(confirm.producer, ask, std::move(confirmed));
}

CoordinatorCounters GroupCoordinator::counters() const {
  CoordinatorCounters out;
  for (const auto& [place, partition] : all()) out += partition->counters();
  return out;
}

std::string GroupCoordinator::NewMemberId(std::string_view prefix) {
  constexpr std::size_t kSuffixBytes = 37;
  // A text that is too long would be cut where it is written, and the members were one.
  prefix = prefix.substr(0, kafka::kTextBytesMax - kSuffixBytes);
  while (!IsUtf8(prefix)) prefix.remove_suffix(1);  // three times at most
  const std::uint64_t high = environment_.rng.Next(), low = environment_.rng.Next();
  return fmt::format("{}-{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", prefix, high >> 32,
                     (high >> 16) & 0xffff, high & 0xffff, low >> 48, low & 0xffffffffffff);
}

}  // namespace kronika::broker
