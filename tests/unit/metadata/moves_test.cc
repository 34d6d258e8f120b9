// Moving partitions: what is decided, what is refused, and whose data stays until the group says
// that it is done (safety rules A4, A13).
#include "metadata/controller/moves.h"

#include <gtest/gtest.h>

#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::moves_test {
namespace {

using Brokers = std::vector<BrokerId>;

class MovesTest : public testing::Test {
 protected:
  explicit MovesTest(std::uint32_t version = kFormatVersion)
      : world_(World::Registered(5, version)) {
    world_.Create({.name = "t", .assignment = {{{1}, {2}, {3}}, {{2}, {3}, {1}}}});
  }

  const GroupMembers& Members(std::size_t partition = 0) {
    return world_.image->FindTopic("t")->partitions[partition]->members;
  }
  std::optional<Refusal> Move(std::optional<Brokers> replicas, bool factor_may_change = true) {
    const MoveRequest request{.topic = "t", .partition = 0, .replicas = std::move(replicas)};
    auto plan = MovePartitions(world_.View(), {&request, 1}, factor_may_change);
    if (!plan.records.empty()) world_.Must(plan.records);
    return plan.refusals.front();
  }
  void Confirm() {
    world_.Must(ConfirmMembership(*world_.image, {1}, Members().wish->metadata_index));
  }

  World world_;
};

TEST_F(MovesTest, AReplicaThatStaysIsTheSameAndANewOneIsNew) {
  const raft::ReplicaId stays = Members().ReplicaOf({2});
  ASSERT_FALSE(Move(Brokers{{2}, {1}, {4}}));
  const Index wished = world_.image->applied;
  EXPECT_EQ(Members().wish->voters.front(), stays);
  EXPECT_EQ(Members().ReplicaOf({4}).incarnation.value, wished.value);
  const auto places = PlacesOf(Members());
  EXPECT_EQ(places.replicas, (Brokers{{2}, {1}, {4}, {3}}));
  EXPECT_EQ(places.adding, (Brokers{{4}}));
  EXPECT_EQ(places.removing, (Brokers{{3}}));
  ASSERT_FALSE(Move(Brokers{{2}, {1}, {4}}));
  EXPECT_EQ(world_.image->applied, wished) << "asked again: nothing new is decided";
  Confirm();
  EXPECT_FALSE(PlacesOf(Members()).moving());
  EXPECT_FALSE(Members().ReplicaOf({3}).valid());
}

// The group may have carried out the first wish before it hears of the second: then broker 4 has
// what was acknowledged, and broker 3 does not.
TEST_F(MovesTest, WhatASupersededWishPlacedStaysUntilTheNewestIsConfirmed) {
  ASSERT_FALSE(Move(Brokers{{1}, {2}, {4}}));
  const raft::ReplicaId fourth = Members().ReplicaOf({4});
  ASSERT_FALSE(Move(Brokers{{1}, {2}, {5}}));
  EXPECT_EQ(Members().ReplicaOf({4}), fourth);
  EXPECT_TRUE(Members().ReplicaOf({3}).valid());
  EXPECT_EQ(PlacesOf(Members()).removing, (Brokers{{3}, {4}}));
  const auto loaded = LoadImage(Dump(*world_.image));
  ASSERT_TRUE(loaded);
  EXPECT_TRUE((*loaded)->SameContent(*world_.image));
  // Wished for again it is the replica that it was: it lost nothing.
  ASSERT_FALSE(Move(Brokers{{4}, {2}, {1}}));
  EXPECT_EQ(Members().wish->voters.front(), fourth);
  EXPECT_TRUE(Members().ReplicaOf({5}).valid());
  Confirm();
  EXPECT_FALSE(Members().ReplicaOf({5}).valid());
  EXPECT_FALSE(Members().ReplicaOf({3}).valid());
  EXPECT_TRUE(Members().superseded.empty());
}

// Nobody would ever carry it out.
TEST_F(MovesTest, APartitionThatWasGivenUpDoesNotMove) {
  world_.Must({BrokerReplaced{.broker = {1}, .directory = TestUuid(71)}});
  EXPECT_FALSE(Move(Brokers{{2}, {3}, {4}})) << "two of three are left";
  ASSERT_FALSE(Move(std::nullopt));
  world_.Must({BrokerReplaced{.broker = {2}, .directory = TestUuid(72)}});
  const auto refusal = Move(Brokers{{2}, {3}, {4}});
  ASSERT_TRUE(refusal);
  EXPECT_NE(refusal->text.find("`kronika topic delete`"), std::string::npos) << refusal->text;
}

TEST_F(MovesTest, ACancelledMoveGoesBackToWhereItWasConfirmed) {
  EXPECT_EQ(Move(std::nullopt)->code, RefusalCode::kNoReassignment);
  ASSERT_FALSE(Move(Brokers{{4}, {5}}));
  const auto before = Members().voters;
  ASSERT_FALSE(Move(std::nullopt));
  EXPECT_EQ(Members().wish->voters, before);
  EXPECT_EQ(PlacesOf(Members()).removing, (Brokers{{4}, {5}}));
  Confirm();
  EXPECT_EQ(Move(std::nullopt)->code, RefusalCode::kNoReassignment);
}

TEST_F(MovesTest, OnlyTheOrderChanges) {
  ASSERT_FALSE(Move(Brokers{{3}, {2}, {1}}));
  EXPECT_FALSE(PlacesOf(Members()).moving());
  EXPECT_EQ(PlacesOf(Members()).replicas, (Brokers{{3}, {2}, {1}}));
}

TEST_F(MovesTest, RefusesWhatCannotBe) {
  EXPECT_EQ(Move(Brokers{})->code, RefusalCode::kInvalidReplicaAssignment);
  EXPECT_EQ(Move(Brokers{{1}, {1}})->code, RefusalCode::kInvalidReplicaAssignment);
  EXPECT_EQ(Move(Brokers{{1}, {9}})->code, RefusalCode::kInvalidReplicaAssignment);
  EXPECT_EQ(Move(Brokers{{1}, {2}}, false)->code, RefusalCode::kInvalidReplicationFactor);
  const std::vector<MoveRequest> requests = {
      {.topic = "t", .partition = 2, .replicas = {}},
      {.topic = "t", .partition = -1, .replicas = {}},
      {.topic = "gone", .partition = 0, .replicas = {}},
      {.topic = "t", .partition = 1, .replicas = Brokers{{1}}},
      {.topic = "t", .partition = 1, .replicas = Brokers{{2}}}};
  const auto plan = MovePartitions(world_.View(), requests, true);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(plan.refusals[i]->code, RefusalCode::kUnknownTopic);
  EXPECT_FALSE(plan.refusals[3]);
  EXPECT_EQ(plan.refusals[4]->code, RefusalCode::kInvalidRequest);
  EXPECT_EQ(plan.records.size(), 1u);
}

// A disk that was lost takes the replica with it, wherever the partition was on its way to.
TEST_F(MovesTest, ALostReplicaIsRenewedOnlyWhereItIsWishedFor) {
  ASSERT_FALSE(Move(Brokers{{1}, {2}, {4}}));
  world_.Must(*ReplaceBroker(*world_.image, {3}, TestUuid(77)));
  for (int round = 0; round < 10; ++round) {
    const Records wishes = world_.Due(10);
    if (wishes.empty()) break;
    ASSERT_LT(round, 9) << "the same wish again and again";
    const Index index = world_.Must(wishes);
    for (const auto& record : wishes) {
      const GroupId group = std::get<MembershipWished>(record).group;
      EXPECT_NE(group, GroupId{1}) << "it leaves the group anyway";
      world_.Must(ConfirmMembership(*world_.image, group, index.value));
    }
  }
  ASSERT_FALSE(Move(std::nullopt));
  EXPECT_EQ(Members().wish->voters.back().incarnation.value, world_.image->applied.value);
}

TEST_F(MovesTest, ADamagedReplicaThatLeavesNeedsNoSuccessor) {
  ASSERT_FALSE(Move(Brokers{{1}, {2}, {4}}));
  EXPECT_TRUE(ReplaceReplica(*world_.image, {1}, Members().ReplicaOf({3}))->empty());
  EXPECT_FALSE(ReplaceReplica(*world_.image, {1}, Members().ReplicaOf({2}))->empty());
}

class MovesOfVersion1Test : public MovesTest {
 protected:
  MovesOfVersion1Test() : MovesTest(1) {}
};

// An image that version 1 also makes has no place for what a superseded wish placed.
TEST_F(MovesOfVersion1Test, ReplayKeepsNoSupersededWish) {
  for (std::int32_t other : {4, 5}) {
    world_.Must(
        {MembershipWished{.group = {1}, .voters = {{{other}, kPlacedHere}}, .learners = {}}});
    EXPECT_TRUE(Members().superseded.empty());
  }
}

}  // namespace
}  // namespace kronika::metadata::moves_test
