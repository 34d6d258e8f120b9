// Leaderships that move on purpose, with three brokers on a simulated network: elections that a
// client asks for, the hand-over of a broker that stops, whose disk is short or that its operator
// drained, and leaders that return.
#include <algorithm>
#include <vector>

#include "tests/unit/broker/leadership/leader_moves.h"

namespace kronika::broker {
namespace {

TEST_F(LeaderMoves, AnElectionMovesEachPartitionToItsPreferredReplica) {
  Move(0, 2);
  Move(1, 3);
  const auto gained = At(1).groups.turns().leaderships_gained();
  EXPECT_EQ(
      Elect(3, {0, 1, 2, 9}, seconds(5)),
      (std::vector<KafkaError>{KafkaError::kNone, KafkaError::kNone, KafkaError::kElectionNotNeeded,
                               KafkaError::kUnknownTopicOrPartition}));
  EXPECT_EQ(Leaders(), Preferred()) << "the answer leaves when they lead";
  EXPECT_EQ(At(1).groups.turns().leaderships_gained().by_transfer, gained.by_transfer + 1);
  EXPECT_EQ(At(1).groups.turns().leaderships_gained().by_election, gained.by_election);
}

TEST_F(LeaderMoves, APreferredReplicaThatIsDownOrBehindIsNotAvailable) {
  Move(0, 2);
  down_ = {BrokerId{1}};
  EXPECT_EQ(Elect(3, {0}, seconds(5)),
            (std::vector<KafkaError>{KafkaError::kPreferredLeaderNotAvailable}));
  down_.clear();
  // The disk of broker 1 hangs; the others go on without it, and the leader alone knows how long.
  At(1).store.SetSyncDelay(seconds(60));
  ASSERT_TRUE(At(2).groups.Find(GroupId{1})->Propose(raft::EntryType::kData, Slice::CopyOf("x")));
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(Elect(3, {0}, seconds(1)), (std::vector<KafkaError>{KafkaError::kRequestTimedOut}))
      << "still in sync: it may catch up";
  scheduler_.RunFor(seconds(10));
  EXPECT_EQ(Elect(3, {0}, seconds(1)),
            (std::vector<KafkaError>{KafkaError::kPreferredLeaderNotAvailable}));
}

// The transfers are looked at after the group has taken the request, and before its turn ends.
TEST_F(LeaderMoves, ATransferIsNotTakenForFailedWhenItsSuccessorAsksForTheVote) {
  Node& leader = At(1);
  raft::Group& group = *leader.groups.Find(GroupId{1});
  const raft::NodeStatus before = group.status();
  At(2).loop.Pause();
  leader.loop.RunAfter(LeaderTransfers::kPoll, [&] {
    group.Step({.type = raft::MessageType::kVote,
                .from = At(2).groups.Find(GroupId{1})->self(),
                .to = group.self(),
                .term = before.term + 1,
                .log_index = before.last,
                .log_term = before.term,
                .transfer = true});
    At(2).loop.Resume();
  });
  ASSERT_EQ(leader.transfers.Start(GroupId{1}, BrokerId{2}, TransferReason::kDisk),
            TransferAnswer::kStarted);
  ASSERT_TRUE(RunUntil([&] { return leader.transfers.under_way() == 0; }, seconds(2)));
  EXPECT_EQ(leader.transfers.counters().failed, 0U);
  EXPECT_EQ(leader.transfers.counters().completed[std::to_underlying(TransferReason::kDisk)], 1U);
  EXPECT_EQ(group.status().leader.broker, BrokerId{2});
}

TEST_F(LeaderMoves, AStoppingBrokerHandsEverythingOver) {
  ASSERT_TRUE(RunUntil([&] { return Controller() != kNoBroker; }, seconds(5)));
  const int stopping = Controller().value;
  const auto before = Leaders();
  EXPECT_LT(Stop(stopping), milliseconds(500));
  const auto after = Leaders();
  for (std::size_t p = 0; p < after.size(); ++p) {
    EXPECT_NE(after[p], stopping);
    EXPECT_NE(after[p], kNoBroker.value) << "somebody else leads already";
    EXPECT_TRUE(before[p] == stopping || after[p] == before[p]);
  }
  EXPECT_NE(Controller(), kNoBroker);
  EXPECT_NE(Controller().value, stopping);
  for (auto& node : nodes_) EXPECT_EQ(node->transfers.counters().failed, 0U);
  EXPECT_NE(At(stopping).log.lines.back().find("transferred 3 of 3 leaderships"), std::string::npos)
      << At(stopping).log.lines.back();
}

TEST_F(LeaderMoves, AStopHandsOverMoreThanAStepHas) {
  constexpr std::uint32_t kMore = raft::GroupWalk::kPerStep + 10;
  const raft::Membership members{
      .voters = {{BrokerId{1}, {}}, {BrokerId{2}, {}}, {BrokerId{3}, {}}}};
  for (auto& node : nodes_) {
    for (std::uint32_t i = 0; i < kMore; ++i)
      AddGroup(*node, GroupId{100 + i}, members, {node->self, {}});
  }
  scheduler_.RunFor(seconds(2));
  EXPECT_LT(Stop(1), seconds(2));
  EXPECT_GT(At(1).transfers.counters().completed[std::to_underlying(TransferReason::kStop)], kMore);
  EXPECT_NE(At(1).log.lines.back().find("; 0 not transferred"), std::string::npos)
      << At(1).log.lines.back();
}

TEST_F(LeaderMoves, NothingIsHandedToABrokerThatStops) {
  Stop(1);
  EXPECT_EQ(At(2).transfers.Start(GroupId{2}, BrokerId{1}, TransferReason::kElection),
            TransferAnswer::kNotAvailable);
  // Nor does it campaign when the leader dies.
  Kill(3);
  ASSERT_TRUE(RunUntil([&] { return Leaders() == std::vector<int>(kPartitions, 2); }, seconds(10)));
}

TEST_F(LeaderMoves, BrokersThatStopTogetherDoNotWaitForEachOther) {
  int done = 0;
  const Instant began = scheduler_.Now();
  for (auto& node : nodes_) node->parts.hand_over.Begin(seconds(5), [&] { ++done; });
  EXPECT_TRUE(RunUntil([&] { return done == 3; }, seconds(10)));
  EXPECT_LT(scheduler_.Now() - began, milliseconds(200));
}

TEST_F(LeaderMoves, AStopDoesNotWaitForASuccessorThatIsLost) {
  bool done = false;
  At(1).parts.hand_over.Begin(seconds(5), [&] { done = true; });
  ASSERT_TRUE(RunUntil([&] { return At(1).transfers.under_way() > 0; }, seconds(1)));
  Kill(2);
  Kill(3);
  EXPECT_TRUE(RunUntil([&] { return done; }, milliseconds(300)));
}

TEST_F(LeaderMoves, AStopWithoutAnybodyElseIsNotHeldUp) {
  Kill(2);
  Kill(3);
  EXPECT_LT(Stop(1), milliseconds(200));
}

TEST_F(LeaderMoves, AHandOverEndsAtItsLimit) {
  // The others live, and answer broker 1 nothing.
  networks_[kMainShard].Cut(BrokerId{2}, BrokerId{1});
  networks_[kMainShard].Cut(BrokerId{3}, BrokerId{1});
  EXPECT_LE(Stop(1, milliseconds(800)), milliseconds(850));
}

TEST_F(LeaderMoves, LeadersReturnOnceTheirPreferredReplicaHasSettled) {
  Move(0, 2);
  Move(3, 3);
  for (auto& node : nodes_) node->returns.Start();
  const Instant began = scheduler_.Now();
  scheduler_.RunFor(milliseconds(4900));
  EXPECT_NE(Leaders(), Preferred());
  EXPECT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(2)));
  EXPECT_GE(scheduler_.Now() - began, seconds(5));
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(At(2).transfers.counters().completed[1] + At(3).transfers.counters().completed[1], 2U);
}

TEST_F(LeaderMoves, ALeaderReturnsAlsoWhereTheGroupsTakeSeveralSteps) {
  const raft::ReplicaId self{BrokerId{2}, {}};
  for (std::uint32_t i = 0; i < ReplicaWalk::kPerStep; ++i)
    AddGroup(At(2), GroupId{100 + i}, {.voters = {self}}, self);
  ReplicaWalk walk;
  std::size_t visited = 0;
  const auto visit = [&](raft::Group&, const metadata::PartitionRef&) { ++visited; };
  EXPECT_FALSE(walk.Step(At(2).groups, *image_, visit));
  At(2).groups.CloseGroup(GroupId{100 + ReplicaWalk::kPerStep - 1});
  EXPECT_TRUE(walk.Step(At(2).groups, *image_, visit));
  EXPECT_EQ(visited, ReplicaWalk::kPerStep + kPartitions) << "and the metadata group, less one";
  Move(0, 2);
  At(2).returns.Start();
  EXPECT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(8)));
}

TEST_F(LeaderMoves, NoLeaderReturnsToAReplicaThatWasLostMeanwhile) {
  Move(0, 2);
  At(2).returns.Start();
  scheduler_.RunFor(seconds(4));
  networks_[kMainShard].ResetAll(BrokerId{1});
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(LeaderOf(GroupId{1}).value, 2) << "it has to settle anew";
  EXPECT_TRUE(RunUntil([&] { return LeaderOf(GroupId{1}).value == 1; }, seconds(4)));
}

TEST_F(LeaderMoves, WhoseDiskIsShortLeavesThePartitionsToOthers) {
  const BrokerId controller = Controller();
  At(1).room = raft::DiskRoom::kLow;
  ASSERT_TRUE(RunUntil([&] { return Leaders() == std::vector{2, 2, 3, 2, 2, 3}; }, seconds(1)));
  scheduler_.RunFor(milliseconds(100));
  EXPECT_EQ(At(1).transfers.counters().completed[std::to_underlying(TransferReason::kDisk)], 2U);
  EXPECT_EQ(Elect(3, {0}, seconds(5)),
            (std::vector<KafkaError>{KafkaError::kPreferredLeaderNotAvailable}));
  EXPECT_EQ(Controller(), controller) << "the metadata group stays";
  // Whoever is elected without knowing better hands over, too.
  At(2).room = raft::DiskRoom::kLow;
  ASSERT_TRUE(RunUntil([&] { return Leaders() == std::vector<int>(kPartitions, 3); }, seconds(2)));
  At(2).room = raft::DiskRoom::kEnough;
  Kill(3);
  EXPECT_TRUE(RunUntil([&] { return Leaders() == std::vector<int>(kPartitions, 2); }, seconds(10)));
}

TEST_F(LeaderMoves, OnlyWhoSaysThatItCanWriteTakesOverFromAShortDisk) {
  At(2).room = raft::DiskRoom::kNearlyFull;
  At(3).room = raft::DiskRoom::kUnsaid;  // as brokers do whose version does not know the word
  At(1).room = raft::DiskRoom::kLow;
  scheduler_.RunFor(seconds(5));
  EXPECT_EQ(Leaders(), Preferred());
  At(3).room = raft::DiskRoom::kEnough;
  EXPECT_TRUE(RunUntil([&] { return Leaders() == std::vector<int>(kPartitions, 3); }, seconds(1)));
}

TEST_F(LeaderMoves, ADrainedBrokerHandsEverythingOverAndTakesNothingBack) {
  ASSERT_TRUE(RunUntil([&] { return Controller() != kNoBroker; }, seconds(5)));
  const int drained = Controller().value;
  for (auto& node : nodes_) node->returns.Start();
  Set(drained, metadata::BrokerState::kDrained);
  const auto leads_nothing = [&] {
    const auto leaders = Leaders();
    return std::ranges::count(leaders, drained) == 0 && Controller() != kNoBroker &&
           Controller().value != drained;
  };
  ASSERT_TRUE(RunUntil(leads_nothing, seconds(1)));
  scheduler_.RunFor(seconds(30));
  EXPECT_TRUE(leads_nothing());
  EXPECT_EQ(Elect(drained % 3 + 1, {drained - 1}, seconds(5)),
            (std::vector<KafkaError>{KafkaError::kPreferredLeaderNotAvailable}));
  Set(drained, metadata::BrokerState::kServing);
  EXPECT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(20)));
}

TEST_F(LeaderMoves, WhereNobodyElseIsLeftADrainedBrokerLeads) {
  Set(1, metadata::BrokerState::kDrained);
  ASSERT_TRUE(RunUntil([&] { return std::ranges::count(Leaders(), 1) == 0; }, seconds(2)));
  Set(2, metadata::BrokerState::kDrained);
  ASSERT_TRUE(RunUntil([&] { return Leaders() == std::vector<int>(kPartitions, 3); }, seconds(2)));
  Stop(3);
  const auto leaders = Leaders();
  EXPECT_EQ(std::ranges::count(leaders, 3), 0) << "whoever stops has no choice";
  EXPECT_EQ(std::ranges::count(leaders, kNoBroker.value), 0);
}

TEST_F(LeaderMoves, LeadersComeBackToADiskThatFlapsLaterEachTime) {
  for (auto& node : nodes_) node->returns.Start();
  for (const int wait_s : {5, 10, 20}) {
    At(1).room = raft::DiskRoom::kLow;
    ASSERT_TRUE(RunUntil([&] { return Leaders()[0] == 2 && Leaders()[3] == 2; }, seconds(1)));
    At(1).room = raft::DiskRoom::kEnough;
    scheduler_.RunFor(seconds(wait_s) - milliseconds(200));
    EXPECT_EQ(Leaders()[0], 2) << wait_s;
    ASSERT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(2))) << wait_s;
  }
}

}  // namespace
}  // namespace kronika::broker
