// See group_rig.h.
#include "tests/unit/broker/coordinator/group/group_rig.h"

#include <gtest/gtest.h>

#include "metadata/image/delta.h"
#include "proto/kafka/consumer_protocol_assignment.h"
#include "proto/kafka/consumer_protocol_subscription.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {
namespace {

Numbers NumbersIn(const auto& topics) {
  Numbers out;
  for (const auto& topic : topics) out.insert(topic.partitions.begin(), topic.partitions.end());
  return out;
}

}  // namespace

std::string SubscriptionBytes(const Numbers& owned, std::string_view user_data) {
  kafka::ConsumerProtocolSubscription out{.topics = {"t"}, .user_data = Slice::CopyOf(user_data)};
  out.owned_partitions.push_back({"t", {owned.begin(), owned.end()}});
  return std::string(kafka::EncodeVersioned(out, 1).text());
}

std::string AssignmentBytes(const Numbers& numbers, std::string_view user_data) {
  kafka::ConsumerProtocolAssignment out{.user_data = Slice::CopyOf(user_data)};
  out.assigned_partitions.push_back({"t", {numbers.begin(), numbers.end()}});
  return std::string(kafka::EncodeVersioned(out, 1).text());
}

Numbers OwnedIn(std::string_view subscription) {
  return NumbersIn(
      kafka::DecodeVersioned<kafka::ConsumerProtocolSubscription>(Slice::CopyOf(subscription))
          .value()
          .owned_partitions);
}

Numbers AssignedIn(std::string_view assignment) {
  return NumbersIn(
      kafka::DecodeVersioned<kafka::ConsumerProtocolAssignment>(Slice::CopyOf(assignment))
          .value()
          .assigned_partitions);
}

ConsumerHeartbeatCall Joining(const std::string& member, std::optional<std::string> instance) {
  return {.group = "g",
          .member = member,
          .instance = std::move(instance),
          .rebalance_timeout_ms = GroupRig::kRebalanceMs,
          .topics = SubscribedNames{"t"},
          .owned = Assignment{}};
}

JoinCall ClassicJoining(const std::string& member, const Numbers& owned) {
  return {.group = "g",
          .new_member = member,
          .session_timeout_ms = GroupRig::kSessionMs,
          .rebalance_timeout_ms = GroupRig::kRebalanceMs,
          .protocol_type = "consumer",
          .protocols = {{"cooperative-sticky", SubscriptionBytes(owned)}}};
}

GroupRig::GroupRig() {
  options.initial_rebalance_delay_ms = 0;
  options.consumer_session_timeout_ms = kSessionMs;
  FailOver();
  SetTopic("t", 4);
}

void GroupRig::SetTopic(const std::string& name, std::size_t partitions) {
  const auto old = image.FindTopic(name);
  metadata::Topic topic{.name = name, .id = old ? old->id : Uuid{{++last_topic_}}};
  topic.partitions.assign(partitions, std::make_shared<metadata::Partition>());
  if (partitions == 0) {
    image.topic_names.Erase(name);
    image.topics.Erase(topic.id);
  } else {
    image.topic_names.Set(name, topic.id);
    image.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
  }
  PublishImage();
}

void GroupRig::PublishImage() {
  const auto changes = TopicChangesOf(metadata::Diff(published_, image),
                                      WithOtherTopicAcls(published_.acls, image.acls));
  published_ = image;
  coordinator->OnImage(std::make_shared<metadata::Image>(image), changes, now);
  Pass(0);
}

Assignment GroupRig::Of(const Numbers& numbers, std::string_view topic) const {
  if (numbers.empty()) return {};
  return {{image.FindTopic(topic)->id, numbers}};
}

CommitCall GroupRig::Committing(const std::string& member, std::int32_t epoch,
                                const Numbers& numbers) const {
  CommitCall out{.from = {"g", epoch, member}, .knows_member_epochs = true};
  for (const std::int32_t number : numbers)
    out.offsets.push_back({"t", number, {.offset = 7, .topic = image.FindTopic("t")->id}});
  return out;
}

ConsumerHeartbeatAnswer GroupRig::Ask(const ConsumerHeartbeatCall& call) {
  return Ask<ConsumerHeartbeatAnswer>(call);
}

KafkaError GroupRig::Commit(const std::string& member, std::int32_t epoch, const Numbers& numbers) {
  return Ask<KafkaError>(Committing(member, epoch, numbers));
}

ConsumerHeartbeatAnswer GroupRig::Beat(Member& member) {
  auto answer = Ask(member.next);
  EXPECT_EQ(answer.error, KafkaError::kNone) << answer.text;
  member.next = {.group = "g",
                 .member = member.next.member,
                 .epoch = answer.epoch,
                 .instance = member.next.instance,
                 .owned = answer.assignment,
                 .caller = member.next.caller};
  if (answer.assignment) member.assigned = *answer.assignment;
  return answer;
}

void GroupRig::Settle(std::initializer_list<Member*> members) {
  for (int round = 0; round < 6; ++round) {
    for (Member* member : members) Beat(*member);
  }
  EXPECT_EQ(state(), "Stable") << map.Describe();
}

void GroupRig::Collect() {
  GroupOutput output = coordinator->Take();
  for (auto& proposal : output.proposals) proposals.push_back(std::move(proposal));
  for (auto& job : output.jobs) jobs.push_back(std::move(job));
  orders.insert(orders.end(), output.orders.begin(), output.orders.end());
  for (const auto& answer : output.answers)
    EXPECT_TRUE(answers.emplace(answer.ticket, answer).second) << "answered twice";
  EXPECT_LE(proposals.size(), proposals_max);
}

void GroupRig::Apply() {
  const GroupProposal proposal = std::move(proposals.at(0));
  proposals.pop_front();
  for (const auto& [key, value] : proposal.records) {
    map.Apply(AsBytes(key), value ? std::optional(AsBytes(*value)) : std::nullopt, next_place);
    ++next_place.offset;
  }
  for (const auto& [key, value] : map.TakeChanges()) {
    store.erase(key);
    if (value) store[key] = *value;
  }
  ++batches;
  EXPECT_EQ(map.skipped(), 0u);
  EXPECT_FALSE(map.FindGroup("g") && stored()) << "records of both protocols";
  coordinator->OnApplied(proposal.id, now);
  Collect();
}

void GroupRig::Refuse(KafkaError error) {
  coordinator->OnRefused(proposals.at(0).id, error, now);
  proposals.pop_front();
  Collect();
}

void GroupRig::RunJob() {
  jobs.at(0).work();
  coordinator->OnJobDone(jobs.front().id, now);
  jobs.pop_front();
  Collect();
}

void GroupRig::Confirm(std::set<PartitionId> refused) {
  const auto order = orders.at(orders.size() - 1).lock();
  ASSERT_TRUE(order);
  orders.pop_back();
  order->refused = std::move(refused);
  coordinator->OnJobDone(order->job, now);
  Collect();
}

void GroupRig::Finish() {
  while (!proposals.empty() || !jobs.empty()) proposals.empty() ? RunJob() : Apply();
}

void GroupRig::Pass(std::int64_t ms) {
  now.steady_ms += ms;
  now.wall_ms += ms;
  if (coordinator->NextDeadline() <= now.steady_ms) coordinator->Tick(now);
  Collect();
}

void GroupRig::FailOver() {
  const std::string before = map.Describe();
  map = {};
  for (const auto& [key, value] : store) EXPECT_TRUE(map.Load(key, value));
  EXPECT_EQ(map.Describe(), before);
  EXPECT_EQ(map.Keys().size(), store.size());
  proposals.clear();
  jobs.clear();
  orders.clear();
  ++next_place.leader_epoch;
  published_ = image;
  coordinator =
      std::make_unique<Coordinator>(map, options, now, std::make_shared<metadata::Image>(image));
  Pass(0);
}

}  // namespace kronika::broker
