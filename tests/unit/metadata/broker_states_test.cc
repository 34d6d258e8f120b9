// What an operator wants of a broker: what is decided, what is refused with which way out, and
// where new replicas go meanwhile.
#include "metadata/controller/broker_states.h"

#include <gtest/gtest.h>

#include "metadata/controller/moves.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

using Brokers = std::vector<BrokerId>;

class BrokerStatesTest : public testing::Test {
 protected:
  Result<Records> Decide(std::int32_t broker, StateChange change) {
    return ChangeBrokerState(world_.View(), {broker}, change);
  }
  void Do(std::int32_t broker, StateChange change) {
    const auto records = Decide(broker, change);
    ASSERT_TRUE(records) << records.error().text;
    world_.Must(*records);
  }
  BrokerState StateOf(std::int32_t broker) { return world_.image->FindBroker({broker})->state; }
  void ExpectRefusal(std::int32_t broker, StateChange change, std::string_view part) {
    const auto refused = Decide(broker, change);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().text.find(part), std::string::npos) << refused.error().text;
  }
  Brokers PlacesOfNew(std::int32_t factor) {
    const auto created = world_.Create(
        {.name = "t" + std::to_string(++topics_), .partitions = 1, .replication_factor = factor});
    EXPECT_FALSE(created.refusal) << created.refusal->text;
    return BrokersOf(world_.image->FindTopic(created.id)->partitions[0]->members.voters);
  }

  World world_ = World::Registered(4);
  int topics_ = 0;
};

TEST_F(BrokerStatesTest, ThereAndBackAndTwice) {
  Do(2, StateChange::kDrain);
  EXPECT_EQ(StateOf(2), BrokerState::kDrained);
  EXPECT_TRUE(Decide(2, StateChange::kDrain)->empty()) << "repeated";
  EXPECT_FALSE(ShouldLead(*world_.image, {2}));
  const auto loaded = LoadImage(Dump(*world_.image));
  ASSERT_TRUE(loaded);
  EXPECT_FALSE(ShouldLead(**loaded, {2})) << "it survives a restart";
  Do(2, StateChange::kUndrain);
  EXPECT_EQ(StateOf(2), BrokerState::kServing);
  EXPECT_TRUE(Decide(2, StateChange::kUndrain)->empty());
  Do(4, StateChange::kDrain);
  Do(4, StateChange::kDecommission);
  EXPECT_EQ(StateOf(4), BrokerState::kLeaving);
  ExpectRefusal(4, StateChange::kDrain, "`kronika broker undrain 4`");
  Do(4, StateChange::kUndrain);
  EXPECT_EQ(StateOf(4), BrokerState::kServing);
  ExpectRefusal(9, StateChange::kDrain, "there is no broker 9");
}

TEST_F(BrokerStatesTest, WhoIsGoneStaysGone) {
  MembershipWished without{.group = kMetadataGroup, .voters = {}, .learners = {}};
  for (const auto& voter : world_.image->metadata_group.voters) {
    if (voter.broker != BrokerId{4}) without.voters.push_back(voter);
  }
  Do(4, StateChange::kDecommission);
  const Index wish = world_.Must({without});
  ExpectRefusal(4, StateChange::kUndrain, "broker 4 has no replicas left");
  world_.Must(ConfirmMembership(*world_.image, kMetadataGroup, wish.value));
  ExpectRefusal(4, StateChange::kUndrain, "broker 4 has no replicas left");
  world_.Must({BrokerStateSet{.broker = {4}, .state = BrokerState::kGone}});
  EXPECT_TRUE(Decide(4, StateChange::kDecommission)->empty());
  for (const auto change : {StateChange::kDrain, StateChange::kUndrain})
    ExpectRefusal(4, change, "was decommissioned: switch it off. Its id is not used again");
}

TEST_F(BrokerStatesTest, ReplicasThatWouldHaveNoPlaceAreNamed) {
  world_.Create({.name = "wide", .partitions = 12, .replication_factor = 4});
  world_.Create({.name = "fits", .partitions = 3, .replication_factor = 3});
  const auto refused = Decide(4, StateChange::kDecommission);
  ASSERT_FALSE(refused);
  EXPECT_EQ(
      refused.error().text,
      "without broker 4 the cluster has 3 brokers, too few for the replicas of wide-0 (4), wide-1 "
      "(4), wide-2 (4), wide-3 (4), wide-4 (4), wide-5 (4), wide-6 (4), wide-7 (4), wide-8 "
      "(4), wide-9 (4) and 2 more. Add a broker, or lower the replication factor: "
      "`kronika partition move wide --to 1,2,3`");
  // The way out that it names.
  std::vector<MoveRequest> moves;
  for (int i = 0; i < 12; ++i)
    moves.push_back({.topic = "wide", .partition = i, .replicas = Brokers{{1}, {2}, {3}}});
  world_.Must(MovePartitions(world_.View(), moves, true).records);
  Do(4, StateChange::kDecommission);
  ExpectRefusal(3, StateChange::kDecommission, "without broker 3 the cluster has 2 brokers");
}

TEST_F(BrokerStatesTest, TheLastOneStays) {
  for (std::int32_t broker : {2, 3, 4}) Do(broker, StateChange::kDecommission);
  ExpectRefusal(1, StateChange::kDecommission, "broker 1 is the last one");
}

TEST_F(BrokerStatesTest, NewReplicasAvoidWhoIsDrainedAndNeverGoWhereSomebodyLeaves) {
  Do(2, StateChange::kDrain);
  for (int i = 0; i < 6; ++i) {
    const Brokers places = PlacesOfNew(3);
    EXPECT_EQ(std::ranges::count(places, BrokerId{2}), 0);
  }
  const Brokers all = PlacesOfNew(4);
  EXPECT_EQ(std::ranges::count(all, BrokerId{2}), 1) << "there are not enough others";
  EXPECT_EQ(all.back(), BrokerId{2});
  Do(2, StateChange::kUndrain);
  world_ = World::Registered(4);
  Do(4, StateChange::kDecommission);
  for (int i = 0; i < 6; ++i) EXPECT_EQ(std::ranges::count(PlacesOfNew(3), BrokerId{4}), 0);
  const auto none = world_.Create({.name = "four", .partitions = 1, .replication_factor = 4});
  ASSERT_TRUE(none.refusal);
  EXPECT_NE(none.refusal->text.find("broker 4 is being decommissioned"), std::string::npos);
  const auto manual = world_.Create({.name = "manual", .assignment = {{{4}, {1}}}});
  ASSERT_TRUE(manual.refusal);
  EXPECT_NE(manual.refusal->text.find("broker 4, which is being decommissioned"),
            std::string::npos);
}

// What is drained may be stopped at any time.
TEST_F(BrokerStatesTest, NoPartitionIsPlacedWhereDrainedBrokersAreItsMajority) {
  Do(2, StateChange::kDrain);
  Do(3, StateChange::kDrain);
  EXPECT_TRUE(world_.Create({.name = "a", .assignment = {{{1}, {2}, {3}}}}).refusal);
  EXPECT_FALSE(world_.Create({.name = "b", .assignment = {{{1}, {2}, {4}}}}).refusal);
  EXPECT_FALSE(world_.Create({.name = "c", .partitions = 1, .replication_factor = 3}).refusal);
  const auto four = world_.Create({.name = "d", .partitions = 1, .replication_factor = 4});
  ASSERT_TRUE(four.refusal);
  EXPECT_NE(four.refusal->text.find("only 2 broker(s) are alive and not drained"),
            std::string::npos);
}

TEST_F(BrokerStatesTest, NothingIsMovedByHandToWhoLeaves) {
  world_.Create({.name = "t", .assignment = {{{1}, {2}, {4}}}});
  Do(4, StateChange::kDecommission);
  const auto move = [&](std::optional<Brokers> to) {
    const MoveRequest request{.topic = "t", .partition = 0, .replicas = std::move(to)};
    auto plan = MovePartitions(world_.View(), {&request, 1}, true);
    if (!plan.records.empty()) world_.Must(plan.records);
    return plan.refusals[0] ? plan.refusals[0]->text : "";
  };
  EXPECT_NE(move(Brokers{{1}, {4}}).find("broker 4, which is being decommissioned"),
            std::string::npos);
  EXPECT_EQ(move(Brokers{{1}, {2}, {3}}), "");
  EXPECT_NE(move(std::nullopt).find("`kronika broker undrain 4`"), std::string::npos)
      << "back to where it was";
}

}  // namespace
}  // namespace kronika::metadata
