// A consumer's side of the classic protocol: it releases all partitions before it joins again. Its
// subscriptions and assignments have Kafka's form, which a coordinator reads at a migration.
#include <array>

#include "base/bytes.h"
#include "proto/kafka/consumer_protocol_assignment.h"
#include "proto/kafka/consumer_protocol_subscription.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/sync_group.h"
#include "tests/sim/clients/consumer.h"
#include "tests/sim/clients/transaction_producer.h"

namespace kronika::sim {

using kafka::KafkaError;

namespace {

constexpr std::int32_t kJoinMs = 1000;  // a join is answered within the client's patience
constexpr Duration kLease = std::chrono::milliseconds(kJoinMs);
constexpr std::size_t kVersionBytes = 2;

template <class Message>
Slice WithVersion(const Message& message, std::int16_t version) {
  std::array<std::byte, kVersionBytes> prefix{};
  StoreBe(prefix.data(), version);
  return Flatten(message.Encode(version, prefix));
}

// None: the bytes are malformed.
std::optional<std::set<std::int32_t>> ParseAssignment(const Slice& bytes) {
  std::set<std::int32_t> out;
  if (bytes.size() < kVersionBytes) return out;
  const auto assignment = kafka::ConsumerProtocolAssignment::Decode(
      Slice::CopyOf(bytes.text().substr(kVersionBytes)), LoadBe<std::int16_t>(bytes.data()));
  if (!assignment) return std::nullopt;
  for (const auto& topic : assignment->assigned_partitions)
    out.insert(topic.partitions.begin(), topic.partitions.end());
  return out;
}

}  // namespace

void SimConsumer::ClassicFailed(KafkaError error) {
  LoseMembership();
  if (error == KafkaError::kUnknownMemberId || error == KafkaError::kFencedInstanceId)
    life_.member.clear();
  Rest();
}

void SimConsumer::Join() {
  kafka::JoinGroupRequest request;
  request.group_id = group_.name;
  request.session_timeout_ms = kConsumerSessionMs;
  request.rebalance_timeout_ms = kJoinMs;
  request.member_id = life_.member;
  request.group_instance_id = instance_;
  request.protocol_type = "consumer";
  const kafka::ConsumerProtocolSubscription subscription{.topics = {kMainTopic}};
  request.protocols.push_back({"roundrobin", WithVersion(subscription, 3)});
  caller_.Send<kafka::JoinGroupRequest>(
      {coordinator_, request, world_.Version(5, 9)}, [this](Outcome outcome, const auto& answer) {
        if (!outcome.ok() && outcome.error != KafkaError::kMemberIdRequired)
          return ClassicFailed(outcome.error);
        life_.member = answer.member_id;
        outcome.ok() ? Sync(answer) : Join();
      });
}

void SimConsumer::Sync(const kafka::JoinGroupResponse& joined) {
  life_.epoch = joined.generation_id;
  kafka::SyncGroupRequest request;
  request.group_id = group_.name;
  request.generation_id = life_.epoch;
  request.member_id = life_.member;
  request.group_instance_id = instance_;
  const auto kept = std::make_shared<kafka::JoinGroupResponse>(joined);  // the request views it
  const bool assigns = joined.leader == life_.member && !joined.skip_assignment;
  for (std::size_t i = 0; assigns && i < kept->members.size(); ++i) {
    kafka::ConsumerProtocolAssignment share{.assigned_partitions = {{.topic = kMainTopic}}};
    for (std::size_t p = i; p < kMainPartitions; p += kept->members.size())
      share.assigned_partitions[0].partitions.push_back(static_cast<std::int32_t>(p));
    request.assignments.push_back({kept->members[i].member_id, WithVersion(share, 3)});
  }
  caller_.Send<kafka::SyncGroupRequest>(
      {coordinator_, request, world_.Version(3, 5)},
      [this, kept, assigns, sent = world_.loop.Now()](Outcome outcome, const auto& answer) {
        if (!outcome.ok()) return ClassicFailed(outcome.error);
        const auto partitions = ParseAssignment(answer.assignment);
        if (!partitions) return Wrong("its assignment is malformed");
        if (assigns) world_.Count("assignments by a classic leader");
        life_.lease_end = sent + kLease;
        Own(*partitions);
        Rest();
      });
}

void SimConsumer::ClassicHeartbeat() {
  kafka::HeartbeatRequest request;
  request.group_id = group_.name;
  request.generation_id = life_.epoch;
  request.member_id = life_.member;
  request.group_instance_id = instance_;
  caller_.Send<kafka::HeartbeatRequest>(
      {coordinator_, request, 4}, [this, sent = world_.loop.Now()](Outcome outcome, const auto&) {
        if (outcome.ok()) life_.lease_end = sent + kLease;
        outcome.ok() || kafka::IsRetriable(outcome.error) ? Rest() : ClassicFailed(outcome.error);
      });
}

void SimConsumer::ClassicLeave(const std::function<void()>& then) {
  kafka::LeaveGroupRequest request;
  request.group_id = group_.name;
  request.members.push_back({.member_id = life_.member, .group_instance_id = instance_});
  caller_.Send<kafka::LeaveGroupRequest>({coordinator_, request, world_.Version(3, 5)},
                                         [then](Outcome, const auto&) { then(); });
}

}  // namespace kronika::sim
