// Who may lead in a leader's place, and which leaders return: the decisions.
#include "broker/leadership/leader_choice.h"

#include <gtest/gtest.h>

#include <set>

namespace kronika::broker {
namespace {

using std::chrono::seconds;

constexpr BrokerId kFirst{1}, kSecond{2}, kThird{3}, kFourth{4};

// Broker 1 leads; 2 and 3 are level, all of them live.
class LeaderChoice : public testing::Test {
 protected:
  LeaderChoice() {
    status.self = {kFirst, Incarnation{7}};
    status.role = raft::Role::kLeader;
    for (const BrokerId broker : {kFirst, kSecond, kThird}) {
      const raft::ReplicaId id{broker, Incarnation{7}};
      status.membership.voters.push_back(id);
      status.replicas.push_back({.id = id, .voter = true, .active = true});
    }
  }
  Fitness Judge(BrokerId broker) { return JudgeSuccessor(status, broker, rules); }
  BrokerId Choose(BrokerId tried = kNoBroker) {
    return ChooseSuccessor(status, tried, rules).broker;
  }

  raft::NodeStatus status;
  std::set<BrokerId> leads_nothing, not_heard_of, short_of_room;
  SuccessorRules rules{.level_ticks = 20,
                       .reachable = [this](BrokerId id) { return !leads_nothing.contains(id); },
                       .may_lead = [this](BrokerId id) { return !not_heard_of.contains(id); },
                       .suited = [this](BrokerId id) { return !short_of_room.contains(id); }};
};

TEST_F(LeaderChoice, OnlyALevelVoterOfALiveBrokerIsFit) {
  EXPECT_EQ(Judge(kSecond), Fitness::kFit);
  EXPECT_EQ(Judge(kFirst), Fitness::kUnfit) << "it leads";
  EXPECT_EQ(Judge(kFourth), Fitness::kUnfit) << "it has no replica";
  status.replicas[1].ticks_since_caught_up = 20;
  EXPECT_EQ(Judge(kSecond), Fitness::kFit);
  status.replicas[1].ticks_since_caught_up = 21;
  EXPECT_EQ(Judge(kSecond), Fitness::kLags);
  status.replicas[1].ticks_since_caught_up = 0;
  status.replicas[1].active = false;
  EXPECT_EQ(Judge(kSecond), Fitness::kLags) << "it does not answer";
  status.last = Index{1000};
  status.replicas[2].match = Index{744};
  EXPECT_EQ(Judge(kThird), Fitness::kFit);
  status.replicas[2].match = Index{743};
  EXPECT_EQ(Judge(kThird), Fitness::kLags) << "as of a new leader that was told nothing yet";
  leads_nothing = {kThird};
  EXPECT_EQ(Judge(kThird), Fitness::kUnfit);
}

TEST_F(LeaderChoice, WhoIsConnectedAndNotHeardOfByTheControllerIsWaitedFor) {
  not_heard_of = {kSecond, kThird};
  EXPECT_EQ(Judge(kSecond), Fitness::kLags);
  EXPECT_EQ(Choose(), kNoBroker);
  EXPECT_TRUE(ChooseSuccessor(status, kNoBroker, rules).later);
  leads_nothing = {kSecond, kThird};
  EXPECT_FALSE(ChooseSuccessor(status, kNoBroker, rules).later);
}

TEST_F(LeaderChoice, ALearnerOrAReplacedReplicaIsNot) {
  status.membership.voters.pop_back();
  status.membership.learners.push_back({kThird, Incarnation{7}});
  EXPECT_EQ(Judge(kThird), Fitness::kUnfit);
  status.membership.voters[1].incarnation = Incarnation{9};
  EXPECT_EQ(Judge(kSecond), Fitness::kUnfit) << "of the new replica nothing is known yet";
}

TEST_F(LeaderChoice, TheFirstInTheAssignmentTakesOver) {
  EXPECT_EQ(Choose(), kSecond);
  std::swap(status.membership.voters[1], status.membership.voters[2]);
  EXPECT_EQ(Choose(), kThird);
  status.replicas[2].ticks_since_caught_up = 100;
  EXPECT_EQ(Choose(), kSecond);
}

TEST_F(LeaderChoice, WhoDidNotTakeOverIsAskedAfterTheOthers) {
  EXPECT_EQ(Choose(kSecond), kThird);
  EXPECT_EQ(Choose(kThird), kSecond);
  leads_nothing = {kThird};
  EXPECT_EQ(Choose(kSecond), kSecond);
}

TEST_F(LeaderChoice, WhoLagsIsWorthWaitingForAndWhoIsDownIsNot) {
  leads_nothing = {kThird};
  status.replicas[1].ticks_since_caught_up = 100;
  Successor none = ChooseSuccessor(status, kNoBroker, rules);
  EXPECT_EQ(none.broker, kNoBroker);
  EXPECT_TRUE(none.later);
  leads_nothing = {kSecond, kThird};
  none = ChooseSuccessor(status, kNoBroker, rules);
  EXPECT_EQ(none.broker, kNoBroker);
  EXPECT_FALSE(none.later);
}

TEST_F(LeaderChoice, WhoseDiskIsShortOfRoomComesAfterAllOthers) {
  short_of_room = {kSecond};
  EXPECT_EQ(Judge(kSecond), Fitness::kLastResort);
  EXPECT_EQ(Choose(), kThird);
  EXPECT_EQ(Choose(kThird), kThird) << "asked before, but there one can write";
  leads_nothing = {kThird};
  const Successor none_better = ChooseSuccessor(status, kNoBroker, rules);
  EXPECT_EQ(none_better.broker, kSecond);
  EXPECT_FALSE(none_better.suited);
  status.replicas[1].active = false;
  EXPECT_EQ(Judge(kSecond), Fitness::kLags);
}

std::vector<std::uint32_t> Groups(const std::vector<ReturnCandidate>& candidates) {
  std::vector<std::uint32_t> out;
  for (const auto& each : candidates) out.push_back(each.group.value);
  return out;
}

TEST(PlanReturns, OnlyWhatWasFitForLongEnoughAndFewAtOnce) {
  const Instant start{};
  std::vector<ReturnCandidate> candidates;
  for (std::uint32_t i = 1; i <= 6; ++i)
    candidates.push_back({GroupId{i}, kSecond, start + seconds(10 - i)});  // 6 is fit the longest
  const ReturnRules rules{.settle = seconds(5), .at_once_max = 3};
  const auto plan = [&](std::size_t under_way, int now_s) {
    return Groups(PlanReturns(candidates, under_way, rules, start + seconds(now_s)));
  };
  EXPECT_TRUE(plan(0, 8).empty());
  EXPECT_EQ(plan(0, 9), (std::vector<std::uint32_t>{6}));
  EXPECT_EQ(plan(0, 10), (std::vector<std::uint32_t>{6, 5}));
  EXPECT_EQ(plan(0, 100), (std::vector<std::uint32_t>{6, 5, 4}));
  EXPECT_EQ(plan(2, 100), (std::vector<std::uint32_t>{6}));
  EXPECT_TRUE(plan(3, 100).empty());
  EXPECT_TRUE(plan(9, 100).empty());
  candidates[5].patience = 2;  // its broker's disk ran short again
  EXPECT_EQ(plan(0, 10), (std::vector<std::uint32_t>{5}));
  EXPECT_EQ(plan(0, 14), (std::vector<std::uint32_t>{6, 5, 4}));
}

TEST(Shortages, EachRelapseDoublesThePatienceAndALongHealthForgetsThem) {
  Shortages shortages(seconds(10));
  Instant now{};
  const auto patience_after = [&](int healthy_s) {
    now = now + seconds(healthy_s);
    shortages.OnShort(kSecond, now);
    shortages.OnShort(kSecond, now);  // said again
    now = now + seconds(100);         // however long it is short
    shortages.OnRoom(kSecond, now);
    return shortages.PatienceWith(kSecond);
  };
  EXPECT_EQ(shortages.PatienceWith(kSecond), 1);
  EXPECT_EQ(patience_after(1000), 1);
  EXPECT_EQ(patience_after(19), 2);
  EXPECT_EQ(patience_after(39), 4);
  EXPECT_EQ(patience_after(80), 1) << "leaders were back for as long as they had stayed away";
  for (int i = 0; i < 10; ++i) patience_after(1);
  EXPECT_EQ(shortages.PatienceWith(kSecond), Shortages::kPatienceMax);
  EXPECT_EQ(shortages.PatienceWith(kThird), 1);
}

}  // namespace
}  // namespace kronika::broker
