// Who votes on the metadata as a cluster grows, shrinks and loses brokers (safety rules A4, A13).
#include "metadata/controller/voters.h"

#include <gtest/gtest.h>

#include "tests/unit/metadata/world.h"

namespace kronika::metadata::voters_test {
namespace {

using Ids = std::vector<std::int32_t>;

Ids BrokersOf(const std::vector<raft::ReplicaId>& replicas) {
  Ids out;
  for (const auto& replica : replicas) out.push_back(replica.broker.value);
  return out;
}

class VotersTest : public testing::Test {
 protected:
  void Found(std::int32_t founders) { world_ = World::Registered(founders); }
  void Register(std::int32_t id, std::string rack = "") {
    world_.Must(*RegisterBroker(*world_.image, Registration(id, 1, std::move(rack))));
  }
  void Set(std::int32_t id, BrokerState state) {
    world_.Must({BrokerStateSet{.broker = {id}, .state = state}});
  }
  void Confirm() {
    const auto& wish = world_.image->metadata_group.wish;
    ASSERT_TRUE(wish);
    world_.Must(ConfirmMembership(*world_.image, kMetadataGroup, wish->metadata_index));
  }
  // Carries out what is wished until nothing more is; how many wishes that took.
  int Settle() {
    int wishes = 0;
    for (; wishes < 20; ++wishes) {
      if (world_.image->metadata_group.wish) Confirm();
      const auto next = NextMetadataMembers(world_.View());
      if (!next) return wishes;
      world_.Must({*next});
    }
    ADD_FAILURE() << "no end of wishes";
    return wishes;
  }
  Ids Voters() const { return BrokersOf(world_.image->metadata_group.voters); }
  Ids Learners() const { return BrokersOf(world_.image->metadata_group.learners); }

  World world_ = World::Registered(3);
};

TEST_F(VotersTest, AFourthLearnsAndWithTheFifthBothVote) {
  EXPECT_EQ(Settle(), 0);
  Register(4);
  EXPECT_EQ(Settle(), 0);
  EXPECT_EQ(Voters(), (Ids{1, 2, 3}));
  EXPECT_EQ(Learners(), (Ids{4}));
  Register(5);
  EXPECT_EQ(Settle(), 1) << "in one joint step";
  EXPECT_EQ(Voters(), (Ids{1, 2, 3, 4, 5}));
  Register(6);
  Register(7);
  EXPECT_EQ(Settle(), 0);
  EXPECT_EQ(Learners(), (Ids{6, 7})) << "five are enough";
}

TEST_F(VotersTest, ASingleBrokerVotesAloneUntilThereAreThree) {
  Found(1);
  Register(2);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1})) << "of two that vote each one is needed";
  Register(3);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3}));
}

TEST_F(VotersTest, AnEvenNumberGetsOneMore) {
  Found(4);
  EXPECT_EQ(Settle(), 0);
  Register(5);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3, 4, 5}));
}

TEST_F(VotersTest, OnlyWhoIsAliveGetsAVote) {
  Register(4);
  Register(5);
  world_.silent = {{5}};
  EXPECT_EQ(Settle(), 0);
  world_.silent = {};
  EXPECT_EQ(Settle(), 1) << "time has passed";
  EXPECT_EQ(Voters().size(), 5u);
}

// A wish waits until its new voters are level; one that never will be must not hold up what comes.
TEST_F(VotersTest, AWishForABrokerThatFellSilentIsGivenUp) {
  Register(4);
  Register(5);
  Confirm();
  world_.Must({*NextMetadataMembers(world_.View())});
  EXPECT_FALSE(NextMetadataMembers(world_.View())) << "it is under way";
  const auto placed = world_.image->metadata_group.ReplicaOf({4});
  world_.silent = {{5}};
  const auto instead = NextMetadataMembers(world_.View());
  ASSERT_TRUE(instead);
  world_.Must({*instead});
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3}));
  EXPECT_EQ(Learners(), (Ids{4, 5}));
  EXPECT_EQ(world_.image->metadata_group.ReplicaOf({4}), placed) << "it has lost nothing";
}

TEST_F(VotersTest, RacksWithoutAVoterComeFirst) {
  for (int id = 1; id <= 3; ++id) {
    auto moved = Registration(id, 2, id == 3 ? "b" : "a");
    world_.Must(*RegisterBroker(*world_.image, moved));
  }
  Register(4, "a");
  Settle();
  Register(5, "b");
  Register(6, "c");
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3, 5, 6}));
}

TEST_F(VotersTest, WhoLeavesGivesItsVoteToALearner) {
  world_.Create({.name = "t"});
  Register(4);
  Settle();
  Set(2, BrokerState::kLeaving);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 3, 4}));
  EXPECT_EQ(Learners(), (Ids{2})) << "it has a partition, and needs to know of it";
  world_.Must({TopicDeleted{.topic = world_.image->FindTopic("t")->id, .epoch_floor = {}}});
  Settle();
  EXPECT_FALSE(world_.image->HasReplicaOn({2}));
  Set(2, BrokerState::kGone);
  EXPECT_EQ(Settle(), 0);
}

TEST_F(VotersTest, WhoLeavesWithoutASuccessorVotesUntilItsLastPartitionIsOff) {
  world_.Create({.name = "t"});
  Set(2, BrokerState::kLeaving);
  EXPECT_EQ(Settle(), 0);
  world_.Must({TopicDeleted{.topic = world_.image->FindTopic("t")->id, .epoch_floor = {}}});
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 3}));
  EXPECT_TRUE(Learners().empty());
  auto again = Registration(2, 2);
  world_.Must(*RegisterBroker(*world_.image, again));
  EXPECT_FALSE(world_.image->HasReplicaOn({2})) << "a restart brings it back into the group";
}

TEST_F(VotersTest, TheLastVoterStays) {
  Found(1);
  Register(2);
  world_.silent = {{2}};
  Set(1, BrokerState::kLeaving);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1}));
  world_.silent = {};
  Settle();
  EXPECT_EQ(Voters(), (Ids{2}));
}

// With two that vote and one of them away nothing could be decided any more.
TEST_F(VotersTest, NobodyLeavesWhileThoseWhoStayAreNoLivingMajority) {
  Set(3, BrokerState::kLeaving);
  world_.silent = {{2}};
  EXPECT_EQ(Settle(), 0);
  world_.silent = {};
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2}));
}

TEST_F(VotersTest, WhoIsDrainedKeepsItsVoteAndGetsNone) {
  Register(4);
  Register(5);
  Set(1, BrokerState::kDrained);
  Set(4, BrokerState::kDrained);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3}));
  Set(4, BrokerState::kServing);
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3, 4, 5}));
}

// Of two that would be left both are needed: one more disk, and nobody could decide any more.
TEST_F(VotersTest, WhoIsDrainedAndLostItsDiskVotesAgainWhereThatMakesTheNumberOdd) {
  Set(2, BrokerState::kDrained);
  world_.Must(*ReplaceBroker(*world_.image, {2}, TestUuid(77)));
  world_.Must({*NextMetadataMembers(world_.View())});
  BrokerRegistered again = Registration(2, 1);
  again.directory = TestUuid(77);
  world_.Must(*RegisterBroker(*world_.image, again));
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 3}));
}

TEST_F(VotersTest, ALearnerTakesThePlaceOfALostDirectory) {
  Register(4);
  Settle();
  const Index replaced = world_.Must(*ReplaceBroker(*world_.image, {3}, TestUuid(77)));
  Settle();
  EXPECT_EQ(Voters(), (Ids{1, 2, 4}));
  EXPECT_EQ(Learners(), (Ids{3}));
  EXPECT_GT(world_.image->metadata_group.ReplicaOf({3}).incarnation.value, replaced.value);
}

}  // namespace
}  // namespace kronika::metadata::voters_test
