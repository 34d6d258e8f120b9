// Groups whose members all speak the consumer protocol.
#include <gtest/gtest.h>

#include <ctime>

#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker {
namespace {

using enum KafkaError;

class Consumers : public testing::Test, public GroupRig {
 protected:
  // a has all four partitions, b has joined, and a has just been told to release 2 and 3.
  void BeginHandOver() {
    Settle({&a});
    Beat(b);
    ASSERT_EQ(Beat(a).assignment, Of({0, 1}));
  }
  void Leave(Member& member, std::int32_t epoch = kLeaveEpoch) {
    member.next.epoch = epoch;
    EXPECT_EQ(Beat(member).epoch, epoch);
  }
  static void UsePattern(Member& member, const std::string& pattern) {
    member.next.topics = SubscribedNames{};
    member.next.pattern = pattern;
  }
  // Members "0", "1", ... join at once, and all reach their targets.
  void Crowd(int count) {
    for (int i = 0; i < count; ++i) Send(Joining(std::to_string(i)));
    Finish();
    for (int i = 0; i < count; ++i) Send(Joining(std::to_string(i)));
    Finish();
  }
  ConsumerHeartbeatCall Steady(const std::string& id) const {
    const MemberProgress& progress = stored()->ProgressOf(id);
    return {.group = "g",
            .member = id,
            .epoch = progress.epoch,
            .owned = WithoutEpochs(progress.assigned)};
  }

  Member a{Joining("a")}, b{Joining("b")};
};

TEST_F(Consumers, TheFirstMemberGetsItsPartitionsWithItsJoin) {
  EXPECT_EQ(Beat(a).assignment, Of({0, 1, 2, 3}));
  EXPECT_EQ(state(), "Stable");
  EXPECT_EQ(batches, 1u);
  EXPECT_EQ(coordinator->counters().generations, 1u);
  Leave(a);
  EXPECT_EQ(Beat(b).assignment, Of({0, 1, 2, 3})) << "in a group that had become empty";
}

TEST_F(Consumers, AJoinOvertakesTheJobThatAssignsToItsMember) {
  Settle({&a});
  SetTopic("t", 5);
  Apply();
  ASSERT_EQ(jobs.size(), 1u);
  a = {Joining("a")};
  EXPECT_EQ(Beat(a).assignment, Of({0, 1, 2, 3, 4}));
  Settle({&a});
  EXPECT_EQ(Beat(a).interval_ms, 5'000);
}

TEST_F(Consumers, AMemberIsAskedBackSoonAfterItsJoin) {
  EXPECT_EQ(Beat(a).interval_ms, 50);
  Beat(a);
  const auto steady = Beat(a);
  EXPECT_EQ(steady.epoch, 2);
  EXPECT_EQ(steady.assignment, std::nullopt);
  EXPECT_EQ(steady.interval_ms, 5'000);
  Leave(a);
  EXPECT_EQ(state(), "Empty");
  EXPECT_EQ(Ask<KafkaError>(DeleteGroupCall{"g"}), kNone);
  EXPECT_TRUE(store.empty());
}

TEST_F(Consumers, TheIntervalGrowsWhileNothingMoves) {
  BeginHandOver();
  EXPECT_EQ(Beat(b).interval_ms, 50);
  Pass(8'000);
  EXPECT_EQ(Beat(b).interval_ms, 1'000);
  EXPECT_EQ(Beat(a).interval_ms, 50);
}

TEST_F(Consumers, APartitionIsNotGivenAwayBeforeItsOwnerReleasedIt) {
  BeginHandOver();
  for (const auto& owned : {std::optional<Assignment>(), std::optional(Of({0, 1, 2}))}) {
    a.next.owned = owned;
    EXPECT_EQ(Beat(a).epoch, 2);
    Beat(b);
    EXPECT_EQ(b.assigned, Assignment{});
    FailOver();
  }
  EXPECT_EQ(Beat(a).epoch, 3);
  EXPECT_EQ(Beat(b).assignment, Of({2, 3}));
}

TEST_F(Consumers, AHeartbeatMayBeRepeatedAfterALostAnswer) {
  BeginHandOver();
  EXPECT_EQ(Ask(a.next).epoch, 3);
  for (const char* other : {"c", "d"}) {  // the group moves on, and more answers are lost
    Ask(Joining(other));
    FailOver();
    const auto again = Ask(a.next);
    EXPECT_EQ(again.error, kNone);
    EXPECT_EQ(again.epoch, 3);
    EXPECT_EQ(again.assignment, Of({0, 1}));
    a.next.owned.reset();
  }
}

TEST_F(Consumers, AnAssignmentIsRepeatedUntilItIsReported) {
  BeginHandOver();
  Beat(b);
  Beat(a);
  EXPECT_EQ(Ask(b.next).assignment, Of({2, 3}));
  EXPECT_EQ(Beat(b).assignment, Of({2, 3}));
  EXPECT_EQ(Beat(b).assignment, std::nullopt);
}

TEST_F(Consumers, OtherEpochsAreFenced) {
  BeginHandOver();
  Beat(a);
  EXPECT_EQ(Ask({"g", "a", 1}).error, kFencedMemberEpoch);
  EXPECT_EQ(Ask({"g", "a", 4}).error, kFencedMemberEpoch);
  EXPECT_EQ(Ask({.group = "g", .member = "a", .epoch = 2, .owned = Of({2})}).error,
            kFencedMemberEpoch);
  EXPECT_EQ(Ask({"g", "stranger", 3}).error, kUnknownMemberId);
  EXPECT_EQ(Ask({"other", "a", 3}).error, kGroupIdNotFound);
  EXPECT_EQ(Ask(Joining("a")).assignment, Of({0, 1}));
}

TEST_F(Consumers, AnOlderEpochCommitsWhatTheMemberHasHeldSince) {
  BeginHandOver();
  EXPECT_EQ(Commit("a", 2, {0, 3}), kNone);
  Settle({&a, &b});
  FailOver();
  EXPECT_EQ(Commit("a", 2, {0, 1}), kNone);
  EXPECT_EQ(Commit("a", 2, {0, 3}), kStaleMemberEpoch);
  EXPECT_EQ(Commit("a", 1, {0}), kStaleMemberEpoch);
  EXPECT_EQ(Commit("a", 4, {0}), kStaleMemberEpoch);
  Leave(b);
  Settle({&a});
  EXPECT_EQ(Commit("a", 2, {0}), kNone);
  EXPECT_EQ(Commit("a", 2, {3}), kStaleMemberEpoch) << "b had it in between";
  EXPECT_EQ(Commit("b", 3, {3}), kUnknownMemberId);
  EXPECT_EQ(Commit("", -1, {0}), kUnknownMemberId);
}

TEST_F(Consumers, BadHeartbeatsLeaveNoTrace) {
  const auto error_with = [&](auto ConsumerHeartbeatCall::* field, const auto& value) {
    auto call = Joining("a");
    call.*field = value;
    const auto answer = Ask(call);
    EXPECT_NE(answer.text, "");
    return answer.error;
  };
  using Call = ConsumerHeartbeatCall;
  EXPECT_EQ(error_with(&Call::member, " "), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::group, ""), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::instance, ""), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::epoch, -3), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::epoch, kStaticLeaveEpoch), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::rebalance_timeout_ms, std::nullopt), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::topics, std::nullopt), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::topics, SubscribedNames{std::string(600'000, 'x')}), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::owned, Of({0})), kInvalidRequest);
  EXPECT_EQ(error_with(&Call::assignor, "sticky"), kUnsupportedAssignor);
  EXPECT_EQ(error_with(&Call::pattern, "t("), kInvalidRegularExpression);
  EXPECT_EQ(batches, 0u);
  EXPECT_TRUE(coordinator->List().empty());
}

TEST_F(Consumers, ASilentMemberIsRemovedOneSessionAfterATakeOver) {
  Settle({&a, &b});
  Pass(kSessionMs - 1);
  const std::size_t before = batches;
  FailOver();
  Pass(kSessionMs - 1);
  Beat(a);
  EXPECT_EQ(batches, before);
  Pass(1);
  Refuse();
  Pass(options.retry_ms);
  Finish();
  EXPECT_EQ(Beat(a).assignment, Of({0, 1, 2, 3}));
  EXPECT_EQ(Ask(b.next).error, kUnknownMemberId);
}

TEST_F(Consumers, HeartbeatsThatWaitBehindACommitKeepTheirMemberAlive) {
  Settle({&a, &b});
  Send(Committing("a", a.next.epoch, {0}));
  Send(Committing("a", a.next.epoch, {1}));
  for (int i = 0; i < 3; ++i) {
    Send(a.next);
    Pass(kSessionMs / 2);
  }
  Finish();
  EXPECT_TRUE(stored()->Find("a"));
  EXPECT_FALSE(stored()->Find("b")) << "it was silent";
}

TEST_F(Consumers, AReleaseThatWaitsBehindACommitIsInTime) {
  BeginHandOver();
  Send(Committing("a", a.next.epoch, {0}));
  Send(Committing("a", a.next.epoch, {1}));
  for (int i = 0; i < 5; ++i) {
    Send(a.next);
    Pass(kRebalanceMs / 4);
  }
  Finish();
  EXPECT_TRUE(stored()->Find("a"));
}

TEST_F(Consumers, AMemberThatDoesNotReleaseIsRemoved) {
  BeginHandOver();
  for (int i = 0; i < 4; ++i) {
    a.next.owned.reset();
    Beat(a);
    Beat(b);
    Pass(kRebalanceMs / 4);
  }
  EXPECT_EQ(Ask(a.next).error, kUnknownMemberId);
  EXPECT_EQ(Beat(b).assignment, Of({0, 1, 2, 3}));
  EXPECT_EQ(coordinator->counters().expired_members, 1u);
}

TEST_F(Consumers, AStaticMembersSuccessorTakesItsPlaceEvenInAFullGroup) {
  options.consumer_members_max = 2;
  FailOver();
  a = {Joining("a", "host")};
  Ask(a.next);  // the answer is lost
  Settle({&a, &b});
  EXPECT_EQ(Ask(Joining("c")).error, kGroupMaxSizeReached);
  Member successor{Joining("a2", "host")};
  EXPECT_EQ(Ask(successor.next).error, kUnreleasedInstanceId);
  Leave(a, kStaticLeaveEpoch);
  EXPECT_EQ(Beat(successor).assignment, a.assigned);
  EXPECT_EQ(stored()->epoch(), 3);
  EXPECT_EQ(Ask({"g", "a", 3, "host"}).error, kFencedInstanceId);
  Leave(successor, kStaticLeaveEpoch);
  Pass(kSessionMs - 1);
  EXPECT_EQ(Beat(b).assignment, std::nullopt);
  Pass(1);
  Settle({&b});
  EXPECT_EQ(b.assigned, Of({0, 1, 2, 3}));
}

TEST_F(Consumers, AssignmentsFollowTopicsAndSubscriptions) {
  Settle({&a});
  SetTopic("u", 1);
  EXPECT_TRUE(proposals.empty());
  SetTopic("t", 5);
  FailOver();  // before the change is written
  Settle({&a});
  EXPECT_EQ(a.assigned, Of({0, 1, 2, 3, 4}));
  SetTopic("t", 0);
  SetTopic("t", 5);
  Settle({&a});
  EXPECT_EQ(a.assigned, Of({0, 1, 2, 3, 4})) << "with the new topic id";
  a.next.topics = SubscribedNames{"u"};
  EXPECT_EQ(Beat(a).assignment, Assignment{});
  EXPECT_EQ(Beat(a).assignment, Of({0}, "u"));
}

TEST_F(Consumers, APatternMatchesWholeNamesOfPresentAndFutureTopics) {
  UsePattern(a, "log-[0-9]");
  SetTopic("log-10", 1);
  Settle({&a});
  EXPECT_EQ(a.assigned, Assignment{});
  SetTopic("log-1", 2);
  Settle({&a});
  EXPECT_EQ(a.assigned, Of({0, 1}, "log-1"));
  a.next.pattern = "";
  Settle({&a});
  EXPECT_EQ(a.assigned, Assignment{});
  EXPECT_TRUE(stored()->patterns.empty());
}

TEST_F(Consumers, PatternsOfRe2ForJavaMatch) {
  SetTopic("eu.log.1", 1);
  SetTopic(std::string(200, 'e') + "x", 1);
  UsePattern(a, R"((?<region>eu|us)\.log.*)");
  Settle({&a});
  EXPECT_EQ(a.assigned, Of({0}, "eu.log.1"));
  for (const auto& [pattern, topic] :
       {std::pair<std::string, std::string>{R"(\p{L}{200}x)", std::string(200, 'e') + "x"},
        {R"(([a-z]{1,63}\.){1,20}1)", "eu.log.1"}}) {
    a.next.pattern = pattern;
    Settle({&a});
    EXPECT_EQ(a.assigned, Of({0}, topic)) << pattern;
  }
}

TEST_F(Consumers, APatternMatchesOnlyWhatItsSubscribersMayDescribe) {
  const auto allow = [&](const std::string& topic) {
    image.acls.Add(
        {.name = topic, .principal = "User:bob", .operation = metadata::Operation::kRead});
    PublishImage();
  };
  image.rights = metadata::RightsMode::kEnforce;
  SetTopic("secret", 8);
  allow("t");
  UsePattern(a, ".*");
  UsePattern(b, ".*");
  a.next.caller = metadata::TheCluster();
  b.next.caller = {"User:bob"};
  Settle({&a});
  EXPECT_EQ(a.assigned.size(), 2u);
  Send(b.next);
  while (!proposals.empty() || !jobs.empty()) {
    proposals.empty() ? RunJob() : Apply();
    EXPECT_FALSE(stored()->TargetOf("b").contains(image.FindTopic("secret")->id));
  }
  Settle({&a, &b});
  FailOver();
  Settle({&a});  // this coordinator has not heard of bob
  EXPECT_EQ(stored()->MatchesOf(".*"), SubscribedNames{"t"});
  Settle({&a, &b});
  allow("secret");
  Finish();
  EXPECT_EQ(stored()->MatchesOf(".*").size(), 2u);
}

TEST_F(Consumers, TargetsOfAnOlderEpochAreDropped) {
  Ask(Joining("first"));
  for (const Member* member : {&a, &b}) {
    Send(member->next);
    Apply();
  }
  ASSERT_EQ(jobs.size(), 1u);
  RunJob();
  EXPECT_TRUE(proposals.empty());
  EXPECT_EQ(state(), "Assigning");
  Finish();
  EXPECT_EQ(stored()->TargetOf("b"), Of({2}));
}

TEST_F(Consumers, AReleaseCountsOnlyOnceItIsWritten) {
  BeginHandOver();
  const Ticket release = Send(a.next);
  EXPECT_FALSE(answers.contains(release));
  Refuse();
  EXPECT_EQ(std::get<KafkaError>(answers.at(release).what), kCoordinatorNotAvailable);
  Beat(b);
  EXPECT_EQ(b.assigned, Assignment{});
  Settle({&a, &b});
}

TEST_F(Consumers, JoinsPassCommitsButNoMemberPassesItsOwn) {
  Settle({&a});
  const std::size_t before = batches;
  Ticket commit = 0;
  for (int i = 0; i < 20; ++i) {
    Send(Joining(std::to_string(i)));
    commit = Send(Committing("a", 2, {0}));
  }
  Leave(a);
  EXPECT_EQ(std::get<KafkaError>(answers.at(commit).what), kNone);
  EXPECT_LE(batches - before, 6u);
}

TEST_F(Consumers, AFreePartitionGoesToTheMemberThatAsksNext) {
  Crowd(4);
  for (const char* id : {"2", "3", "1", "2", "3", "1"}) {
    Ask(Steady(id));
    Pass(100);
  }
  Ask({"g", "0", kLeaveEpoch});
  EXPECT_EQ(stored()->TargetOf("2").begin()->second.size(), 2u);
}

TEST_F(Consumers, AThousandJoinsAreGathered) {
  SetTopic("t", 1'000);
  Crowd(1'000);
  EXPECT_EQ(state(), "Stable");
  EXPECT_EQ(batches, 5u);
}

// It compares the best of many rounds in processor time, which a busy machine does not stretch.
TEST_F(Consumers, ASteadyHeartbeatCostsNoMoreInALargeGroup) {
  const auto cost_among = [&](int members) {
    Crowd(members);
    const auto call = Steady("5");
    std::clock_t best = std::numeric_limits<std::clock_t>::max();
    for (int round = 0; round < 10; ++round) {
      const std::clock_t start = std::clock();
      for (int i = 0; i < 1'000; ++i) coordinator->Submit(1, call, now);
      best = std::min(best, std::clock() - start);
      const GroupOutput output = coordinator->Take();
      EXPECT_EQ(output.answers.size(), 1'000u);
      EXPECT_TRUE(output.proposals.empty() && output.jobs.empty());
    }
    return best;
  };
  const std::clock_t small = cost_among(10);
  EXPECT_LT(cost_among(5'000), 10 * small);
}

}  // namespace
}  // namespace kronika::broker
