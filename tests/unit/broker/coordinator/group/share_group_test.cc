// Share groups at their coordinator. GroupRig::FailOver also checks that the pairs of the store
// give the same map as the log did, epochs included.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker {
namespace {

class Sharers : public testing::Test, public GroupRig {
 protected:
  using Errors = std::vector<KafkaError>;
  static constexpr std::int64_t kShareSessionMs = 45'000;

  ConsumerHeartbeatAnswer Say(const std::string& member, std::int32_t epoch,
                              std::optional<SubscribedNames> topics = {}) {
    return Ask<ConsumerHeartbeatAnswer>(ShareHeartbeatCall{
        .group = "g", .member = member, .epoch = epoch, .topics = std::move(topics)});
  }
  KafkaError Join(const std::string& member) {
    return Say(member, kJoinEpoch, SubscribedNames{"t"}).error;
  }
  const StoredShareGroup* shared() const { return map.shares().Find("g"); }
  // After one more heartbeat.
  Assignment Assigned(const std::string& member) {
    EXPECT_EQ(Say(member, shared()->membership.ProgressOf(member).epoch).error, KafkaError::kNone);
    return WithoutEpochs(shared()->membership.ProgressOf(member).assigned);
  }
  void JoinAndLeave() {
    EXPECT_EQ(Join("a"), KafkaError::kNone);
    EXPECT_EQ(Say("a", kLeaveEpoch).error, KafkaError::kNone);
  }
  PartitionId Id(std::int32_t number) const { return {image.FindTopic("t")->id, number}; }
  ShareOpening Opened(std::int32_t number) const { return map.shares().OpeningOf("g", Id(number)); }
  Ticket Begin(GroupCall call) {
    const Ticket ticket = Send(std::move(call));
    Finish();
    return ticket;
  }
  Ticket Reset(std::int32_t number, std::int64_t start) {
    return Begin(ResetSharesCall{"g", {{"t", number, start}}});
  }
  void Complete(std::set<PartitionId> refused = {}) {
    Confirm(std::move(refused));
    Finish();
  }
  Errors Each(Ticket ticket) const { return std::get<ManyAnswer>(answers.at(ticket).what).each; }
  std::vector<ShareTarget> Sent() const {
    const auto order = orders.empty() ? nullptr : orders.back().lock();
    return order ? order->targets : std::vector<ShareTarget>{};
  }
};

TEST_F(Sharers, MembersGetTheirTargetsWithoutWaitingForEachOther) {
  const auto first = Say("a", kJoinEpoch, SubscribedNames{"t"});
  EXPECT_GT(first.epoch, 0);
  EXPECT_EQ(first.interval_ms, 50);
  EXPECT_EQ(Assigned("a"), Of({0, 1, 2, 3}));
  EXPECT_EQ(Join("b"), KafkaError::kNone);
  EXPECT_EQ(Assigned("b"), Of({2, 3}));
  EXPECT_EQ(Assigned("a"), Of({0, 1}));
  const std::size_t written = batches;
  const auto steady = Say("a", shared()->membership.target_epoch());
  EXPECT_EQ(steady.interval_ms, 5'000);
  EXPECT_FALSE(steady.assignment);
  EXPECT_EQ(batches, written);
  EXPECT_EQ(coordinator->Facts("g").value().type(), "share");
  EXPECT_EQ(state(), "Stable");
}

TEST_F(Sharers, AHeartbeatMayBeRepeatedButOtherEpochsAreFenced) {
  const std::int32_t old = Say("a", kJoinEpoch, SubscribedNames{"t"}).epoch;
  const auto lost = Say("a", old);
  const auto again = Say("a", old);
  EXPECT_GT(lost.epoch, old);
  EXPECT_EQ(again.epoch, lost.epoch);
  EXPECT_EQ(again.assignment, Of({0, 1, 2, 3}));
  EXPECT_EQ(Say("a", lost.epoch + 1).error, KafkaError::kFencedMemberEpoch);
  EXPECT_EQ(Say("b", 1).error, KafkaError::kUnknownMemberId);
}

TEST_F(Sharers, BoundsAndMalformedHeartbeatsAreRefused) {
  options.share_defaults.share_members_max = 1;
  FailOver();
  EXPECT_EQ(Say("a", 1).error, KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Say("a", kJoinEpoch).error, KafkaError::kInvalidRequest);
  const ShareHeartbeatCall long_id{.group = std::string(ShareOffsets::kGroupIdBytesMax + 1, 'g'),
                                   .member = "a",
                                   .topics = SubscribedNames{"t"}};
  EXPECT_EQ(Ask<ConsumerHeartbeatAnswer>(long_id).error, KafkaError::kInvalidRequest);
  EXPECT_TRUE(store.empty());
  EXPECT_EQ(Join("a"), KafkaError::kNone);
  EXPECT_EQ(Join("b"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(Join("a"), KafkaError::kNone);
}

TEST_F(Sharers, SilentMembersGoButTheGroupStays) {
  Join("a");
  Join("b");
  Pass(kShareSessionMs - 1);
  FailOver();
  Pass(kShareSessionMs - 1);
  EXPECT_EQ(Assigned("a"), Of({0, 1}));
  Pass(1);
  Finish();
  EXPECT_EQ(Assigned("a"), Of({0, 1, 2, 3}));
  for (int round = 0; round < 3; ++round) {
    Pass(2 * options.offsets_retention_ms);
    Finish();
  }
  EXPECT_EQ(state(), "Empty");
  EXPECT_EQ(Opened(0).error, KafkaError::kNone);
}

TEST_F(Sharers, ARefusedStepChangesNothing) {
  const ShareHeartbeatCall join{.group = "g", .member = "b", .topics = SubscribedNames{"t"}};
  Send(join);
  Refuse();
  Finish();
  EXPECT_FALSE(coordinator->Facts("g"));
  Join("a");
  const std::string before = map.Describe();
  const Ticket ticket = Send(join);
  Refuse();
  Pass(options.retry_ms);
  Finish();
  EXPECT_EQ(std::get<KafkaError>(answers.at(ticket).what), KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(map.Describe(), before);
  EXPECT_EQ(Assigned("a"), Of({0, 1, 2, 3}));
}

TEST_F(Sharers, AllTypesOfGroupsHaveOneNamespace) {
  JoinAndLeave();
  EXPECT_EQ(Ask<JoinAnswer>(ClassicJoining("c")).error, KafkaError::kInconsistentGroupProtocol);
  EXPECT_EQ(Ask(Joining("c")).error, KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Commit("", -1, {0}), KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Ask<KafkaError>(DeleteOffsetsCall{"g", {{"t", 0}}}), KafkaError::kGroupIdNotFound);
  Begin(DeleteGroupCall{"g"});
  Complete();
  EXPECT_EQ(Commit("", -1, {0}), KafkaError::kNone);
  EXPECT_EQ(Join("a"), KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Ask<ConsumerHeartbeatAnswer>(Joining("c")).error, KafkaError::kNone);
  EXPECT_EQ(Join("a"), KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Ask<KafkaError>(ResetSharesCall{"g", {{"t", 0, 1}}}), KafkaError::kGroupIdNotFound);
  EXPECT_FALSE(shared());
}

// KAFKA-20742.
TEST_F(Sharers, AddedPartitionsAreReadFromTheirBeginning) {
  EXPECT_NE(Opened(0).error, KafkaError::kNone);
  JoinAndLeave();
  SetTopic("t", 5);
  FailOver();
  EXPECT_NE(Opened(4).error, KafkaError::kNone) << "a deletion would not reach it yet";
  Join("a");
  SetTopic("t", 6);
  Finish();
  EXPECT_EQ(Assigned("a"), Of({0, 1, 2, 3, 4, 5}));
  EXPECT_EQ(Opened(3).error, KafkaError::kNone);
  EXPECT_FALSE(Opened(3).from_beginning);
  EXPECT_TRUE(Opened(4).from_beginning);
  EXPECT_TRUE(Opened(5).from_beginning);
}

TEST_F(Sharers, ADeletedTopicIsForgottenAndItsSuccessorIsAnother) {
  Join("a");
  const PartitionId old = Id(0);
  SetTopic("t", 0);
  Finish();
  EXPECT_EQ(Assigned("a"), Assignment{});
  SetTopic("t", 6);
  Finish();
  EXPECT_EQ(Assigned("a"), Of({0, 1, 2, 3, 4, 5}));
  EXPECT_FALSE(Opened(5).from_beginning);
  EXPECT_FALSE(shared()->topics.contains(old.topic));
  Say("a", kLeaveEpoch);
  const Uuid id = Id(0).topic;
  SetTopic("t", 0);
  coordinator->offsets().ForgetTopics({id}, now);
  Pass(0);
  Finish();
  EXPECT_TRUE(shared()->topics.empty());
}

// KAFKA-20910.
TEST_F(Sharers, EachResetIsNewerThanAllOpeningsBeforeIt) {
  JoinAndLeave();
  for (int round = 0; round < 2; ++round) {
    const ShareEpoch before = Opened(1).epoch;
    const Ticket ticket = Reset(1, 7);
    const ShareTarget target = Sent().at(0);
    EXPECT_EQ(target.partition, Id(1));
    EXPECT_EQ(target.start, 7);
    EXPECT_GT(target.epoch, before);
    EXPECT_FALSE(answers.contains(ticket));
    Complete();
    EXPECT_EQ(Each(ticket), Errors{KafkaError::kNone});
  }
}

TEST_F(Sharers, NobodyJoinsOrOpensDuringAReset) {
  Join("a");
  EXPECT_EQ(Ask<KafkaError>(ResetSharesCall{"g", {{"t", 1, 7}}}), KafkaError::kNonEmptyGroup);
  EXPECT_EQ(Ask<KafkaError>(DeleteGroupCall{"g"}), KafkaError::kNonEmptyGroup);
  Say("a", kLeaveEpoch);
  Reset(1, 7);
  EXPECT_NE(Opened(1).error, KafkaError::kNone);
  ASSERT_EQ(Join("a"), KafkaError::kCoordinatorLoadInProgress);
  Complete();
  EXPECT_EQ(Opened(1).error, KafkaError::kNone);
  EXPECT_EQ(Join("a"), KafkaError::kNone);
}

TEST_F(Sharers, TheNextCoordinatorFinishesAResetWithItsEpoch) {
  Reset(1, 7);
  const ShareEpoch epoch = Sent().at(0).epoch;
  const auto first = orders.back();
  FailOver();
  EXPECT_TRUE(first.expired());
  ASSERT_EQ(Sent().size(), 1u);
  EXPECT_EQ(Sent()[0].epoch, epoch);
  Confirm();
  Refuse();
  EXPECT_EQ(Join("a"), KafkaError::kCoordinatorLoadInProgress);
  Pass(options.retry_ms);
  Finish();
  EXPECT_EQ(Join("a"), KafkaError::kNone);
}

TEST_F(Sharers, ChangesThatOverlapAreSentTogether) {
  const Ticket first = Reset(1, 7);
  const std::size_t written = batches;
  const Ticket repeated = Reset(1, 7);
  EXPECT_EQ(batches, written);
  const Ticket second = Begin(ResetSharesCall{"g", {{"t", 2, 9}, {"t", 4, 0}, {"t", 3, -1}}});
  EXPECT_TRUE(orders.front().expired());
  EXPECT_EQ(Sent().size(), 2u);
  Complete({Id(2)});
  EXPECT_EQ(Each(first), Errors{KafkaError::kNone});
  EXPECT_EQ(Each(repeated), Errors{KafkaError::kNone});
  EXPECT_EQ(Each(second),
            (Errors{KafkaError::kPolicyViolation, KafkaError::kUnknownTopicOrPartition,
                    KafkaError::kInvalidRequest}));
  EXPECT_EQ(Join("a"), KafkaError::kNone);
}

TEST_F(Sharers, DeletedOffsetsLeaveTheGroup) {
  JoinAndLeave();
  SetTopic("u", 1);
  const Ticket ticket = Begin(DeleteSharesCall{"g", {"t", "u"}});
  const ShareEpoch deletion = Sent().at(3).epoch;
  EXPECT_EQ(Ask<KafkaError>(ResetSharesCall{"g", {{"t", 1, 7}}}),
            KafkaError::kCoordinatorLoadInProgress);
  Complete();
  EXPECT_EQ(Each(ticket), (Errors{KafkaError::kNone, KafkaError::kUnknownTopicOrPartition}));
  EXPECT_NE(Opened(0).error, KafkaError::kNone);
  Join("a");
  EXPECT_GT(Opened(0).epoch, deletion);
}

TEST_F(Sharers, TheNameIsFreeOnlyWhenAllPartitionsHaveConfirmed) {
  JoinAndLeave();
  Reset(1, 7);
  const Ticket ticket = Begin(DeleteGroupCall{"g"});
  ASSERT_FALSE(answers.contains(ticket));
  FailOver();
  EXPECT_EQ(std::ranges::count(Sent(), ShareTarget::kDelete, &ShareTarget::start), 4);
  EXPECT_EQ(Commit("", -1, {0}), KafkaError::kGroupIdNotFound);
  EXPECT_EQ(Join("a"), KafkaError::kCoordinatorLoadInProgress);
  const Ticket again = Begin(DeleteGroupCall{"g"});
  Complete();
  EXPECT_EQ(std::get<KafkaError>(answers.at(again).what), KafkaError::kNone);
  EXPECT_TRUE(store.empty());
  EXPECT_TRUE(coordinator->List().empty());
}

// The partitions may remember a deletion whose record the recovery has lost.
TEST_F(Sharers, OpeningsAfterARecoveryAreNewerThanLostRecords) {
  JoinAndLeave();
  const ShareEpoch lost{next_place.leader_epoch, next_place.offset + 100};
  ++image.generation.value;
  FailOver();
  Join("a");
  EXPECT_GT(Opened(0).epoch, lost);
}

TEST(ShareAssignor, SpreadsMembersEvenlyAndMovesFew) {
  const Uuid topic{{1}};
  for (const std::int32_t partitions : {1, 3, 7, 10'000}) {
    AssignorInput input{.partition_counts = {{topic, partitions}}};
    for (const std::size_t members : {1u, 2u, 7u, 8u, 9u, 199u, 200u}) {
      const std::size_t before = input.members.size();
      while (input.members.size() < members)
        input.members.push_back(
            {.id = fmt::format("m{}", input.members.size()), .topics = {topic}});
      const auto targets = AssignShared(input);
      std::vector<int> readers(static_cast<std::size_t>(partitions));
      std::size_t moved = 0;
      for (std::size_t i = 0; i < members; ++i) {
        for (const std::int32_t number : targets[i].at(topic))
          ++readers.at(static_cast<std::size_t>(number));
        const Assignment& previous = input.members[i].previous;
        if (i < before && previous.at(topic).size() == 1 && targets[i] != previous) ++moved;
        input.members[i].previous = targets[i];
      }
      const auto [fewest, most] = std::ranges::minmax(readers);
      EXPECT_GE(fewest, 1);
      EXPECT_LE(most - fewest, 1) << partitions << " partitions, " << members << " members";
      if (std::cmp_greater_equal(before, partitions)) {
        EXPECT_EQ(moved, 0u) << partitions << " partitions, " << members << " members";
      }
    }
  }
}

TEST(ShareCapacity, EachFurtherMemberServesAllPartitionsAlike) {
  const Uuid topic{{1}};
  for (const std::int32_t partitions : {2, 3, 13}) {
    AssignorInput input{.partition_counts = {{topic, partitions}}};
    for (int members = 1; members <= 3 * partitions; ++members) {
      input.members.insert(input.members.begin(),
                           AssignorMember{.id = std::to_string(members), .topics = {topic}});
      const auto targets = AssignShared(input);
      std::vector<double> capacities(static_cast<std::size_t>(partitions));
      for (std::size_t i = 0; i < targets.size(); ++i) {
        const Numbers& own = targets[i].at(topic);
        for (const std::int32_t number : own)
          capacities[static_cast<std::size_t>(number)] += 1 / static_cast<double>(own.size());
        input.members[i].previous = targets[i];
      }
      if (members < partitions) continue;
      const auto [least, most] = std::ranges::minmax(capacities);
      EXPECT_LT(most - least, 0.13) << partitions << " partitions, " << members << " members";
      EXPECT_EQ(AssignShared(input), targets);
    }
  }
}

}  // namespace
}  // namespace kronika::broker
