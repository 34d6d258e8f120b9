// What a broker's log says of the others: which lines, when, and how many at most.
#include "broker/admin/cluster_news.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/support/cpp/log_lines.h"

namespace kronika::broker::cluster_news_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr BrokerId kSelf{1}, kSecond{2}, kThird{3};
constexpr std::uint32_t kGroups = 100;

class ClusterNewsTest : public testing::Test {
 protected:
  void Start() {
    news_.Start();
    for (std::uint32_t group = 0; group < kGroups; ++group)
      Lead(group, group % 2 ? kSecond : kThird);
    Pass(seconds(20));
    log_.lines.clear();
  }
  void Pass(Duration duration) { scheduler_.RunFor(duration); }
  void Lead(std::uint32_t group, BrokerId leader,
            std::vector<BrokerId> isr = {kSelf, kSecond, kThird}) {
    raft::LeaderState state{.group = GroupId{group + 1}, .leader = leader, .isr = std::move(isr)};
    states_.insert_or_assign(group, state);
    news_.OnLeaderState(state);
  }
  std::vector<std::string> Take() { return std::exchange(log_.lines, {}); }
  using Lines = std::vector<std::string>;

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  LogLines log_{LogLevel::kInfo};
  std::set<BrokerId> heard_ = {kSecond, kThird};
  std::set<BrokerId> paused_;  // their streams stand
  BrokerId controller_ = kSelf;
  std::set<std::uint32_t> gone_;  // groups that the metadata has no more
  std::map<std::uint32_t, raft::LeaderState> states_;
  ClusterNews news_{
      {.loop = loop_,
       .log = log_,
       .self = kSelf,
       .peers = [] { return std::vector{kSecond, kThird}; },
       .heard = [this](BrokerId id) { return heard_.contains(id); },
       .connected = [this](BrokerId id) { return heard_.contains(id) || paused_.contains(id); },
       .controller = [this] { return controller_; },
       .placed = [this](GroupId group, auto) { return !gone_.contains(group.value); }}};
};

TEST_F(ClusterNewsTest, AStartIsNoNews) {
  news_.Start();
  for (std::uint32_t group = 0; group < kGroups; ++group) Lead(group, kSecond);
  Pass(minutes(5));
  EXPECT_EQ(Take(), Lines{"broker 1 is the controller"});
}

// Both only follow, and the third one leads.
TEST_F(ClusterNewsTest, WhoHasNothingToSayIsNotLost) {
  controller_ = kThird;
  news_.Start();
  Lead(0, kThird);
  Pass(seconds(20));
  log_.lines.clear();
  paused_ = {kSecond, kThird};
  heard_.erase(kSecond);
  Pass(seconds(20));
  EXPECT_EQ(Take(), Lines{});
  heard_.erase(kThird);
  Pass(seconds(5));
  EXPECT_EQ(Take(), Lines{"broker 3 is unreachable: its heartbeats have stopped"});
}

TEST_F(ClusterNewsTest, ALossIsAFewLinesHoweverManyPartitionsThereAre) {
  Start();
  heard_.erase(kSecond);
  for (std::uint32_t group = 1; group < kGroups; group += 2) {
    Lead(group, kNoBroker);
    Lead(group, group % 4 == 1 ? kSelf : kThird);
  }
  Pass(seconds(3));
  EXPECT_EQ(Take(),
            (Lines{"broker 2 is unreachable: its heartbeats have stopped",
                   "leadership moved: 25 partitions from broker 2 to broker 1, 25 partitions "
                   "from broker 2 to broker 3"}));
  for (const auto& [group, state] : std::map(states_)) Lead(group, state.leader, {kSelf, kThird});
  Pass(seconds(3));
  EXPECT_EQ(Take(), Lines{"broker 2 fell behind: it is out of sync in 100 partitions"});
  heard_.insert(kSecond);
  for (const auto& [group, state] : std::map(states_)) Lead(group, state.leader);
  Pass(seconds(3));
  EXPECT_EQ(Take(), (Lines{"broker 2 is back",
                           "broker 2 caught up: it is in sync in all its partitions again"}));
  Pass(minutes(5));
  EXPECT_EQ(Take(), Lines{});
}

TEST_F(ClusterNewsTest, WhoComesAndGoesIsCountedAndNotTold) {
  Start();
  constexpr int kMinutes = 10;
  for (int i = 0; i < kMinutes * 60 / 4; ++i) {
    heard_.erase(kSecond);
    for (std::uint32_t group = 0; group < kGroups; ++group) Lead(group, kThird, {kSelf, kThird});
    Pass(seconds(2));
    heard_.insert(kSecond);
    for (std::uint32_t group = 0; group < kGroups; ++group) Lead(group, kSecond);
    Pass(seconds(2));
  }
  Pass(minutes(2));
  const Lines lines = Take();
  constexpr std::size_t kKinds = 3;  // lost or back, leaders, in sync
  EXPECT_LE(lines.size(), kKinds * (ClusterNews::kLinesAtOnce + kMinutes + 3));
  EXPECT_GT(lines.size(), 10U);
  EXPECT_TRUE(std::ranges::any_of(
      lines, [](const auto& line) { return line.find("contact was lost") != line.npos; }));
}

TEST_F(ClusterNewsTest, PartitionsWithoutALeaderAreTold) {
  Start();
  for (std::uint32_t group = 0; group < 3; ++group) Lead(group, kNoBroker);
  gone_.insert(1);  // its topic was deleted
  Pass(seconds(8));
  EXPECT_EQ(Take(), Lines{"2 partitions had no leader for 5 s: no quorum of replicas is reachable; "
                          "see `kronika cluster health`"});
  for (std::uint32_t group = 0; group < 3; ++group) Lead(group, group % 2 ? kSecond : kThird);
  Pass(seconds(3));
  EXPECT_EQ(Take(), Lines{"all leaderless partitions have a leader again"});
}

// Nobody is left who could say so.
TEST_F(ClusterNewsTest, PartitionsOfALostLeaderHaveNone) {
  Start();
  heard_.clear();
  Pass(minutes(1));
  const auto told = Take();
  EXPECT_EQ(std::ranges::count_if(told,
                                  [](const std::string& line) {
                                    return line.starts_with("100 partitions had no leader for 5 s");
                                  }),
            1)
      << told.size();
  heard_ = {kSecond, kThird};
  for (std::uint32_t group = 0; group < kGroups; ++group) Lead(group, group % 2 ? kSecond : kThird);
  Pass(minutes(1));
  const auto again = Take();
  EXPECT_NE(std::ranges::find(again, "all leaderless partitions have a leader again"), again.end());
}

TEST_F(ClusterNewsTest, WhoIsNeverHeardOfIsToldOnce) {
  heard_.erase(kThird);
  news_.Start();
  Pass(minutes(5));
  EXPECT_EQ(Take(), (Lines{"broker 1 is the controller",
                           "no heartbeat from broker 3 yet; check that it is running and that its "
                           "inter-broker port is reachable"}));
  heard_.insert(kThird);
  Pass(seconds(3));
  EXPECT_EQ(Take(), Lines{"broker 3 is back"});
}

}  // namespace
}  // namespace kronika::broker::cluster_news_test
