// Groups that change their protocol, and classic members among the others.
#include <gtest/gtest.h>

#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker {
namespace {

using enum KafkaError;

// The classic member is "old"; the other one is `modern`.
class Migration : public testing::Test, public GroupRig {
 protected:
  JoinAnswer Join(const JoinCall& call) {
    auto answer = Ask<JoinAnswer>(call);
    if (answer.error == kNone) old = {"g", answer.generation, answer.member, call.instance};
    return answer;
  }
  JoinAnswer Rejoin(const Numbers& owned) {
    JoinCall call = ClassicJoining("", owned);
    call.member = "old";
    return Join(call);
  }
  SyncAnswer Sync(const std::string& assignment = "") {
    return Ask<SyncAnswer>(SyncCall{.from = old, .assignments = {{"old", assignment}}});
  }
  KafkaError Heartbeat() { return Ask<KafkaError>(old); }
  void BeginClassic(const JoinCall& call = ClassicJoining("old"),
                    const std::string& assignment = AssignmentBytes({0, 1, 2, 3}, "echo")) {
    ASSERT_EQ(Join(call).leader, "old");
    ASSERT_EQ(Sync(assignment).error, kNone);
  }
  void ExpectNoUpgrade(std::string_view reason) {
    const auto before = store;
    const auto answer = Ask(modern.next);
    EXPECT_EQ(answer.error, kGroupIdNotFound);
    EXPECT_TRUE(answer.text.contains(reason)) << answer.text;
    EXPECT_EQ(store, before);
    EXPECT_EQ(Heartbeat(), kNone);
  }

  MemberRef old;
  Member modern{Joining("modern")};
};

TEST_F(Migration, AClassicMemberGoesOnThroughBothChanges) {
  BeginClassic();
  Send(modern.next);
  Apply();
  ASSERT_EQ(stored()->members.size(), 2u) << "after one batch";
  FailOver();
  Beat(modern);
  EXPECT_EQ(Heartbeat(), kRebalanceInProgress);
  EXPECT_EQ(Rejoin({0, 1, 2, 3}).leader, "");
  EXPECT_EQ(AssignedIn(Sync().assignment), Numbers({0, 1}));
  Beat(modern);
  EXPECT_EQ(modern.assigned, Assignment{});
  EXPECT_EQ(Commit("old", old.generation, {3}), kNone);
  EXPECT_EQ(Rejoin({0, 1}).generation, 2);
  EXPECT_EQ(Sync().error, kNone);
  EXPECT_EQ(Beat(modern).assignment, Of({2, 3}));
  EXPECT_EQ(Heartbeat(), kNone);
  EXPECT_EQ(Commit("old", 1, {3}), kIllegalGeneration);

  Send(ConsumerHeartbeatCall{"g", "modern", kLeaveEpoch});
  Apply();
  EXPECT_EQ(state(), "PreparingRebalance") << "after one batch";
  FailOver();
  EXPECT_EQ(Heartbeat(), kRebalanceInProgress);
  EXPECT_EQ(Commit("old", 2, {0}), kNone);
  EXPECT_EQ(Rejoin({0, 1}).leader, "old");
  EXPECT_EQ(old.generation, 3);
  EXPECT_EQ(Ask(modern.next).error, kUnknownMemberId);
}

TEST_F(Migration, WhatAMemberOwnsDuringAClassicRebalanceStaysItsOwn) {
  BeginClassic();
  Rejoin({0, 1, 2, 3});
  const Ticket waiting = Send(ClassicJoining("newcomer"));
  Beat(modern);
  EXPECT_EQ(std::get<JoinAnswer>(answers.at(waiting).what).error, kRebalanceInProgress);
  Beat(modern);
  EXPECT_EQ(modern.assigned, Assignment{});
}

TEST_F(Migration, TheDowngradeWaitsForOneGeneration) {
  BeginClassic();
  Beat(modern);
  Ask({"g", "modern", kLeaveEpoch});
  EXPECT_EQ(Commit("old", 1, {0}), kNone);
  EXPECT_EQ(Heartbeat(), kRebalanceInProgress);
  Rejoin({0, 1, 2, 3});
  EXPECT_EQ(stored(), nullptr);
  EXPECT_EQ(Sync().error, kRebalanceInProgress);
}

TEST_F(Migration, AClassicMemberThatDoesNotJoinAgainIsRemoved) {
  BeginClassic();
  for (int i = 0; i < 4; ++i) {
    Beat(modern);
    EXPECT_EQ(Heartbeat(), kRebalanceInProgress);
    Pass(kRebalanceMs / 4);
  }
  EXPECT_EQ(Heartbeat(), kUnknownMemberId);
  EXPECT_EQ(Beat(modern).assignment, Of({0, 1, 2, 3}));
}

TEST_F(Migration, AStaticMemberComesBackWithTheOtherProtocol) {
  JoinCall call = ClassicJoining("old");
  call.instance = modern.next.instance = "host";
  BeginClassic(call);
  EXPECT_EQ(Beat(modern).assignment, Of({0, 1, 2, 3}));
  EXPECT_EQ(state(), "Stable");
  EXPECT_EQ(Heartbeat(), kFencedInstanceId);
  EXPECT_EQ(Join(call).error, kNone);
  EXPECT_EQ(stored(), nullptr);
}

TEST_F(Migration, ARefusedUpgradeLeavesTheClassicGroup) {
  BeginClassic();
  const Ticket join = Send(modern.next);
  Refuse(kInvalidCommitOffsetSize);
  EXPECT_TRUE(
      std::get<ConsumerHeartbeatAnswer>(answers.at(join).what).text.contains("max.message.bytes"));
  EXPECT_EQ(Heartbeat(), kNone);
  EXPECT_EQ(stored(), nullptr);
}

TEST_F(Migration, NotOfOtherProtocolTypes) {
  JoinCall call = ClassicJoining("old");
  call.protocol_type = "connect";
  BeginClassic(call);
  ExpectNoUpgrade("does not use the consumer");
}

TEST_F(Migration, NotWithTheDataOfACustomAssignor) {
  JoinCall call = ClassicJoining("old");
  call.protocols.front().name = "stream";
  BeginClassic(call);
  ExpectNoUpgrade("custom assignor");
}

TEST_F(Migration, NotWithUnreadableAssignments) {
  BeginClassic(ClassicJoining("old"), "x");
  ExpectNoUpgrade("malformed");
}

TEST_F(Migration, OnlyEmptyGroupsChangeWhenItIsDisabled) {
  options.consumer_upgrade = options.consumer_downgrade = false;
  FailOver();
  BeginClassic();
  EXPECT_EQ(Commit("old", 1, {0}), kNone);
  ExpectNoUpgrade("group.consumer.migration.policy");
  Ask<ManyAnswer>(LeaveCall{"g", {{"old"}}});
  Settle({&modern});
  EXPECT_EQ(Join(ClassicJoining("old")).error, kInconsistentGroupProtocol);
  const auto removed = Ask<ManyAnswer>(LeaveCall{"g", {{"modern"}, {"modern"}}});
  EXPECT_EQ(removed.each, std::vector({kNone, kUnknownMemberId}));
  BeginClassic();
  EXPECT_NE(map.FindOffset({"g", "t", 0}), nullptr);
}

}  // namespace
}  // namespace kronika::broker
