// What speaks against draining a broker or taking it out, and what is left of either: each
// condition, and the way out that it names.
#include "broker/controller/absence_check.h"

#include <gtest/gtest.h>

#include "broker/handlers/state_report.h"
#include "broker/rpc/calls.h"
#include "metadata/controller/moves.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

using metadata::BrokerState;
using metadata::StateChange;

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3}, kFour{4};

// Four brokers; t-0 is on the first three.
class AbsenceCheckTest : public testing::Test, public LeadershipView {
 protected:
  AbsenceCheckTest() {
    world_.Create({.name = "t", .assignment = {{kOne, kTwo, kThree}}});
    absence_ = {.live = {kOne, kTwo, kThree, kFour}, .safe = {kMetadataGroup, GroupId{1}}};
  }

  std::string Judge(StateChange change, BrokerId broker, std::uint32_t offline = 0) {
    const auto objection = ObjectionTo({broker, change, offline}, *world_.image, absence_);
    return objection ? objection->text : "none";
  }
  void ExpectRefusal(StateChange change, BrokerId broker, std::string_view part) {
    const std::string text = Judge(change, broker);
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }
  // With it the metadata group can do without two.
  void AddAFifth() {
    world_.Must(*metadata::RegisterBroker(*world_.image, metadata::Registration(5)));
    const Index wished{world_.image->metadata_group.wish->metadata_index};
    world_.Must(metadata::ConfirmMembership(*world_.image, kMetadataGroup, wished.value));
    absence_.live.insert(BrokerId{5});
  }
  void Set(BrokerId broker, BrokerState state) {
    world_.Must({metadata::BrokerStateSet{.broker = broker, .state = state}});
  }
  api::StateSummary Report(BrokerId broker) {
    return DescribeStates({*world_.image, *this, [](GroupId) { return 100; }}, {broker}).front();
  }

  // LeadershipView
  PartitionLeadership Find(const Uuid&, std::int32_t) const override {
    return {.leader = leader_, .in_sync = in_sync_};
  }
  bool IsLive(BrokerId broker) const override { return absence_.live.contains(broker); }
  BrokerId Controller() const override { return controller_; }

  metadata::World world_ = metadata::World::Registered(4);
  Absence absence_;
  BrokerId leader_ = kTwo, controller_ = kOne;
  std::vector<BrokerId> in_sync_ = {kOne, kTwo, kThree};
};

TEST_F(AbsenceCheckTest, WhoIsNotNeededMayBeDrainedAndMayLeave) {
  EXPECT_EQ(Judge(StateChange::kDrain, kTwo), "none");
  EXPECT_EQ(Judge(StateChange::kDecommission, kTwo), "none");
}

TEST_F(AbsenceCheckTest, ADeletedTopicHoldsUpADecommissioningButNoDrain) {
  const Uuid id = world_.Create({.name = "single", .assignment = {{kFour}}}).id;
  world_.Must({metadata::TopicHidden{.topic = id}});
  EXPECT_EQ(Judge(StateChange::kDrain, kFour), "none");
  absence_.live.erase(kFour);
  ExpectRefusal(StateChange::kDecommission, kFour, "single-0 of a deleted topic");
  Set(kFour, BrokerState::kLeaving);
  EXPECT_EQ(Report(kFour).replicas, 1u);
}

TEST_F(AbsenceCheckTest, APartitionThatWouldBeOfflineIsNamedAndCanBeAccepted) {
  world_.Create({.name = "single", .assignment = {{kTwo}}});
  ExpectRefusal(StateChange::kDrain, kTwo,
                "without broker 2, 1 partition would have no majority of replicas and be offline: "
                "single-0 (its only "
                "replica). To proceed anyway, use --accept-offline 1");
  EXPECT_EQ(Judge(StateChange::kDrain, kTwo, 1), "none");
  EXPECT_EQ(Judge(StateChange::kDecommission, kTwo), "none") << "it moves";
  EXPECT_EQ(Judge(StateChange::kDrain, kOne), "none") << "it has no replica there";
}

TEST_F(AbsenceCheckTest, WhoseReturnWouldHelpIsNamed) {
  AddAFifth();
  absence_.safe.erase(GroupId{1});
  absence_.live.erase(kThree);
  ExpectRefusal(StateChange::kDrain, kTwo,
                "t-0. Start the offline brokers first: broker 3. To proceed");
  absence_.live.insert(kThree);
  Set(kThree, BrokerState::kDrained);
  ExpectRefusal(StateChange::kDrain, kTwo,
                "broker 3 to service first: `kronika broker undrain 3`. To");
}

// The group as it is can do without them, the one that it is about to be cannot.
TEST_F(AbsenceCheckTest, AMoveThatEndsMeanwhileCounts) {
  AddAFifth();
  Set(kThree, BrokerState::kDrained);
  const metadata::MoveRequest move{
      .topic = "t", .partition = 0, .replicas = std::vector{kOne, kThree, kFour}};
  world_.Must(metadata::MovePartitions(world_.View(), {&move, 1}, false).records);
  ExpectRefusal(StateChange::kDrain, kFour, "t-0");
}

TEST_F(AbsenceCheckTest, TheMetadataGroupKeepsAMajority) {
  absence_.safe.erase(kMetadataGroup);
  absence_.live = {kOne, kTwo, kFour};
  ExpectRefusal(StateChange::kDrain, kTwo, "the metadata quorum would have no majority");
  ExpectRefusal(StateChange::kDrain, kTwo, "Start the offline brokers first: broker 3. ");
  EXPECT_EQ(Judge(StateChange::kDecommission, kFour), "none") << "it hands its vote over first";
  absence_.live = {kOne, kFour};
  ExpectRefusal(StateChange::kDecommission, kFour,
                "Start the offline brokers first: broker 2, 3. ");
}

// It has a majority without broker 1 as it is, and none as it is about to be.
TEST_F(AbsenceCheckTest, VotesOnTheirWayToOthersCount) {
  metadata::MembershipWished wish{.group = kMetadataGroup, .voters = {}, .learners = {}};
  for (const BrokerId id : {kOne, kTwo})
    wish.voters.push_back(world_.image->metadata_group.ReplicaOf(id));
  world_.Must({wish});
  ExpectRefusal(StateChange::kDrain, kOne, "it needs broker 1 until that completes. Try again");
  EXPECT_EQ(Judge(StateChange::kDrain, kThree), "none");
}

// They may all be off at the same time.
TEST_F(AbsenceCheckTest, DrainedBrokersCountAsOff) {
  Set(kThree, BrokerState::kDrained);
  EXPECT_EQ(AbsentFor({kTwo, StateChange::kDrain}, *world_.image), (std::vector{kTwo, kThree}));
  ExpectRefusal(StateChange::kDrain, kTwo, "`kronika broker undrain 3`");
  Set(kThree, BrokerState::kServing);
  Set(kFour, BrokerState::kLeaving);
  EXPECT_EQ(Judge(StateChange::kDrain, kTwo), "none");
  Set(kThree, BrokerState::kLeaving);
  ExpectRefusal(StateChange::kDrain, kTwo, "the metadata quorum would have no majority");
}

TEST_F(AbsenceCheckTest, WhatOnlyADeadBrokerHasCannotLeaveIt) {
  world_.Create({.name = "single", .assignment = {{kTwo}}});
  absence_.live.erase(kTwo);
  ExpectRefusal(StateChange::kDecommission, kTwo,
                "single-0 (its only replica). Start broker 2. If");
  absence_.safe.insert(GroupId{2});
  EXPECT_EQ(Judge(StateChange::kDecommission, kTwo), "none");
}

TEST_F(AbsenceCheckTest, ARequestComesBackFromItsBytes) {
  const StateRequest request{kThree, StateChange::kDecommission, 7};
  EXPECT_EQ(DecodePayload<StateRequest>(AsBytes(EncodePayload(request))), request);
  std::string unknown = EncodePayload(request);
  unknown[4] = 9;
  EXPECT_FALSE(DecodePayload<StateRequest>(AsBytes(unknown)));
  EXPECT_FALSE(DecodePayload<StateRequest>(AsBytes(unknown + "x")));
}

TEST_F(AbsenceCheckTest, WhatADrainedBrokerStillLeadsIsToldWithTheReason) {
  EXPECT_EQ(Report(kTwo).leads, 1u);
  Set(kTwo, BrokerState::kDrained);
  auto report = Report(kTwo);
  EXPECT_EQ(std::tuple(report.state, report.leads, report.replicas, report.bytes, report.stuck),
            std::tuple("drained", 1u, 1u, 100u, 0u))
      << "it is being handed over";
  in_sync_ = {kTwo};
  EXPECT_EQ(Report(kTwo).reasons, (std::vector<std::string>{"t-0: no other replica is in sync"}));
  absence_.live = {kTwo};
  EXPECT_EQ(Report(kTwo).reasons.front(), "t-0: broker 1, 3 is unreachable");
  controller_ = kTwo;
  report = Report(kTwo);
  EXPECT_EQ(report.leads, 2u);
  EXPECT_EQ(report.reasons.back(), "the metadata group: broker 1, 3, 4 is unreachable");
  world_.Create({.name = "single", .assignment = {{kFour}}});
  leader_ = kFour;
  absence_.live = {kOne, kTwo, kThree, kFour};
  Set(kFour, BrokerState::kDrained);
  EXPECT_EQ(Report(kFour).alone, 1u);
}

TEST_F(AbsenceCheckTest, WhatCannotLeaveIsToldWithTheReason) {
  Set(kTwo, BrokerState::kLeaving);
  leader_ = kOne;
  EXPECT_EQ(Report(kTwo).stuck, 0u) << "its turn comes";
  absence_.live.erase(kFour);
  EXPECT_EQ(Report(kTwo).reasons.front(),
            "t-0: broker 4, which could take the replica, is unreachable");
  const metadata::MoveRequest move{
      .topic = "t", .partition = 0, .replicas = std::vector{kOne, kFour, kThree}};
  world_.Must(metadata::MovePartitions(world_.View(), {&move, 1}, false).records);
  EXPECT_EQ(Report(kTwo).reasons.front(), "t-0: broker 4 is unreachable");
  leader_ = kNoBroker;
  EXPECT_EQ(Report(kTwo).reasons.front(), "t-0: it has no leader");
  EXPECT_EQ(SetAside(*world_.image), (std::vector{kTwo}));
}

}  // namespace
}  // namespace kronika::broker
