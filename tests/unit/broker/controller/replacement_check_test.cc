// What speaks against giving up a broker's directory: each condition, and the way out it names.
#include "broker/controller/replacement_check.h"

#include <gtest/gtest.h>

#include "broker/rpc/calls.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::replacement_check_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

class ReplacementCheckTest : public testing::Test {
 protected:
  ReplacementCheckTest() {
    world_.Create({.name = "t", .partitions = 2});
    witnesses_ = {Says(kOne, {kMetadataGroup, GroupId{1}}), Says(kTwo, {GroupId{2}})};
  }

  // The third broker was last heard three seconds ago, and its new directory is.
  Witness Says(BrokerId broker, std::vector<GroupId> led) const {
    return {broker, Testimony{.heard_ms = 3000,
                              .joins = {{kThree, request_.directory}},
                              .led_without = std::move(led)}};
  }
  Objection Judge() const {
    return ObjectionTo(request_, *world_.image, witnesses_).value_or(Objection{"none"});
  }
  void ExpectRefusal(std::string_view part, bool may_pass) const {
    const Objection objection = Judge();
    EXPECT_NE(objection.text.find(part), std::string::npos) << objection.text;
    EXPECT_EQ(objection.may_pass, may_pass) << objection.text;
  }

  metadata::World world_ = metadata::World::Registered(3);
  ReplacementRequest request_{.broker = kThree, .directory = metadata::TestUuid(77)};
  std::vector<Witness> witnesses_;
};

TEST_F(ReplacementCheckTest, ALostBrokerWhoseNewDirectoryAsksIsReplaced) {
  EXPECT_EQ(Judge().text, "none");
}

TEST_F(ReplacementCheckTest, WhoIsHeardByOneIsAlive) {
  witnesses_[1].testimony->heard_ms = 1500;
  ExpectRefusal("broker 3 is alive: broker 2 heard from it 1500 ms ago", true);
  witnesses_[1].testimony->heard_ms = -1;
  EXPECT_EQ(Judge().text, "none") << "broker 2 started after the loss";
}

TEST_F(ReplacementCheckTest, AMistypedNumberIsToldWithTheRightCommand) {
  request_.broker = kTwo;
  witnesses_.pop_back();
  ExpectRefusal("kronika broker replace 3 --uuid " + request_.directory.ToString(), false);
}

// Nothing is to be replaced there.
TEST_F(ReplacementCheckTest, ADirectoryOfANewBrokerIsToBeAdded) {
  for (auto& witness : witnesses_) witness.testimony->joins = {{{7}, request_.directory}};
  ExpectRefusal("requesting to join as broker 7, not 3: `kronika broker add 7 --admin HOST:PORT`",
                false);
  world_.Must({metadata::BrokerAdded{.broker = {7}, .directory = metadata::TestUuid(7)},
               metadata::BrokerStateSet{.broker = {7}, .state = metadata::BrokerState::kGone}});
  ExpectRefusal("requesting to join as broker 7, not 3: broker 7 was decommissioned", false);
}

TEST_F(ReplacementCheckTest, AnotherDirectoryThatAsksIsNamed) {
  const Uuid asks = request_.directory;
  request_.directory = metadata::TestUuid(78);
  ExpectRefusal("kronika broker replace 3 --uuid " + asks.ToString(), true);
  for (auto& witness : witnesses_) witness.testimony->joins.clear();
  ExpectRefusal("kronika format --config FILE --from FOUNDING --replace 3", true);
}

TEST_F(ReplacementCheckTest, TheDirectoryThatIsLostIsNoAdvice) {
  request_.directory = metadata::TestUuid(78);
  // The third broker was renewed a moment ago, and is lost again.
  for (auto& witness : witnesses_) witness.testimony->joins = {{kThree, metadata::TestUuid(3)}};
  ExpectRefusal("kronika format --config FILE --from FOUNDING --replace 3", true);
}

// `kronika format` without --replace gives the founding UUID again: the broker seems to be replaced
// already, and stays outside.
TEST_F(ReplacementCheckTest, WhatWasDoneMayBeRepeatedUnlessItWasFormattedAgain) {
  request_.directory = metadata::TestUuid(3);
  witnesses_[0].testimony->heard_ms = 10;
  EXPECT_EQ(Judge().text, "none");
  witnesses_[0].testimony->joins = {{kThree, metadata::TestUuid(3), true}};
  ExpectRefusal("kronika format --config FILE --from FOUNDING --replace 3", false);
}

// A replaced broker's old disk is found again and started: it is not empty, and could never join.
TEST_F(ReplacementCheckTest, TheDiskFromBeforeTheReplacementIsNotTakenForANewOne) {
  request_.directory = metadata::TestUuid(78);
  const JoinRequest old{.broker = kThree, .directory = request_.directory, .replaced = true};
  for (auto& witness : witnesses_) witness.testimony->joins = {old};
  ExpectRefusal("of broker 3 has been replaced by " + metadata::TestUuid(3).ToString(), false);
  // A broker whose image is older than the replacement still refuses the new directory.
  request_.directory = metadata::TestUuid(3);
  witnesses_[0].testimony->joins = {
      {.broker = kThree, .directory = request_.directory, .replaced = true}};
  EXPECT_EQ(Judge().text, "none");
}

TEST_F(ReplacementCheckTest, WhoWasDecommissionedHasNoSuccessor) {
  request_.broker = BrokerId{7};
  world_.Must({metadata::BrokerAdded{.broker = {7}, .directory = metadata::TestUuid(7)},
               metadata::BrokerStateSet{.broker = {7}, .state = metadata::BrokerState::kGone}});
  ExpectRefusal("broker 7 was decommissioned: switch it off. Its id is not used again", false);
}

TEST_F(ReplacementCheckTest, APartitionWithoutAMajorityIsNamedAndCanBeGivenUp) {
  witnesses_[1].testimony->led_without.clear();
  ExpectRefusal(
      "without broker 3's old data directory, 1 of its partitions has no majority: t-1. To", true);
  request_.losses_accepted = 1;
  EXPECT_EQ(Judge().text, "none");
  witnesses_[0].testimony->led_without = {kMetadataGroup};
  ExpectRefusal("t-0, t-1", true);
}

TEST_F(ReplacementCheckTest, WhoCouldSaveAPartitionIsNamed) {
  witnesses_.pop_back();
  ExpectRefusal("Start the offline brokers first: broker 2. ", true);
}

TEST_F(ReplacementCheckTest, AnOnlyCopyDoesNotComeBackByWaiting) {
  world_.Create({.name = "single", .partitions = 1, .replication_factor = 1, .assignment = {}});
  const auto single = world_.image->FindTopic("single")->partitions[0];
  request_.broker = single->members.voters.front().broker;
  for (auto& witness : witnesses_) {
    for (auto& join : witness.testimony->joins) join.broker = request_.broker;
  }
  ExpectRefusal("single-0 (the only copy)", false);
  world_.Must({metadata::TopicHidden{.topic = world_.image->FindTopic("single")->id}});
  ExpectRefusal("single-0 of a deleted topic (the only copy)", false);
}

TEST_F(ReplacementCheckTest, TheMetadataGroupIsNeverGivenUp) {
  witnesses_[0].testimony->led_without = {GroupId{1}};
  request_.losses_accepted = 1000;
  ExpectRefusal("the metadata quorum has no majority without broker 3", true);
}

TEST_F(ReplacementCheckTest, ABrokerThatDoesNotAnswerIsAwaited) {
  witnesses_[1].testimony = Fail(ErrorCode::kTimedOut, "no answer");
  ExpectRefusal("broker 2 is connected but did not report", true);
}

TEST(TestimonyTest, ComesBackFromItsBytes) {
  const Testimony said{
      .heard_ms = 7,
      .joins = {{kThree, metadata::TestUuid(9), true}, {kOne, metadata::TestUuid(8), false, true}},
      .led_without = {GroupId{0}, GroupId{5}}};
  const std::string bytes = EncodePayload<Testimony>(said);
  EXPECT_EQ(DecodePayload<Testimony>(AsBytes(bytes)), said);
  EXPECT_FALSE(DecodePayload<Testimony>(AsBytes(std::string_view(bytes).substr(1))));
  const ReplacementRequest request{kThree, metadata::TestUuid(9), 4};
  EXPECT_EQ(DecodePayload<ReplacementRequest>(AsBytes(EncodePayload(request))), request);
}

// A leader counts whom it hears, in both halves of a joint configuration.
TEST(TestimonyTest, AMajorityIsCountedWithoutTheBroker) {
  const raft::ReplicaId one{kOne, {}}, two{kTwo, {}}, three{kThree, {}};
  raft::NodeStatus leader{.self = one, .membership = {.voters = {one, two, three}}};
  leader.serving = true;
  leader.replicas = {{.id = one, .match = {7}, .voter = true, .active = true},
                     {.id = two, .match = {7}, .voter = true, .active = true},
                     {.id = three, .voter = true, .active = false}};
  const auto keeps_without = [&](std::vector<BrokerId> absent) {
    return KeepsMajority(leader, absent);
  };
  EXPECT_TRUE(keeps_without({kThree}));
  EXPECT_FALSE(keeps_without({kTwo})) << "the healthy one is needed";
  EXPECT_FALSE(keeps_without({kThree, kTwo}));
  leader.replicas[2].active = true;
  EXPECT_FALSE(keeps_without({kTwo})) << "it has answered nothing since the election";
  leader.replicas[2].active = false;
  leader.membership.outgoing = {three, two};
  EXPECT_FALSE(keeps_without({kThree}));
}

TEST(JoinRequestsTest, TheLatelyHeardAreKnown) {
  JoinRequests joins;
  const Instant start{};
  joins.Heard({kThree, metadata::TestUuid(1)}, start);
  joins.Heard({.broker = kThree, .directory = metadata::TestUuid(2)},
              start + std::chrono::seconds(3));
  EXPECT_EQ(joins.Fresh(start + std::chrono::seconds(4)).size(), 2u);
  EXPECT_EQ(joins.Fresh(start + std::chrono::seconds(6)),
            (std::vector<JoinRequest>{{kThree, metadata::TestUuid(2)}}));
  for (std::uint8_t i = 10; i < 100; ++i) joins.Heard({kThree, metadata::TestUuid(i)}, start);
  EXPECT_EQ(joins.Fresh(start).size(), JoinRequests::kRequestsMax);
}

}  // namespace
}  // namespace kronika::broker::replacement_check_test
