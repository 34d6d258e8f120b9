// Leaderships that move on purpose, on brokers whose partitions are on two further shards.
#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "broker/controller/absence_inquiry.h"
#include "broker/controller/testimony.h"
#include "tests/unit/broker/leadership/leader_moves.h"

namespace kronika::broker {
namespace {

// Each broker leads one partition on each of the shards 1 and 2.
class ShardedMoves : public LeaderMoves {
 protected:
  ShardedMoves() : LeaderMoves(3) {}

  void SetUp() override {
    LeaderMoves::SetUp();
    ASSERT_TRUE(RunUntil([&] { return Controller() != kNoBroker; }, seconds(5)));
    controller_ = Controller().value;
  }
  std::ptrdiff_t PartitionsLed() const { return std::ranges::count(Leaders(), controller_); }
  bool HasOtherController() const {
    return Controller() != kNoBroker && Controller().value != controller_;
  }
  std::ptrdiff_t LinesWith(std::string_view text) {
    return std::ranges::count_if(At(controller_).log.lines,
                                 [&](const std::string& line) { return line.contains(text); });
  }

  int controller_ = 0;
};

TEST_F(ShardedMoves, AnElectionReachesEachPartitionsShard) {
  Move(0, 2);
  Move(3, 2);
  Move(1, 3);
  EXPECT_EQ(Elect(3, {0, 1, 3}, seconds(5)), std::vector(3, KafkaError::kNone));
  EXPECT_EQ(Leaders(), Preferred());
}

TEST_F(ShardedMoves, AStopMovesTheMetadataGroupAfterTheSlowestShard) {
  SimLoop& slow = At(controller_).shards[2].loop;
  bool done = false;
  slow.Pause();
  At(controller_).parts.hand_over.Begin(seconds(5), [&] { done = true; });
  scheduler_.RunFor(milliseconds(300));
  EXPECT_EQ(PartitionsLed(), 1) << "the other shard does not wait";
  EXPECT_EQ(Controller().value, controller_);
  slow.Resume();
  ASSERT_TRUE(RunUntil([&] { return done; }, milliseconds(500)));
  EXPECT_EQ(PartitionsLed(), 0);
  EXPECT_TRUE(HasOtherController());
  EXPECT_EQ(LinesWith("before shutdown"), 1);
  EXPECT_EQ(LinesWith("transferred 3 of 3 leaderships"), 1);
}

TEST_F(ShardedMoves, AStopKeepsItsLimitThoughAShardDoesNotAnswer) {
  At(controller_).shards[2].loop.Pause();
  EXPECT_EQ(Stop(controller_, seconds(1)), seconds(1) + BrokerHandOver::kLastRoundMax);
  At(controller_).shards[2].loop.Resume();
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(LinesWith("before shutdown"), 1) << "a late answer ends nothing again";
}

TEST_F(ShardedMoves, AStopOnABusyMainLoopStillCountsItsLeaderships) {
  bool done = false;
  At(controller_).parts.hand_over.Begin(milliseconds(1), [&] { done = true; });
  At(controller_).loop.Pause();
  scheduler_.RunFor(BrokerHandOver::kLastRoundMax + milliseconds(10));
  At(controller_).loop.Resume();
  ASSERT_TRUE(RunUntil([&] { return done; }, milliseconds(100)));
  EXPECT_EQ(LinesWith("of 3 leaderships"), 1);
}

TEST_F(ShardedMoves, ADrainMovesTheMetadataGroupLastAndIsLoggedOnce) {
  // The followers of this shard are paused, so that its transfer takes a while.
  const auto pause_followers = [&](auto change) {
    for (auto& node : nodes_) {
      if (node->self.value != controller_) (node->shards[2].loop.*change)();
    }
  };
  Set(controller_, metadata::BrokerState::kDrained);
  const LeaderTransfers& transfers = At(controller_).shards[2].leaders.transfers;
  ASSERT_TRUE(RunUntil([&] { return transfers.under_way() > 0; }, seconds(1)));
  pause_followers(&SimLoop::Pause);
  scheduler_.RunFor(milliseconds(400));
  EXPECT_EQ(Controller().value, controller_);
  EXPECT_EQ(LinesWith("started 2 leadership transfers"), 1);
  pause_followers(&SimLoop::Resume);
  EXPECT_TRUE(RunUntil([&] { return PartitionsLed() == 0 && HasOtherController(); }, seconds(2)));
}

TEST_F(ShardedMoves, ASilentShardDoesNotKeepTheControllerOnADrainedBroker) {
  At(controller_).shards[2].loop.Pause();
  Set(controller_, metadata::BrokerState::kDrained);
  const auto has_moved = [&] { return HasOtherController(); };
  EXPECT_FALSE(RunUntil(has_moved, BrokerRelief::kPatience - seconds(1)));
  EXPECT_TRUE(RunUntil(has_moved, seconds(2)));
}

TEST_F(ShardedMoves, ADrainIsJudgedByTheGroupsOfAllShards) {
  std::deque<AbsenceInquiry> inquiries;
  for (auto& node : nodes_) {
    inquiries.emplace_back(AbsenceInquiry::Environment{
        node->loop, node->groups,
        node->All().To<raft::GroupManager>(std::mem_fn(&TestShard::groups)),
        [this] { return image_; }, node->self});
    inquiries.back().Serve();
  }
  std::optional<Status> judged;
  inquiries.front().Ask({.broker = BrokerId{2}, .change = metadata::StateChange::kDrain},
                        [&](Status status) { judged = std::move(status); });
  ASSERT_TRUE(RunUntil([&] { return judged.has_value(); }, seconds(5)));
  EXPECT_TRUE(*judged) << judged->error().text;
}

TEST(MergeGroups, AShardThatDidNotAnswerIsNoShardWithoutGroups) {
  using Groups = std::vector<GroupId>;
  EXPECT_EQ(*MergeGroups({Groups{{1}, {4}}, Groups{}, Groups{{2}}}), (Groups{{1}, {2}, {4}}));
  EXPECT_FALSE(MergeGroups({Groups{{1}}, Fail(ErrorCode::kTimedOut, "no answer")}));
}

}  // namespace
}  // namespace kronika::broker
