// The balancer's goals one by one, when it waits, and what an operator's word does to it.
#include "metadata/balance/commands.h"
#include "metadata/balance/evening_pause.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/brokers/departures.h"
#include "metadata/controller/candidates.h"
#include "metadata/controller/placement.h"
#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"
#include "tests/unit/metadata/balance_world.h"

namespace kronika::metadata {
namespace {

// Three brokers have all 20 partitions of "t", and a fourth has just joined.
class BalanceTest : public testing::Test, public BalanceWorld {
 protected:
  BalanceTest() : BalanceWorld(3) {
    Create({.name = "t", .partitions = 20});
    Join(4);
  }
  std::int64_t VotersOn(std::int32_t id) const { return LoadOf(*image)[{id}].replicas; }
  const Partition& First() const { return *image->FindTopic("t")->partitions[0]; }
  void MoveByHand(std::vector<BrokerId> to) {
    const MoveRequest request{"t", 0, std::move(to)};
    Must(MovePartitions(View(), {&request, 1}, true).records);
  }
  // Whether the controller accepts it.
  bool Configure(std::string broker, std::string_view name, std::string value) {
    const AlterRequest request{ConfigScope::kBroker,
                               std::move(broker),
                               {{std::string(name), ConfigOperation::kSet, std::move(value)}}};
    const AlterPlan plan = AlterConfigs(View(), {&request, 1});
    Must(plan.records);
    return !plan.refusals.at(0);
  }
  static void ExpectWaits(const BalanceFacts& facts, std::string_view why) {
    const BalancePlan plan = PlanBalance(facts);
    EXPECT_EQ(plan.ready, 0u) << why;
    EXPECT_TRUE(plan.replaced.empty()) << why;
    EXPECT_TRUE(plan.waits.contains(why)) << plan.waits;
  }
};

TEST_F(BalanceTest, NewBrokersGetTheirShareAndNothingMoreIsCopied) {
  Join(5);
  std::uint64_t copied = 0;
  for (const PlannedMove& move : PlanBalance(Facts()).moves) copied += move.bytes;
  EXPECT_EQ(copied, 24 * kGiB);
  EXPECT_EQ(Schedule().Next(View()).size(), 2u) << "one large copy to each";
  for (const auto& each : Partitions()) sizes[each.partition->group] = 1000;
  EXPECT_EQ(Schedule().Next(View()).size(), MoveSchedule::kAtOnceMax);
  Settle();
  for (const auto& [id, load] : LoadOf(*image)) {
    EXPECT_EQ(load.replicas, 12);
    EXPECT_EQ(load.leaders, 4);
  }
}

TEST_F(BalanceTest, OnlyRepairsRunDuringAMirrorsFirstCopy) {
  BalanceFacts facts = Facts();
  facts.first_copy = true;
  ExpectWaits(facts, "first copy");
  silent = {BrokerId{3}};
  facts = Facts();
  facts.first_copy = true;
  EXPECT_EQ(PlanBalance(facts).ready, 20u);
}

TEST_F(BalanceTest, AFailingMoveIsCancelledAndTheOthersGoOn) {
  const Records begun = Schedule().Next(View());
  const GroupId group = std::get<MembershipWished>(begun.at(0)).group;
  Must(begun);
  ASSERT_TRUE(Schedule().Next(View()).empty()) << "one large copy at a time";
  BalanceFacts facts = Facts();
  facts.failing[group] = "bad checksum";
  const auto plan = std::make_shared<BalancePlan>(PlanBalance(facts));
  ASSERT_EQ(plan->warnings.size(), 1u);
  EXPECT_TRUE(plan->warnings.begin()->first.contains("bad checksum"));
  Must(MoveSchedule(plan).Next(View()));
  EndMoves();
  EXPECT_FALSE(image->FindMembers(group)->ReplicaOf({4}).valid());
  EXPECT_FALSE(image->FindGroup(group).partition->pinned);
  EXPECT_EQ(VotersOn(4), 1);
  facts = Facts();
  facts.set_aside[group] = "bad checksum";
  EXPECT_EQ(std::ranges::count(PlanBalance(facts).moves, group, &PlannedMove::group), 0);
}

TEST_F(BalanceTest, AnOperatorsFailingMoveStaysAndHoldsUpNoOther) {
  MoveByHand({{1}, {2}, {4}});
  BalanceFacts facts = Facts();
  facts.failing[First().group] = "bad checksum";
  const Records next = MoveSchedule(std::make_shared<BalancePlan>(PlanBalance(facts))).Next(View());
  ASSERT_EQ(next.size(), 1u);
  EXPECT_NE(std::get<MembershipWished>(next[0]).group, First().group);
}

TEST_F(BalanceTest, FailingRepairsKeepTryingAreReportedAndHoldUpNoOthers) {
  Create({.name = "u", .partitions = 4});
  silent.insert({3});
  const Records begun = Schedule().Next(View());
  Must(begun);
  ASSERT_TRUE(Schedule().Next(View()).empty()) << "no more at a time";
  BalanceFacts facts = Facts();
  for (const Record& each : begun)
    facts.failing[std::get<MembershipWished>(each).group] = "bad checksum";
  const auto plan = std::make_shared<BalancePlan>(PlanBalance(facts));
  ASSERT_EQ(plan->warnings.size(), 1u);
  EXPECT_TRUE(plan->warnings.begin()->first.contains("bad checksum"));
  EXPECT_EQ(plan->warnings.begin()->second, ObstacleKind::kBlockedRepair);
  const Records next = MoveSchedule(plan).Next(View());
  EXPECT_FALSE(next.empty());
  for (const Record& each : next)
    EXPECT_FALSE(facts.failing.contains(std::get<MembershipWished>(each).group));
}

TEST_F(BalanceTest, DifferingReplicasNeverMoveAndDamagedOnesOnlyForARepair) {
  const auto moves = [this](std::set<GroupId> BalanceFacts::* finding) {
    BalanceFacts facts = Facts();
    (facts.*finding).insert(First().group);
    const BalancePlan plan = PlanBalance(facts);
    EXPECT_FALSE(plan.obstacles.empty());
    return std::ranges::count(plan.moves, First().group, &PlannedMove::group);
  };
  EXPECT_EQ(moves(&BalanceFacts::differing), 0);
  EXPECT_EQ(moves(&BalanceFacts::damaged), 0);
  silent.insert({3});
  EXPECT_EQ(moves(&BalanceFacts::differing), 0);
  EXPECT_EQ(moves(&BalanceFacts::damaged), 1);
}

TEST_F(BalanceTest, UploadedBytesAreRoomForRepairs) {
  silent.insert({3});
  BalanceFacts facts = Facts();
  facts.disks[{4}] = {100 * kGiB, 90 * kGiB, 9 * kGiB};
  const BalancePlan blocked = PlanBalance(facts);
  ASSERT_EQ(blocked.warnings.size(), 1u);
  EXPECT_EQ(blocked.warnings.begin()->second, ObstacleKind::kBlockedRepair);
  facts.disks[{4}].uploaded_bytes = 80 * kGiB;
  const BalancePlan plan = PlanBalance(facts);
  EXPECT_EQ(std::ranges::count(plan.moves, MoveReason::kRepair, &PlannedMove::reason), 20);
  EXPECT_TRUE(plan.obstacles.empty());
}

TEST_F(BalanceTest, AnUnfitBrokerGetsOnlyMissingReplicas) {
  BalanceFacts facts = Facts();
  facts.unfit.insert({4});
  EXPECT_TRUE(PlanBalance(facts).moves.empty());
  facts.away_ms[{3}] = kLongAgoMs;
  EXPECT_EQ(PlanBalance(facts).moves.size(), 20u);

  ControllerView view = View();
  view.unfit.push_back({4});
  PlacementLoad load;
  Place(CandidatesFor(view).brokers, 8, 3, load);
  Place(CandidatesFor(view).brokers, 8, 4, load);
  EXPECT_EQ(load[{4}].replicas, 8);
  EXPECT_EQ(load[{4}].leaders, 0);
}

TEST_F(BalanceTest, LargeReplicasAreSwappedForSmallOnes) {
  Settle();
  for (const auto& [topic, partition] : Partitions()) {
    if (!partition->members.ReplicaOf({4}).valid()) sizes[partition->group] = 3 * kGiB;
  }
  BalanceFacts rested = Facts();
  for (const auto& [group, bytes] : sizes) rested.resting.insert(group);
  EXPECT_TRUE(PlanBalance(rested).moves.empty());
  Settle();
  for (const auto& [id, disk] : Facts().disks) {
    EXPECT_EQ(VotersOn(id.value), 15);
    EXPECT_GE(disk.used_bytes, 21 * kGiB);
    EXPECT_LE(disk.used_bytes, 23 * kGiB);
  }
}

TEST_F(BalanceTest, AFullDiskIsRelievedAsFarAsOthersHaveRoom) {
  disks = {{{1}, 11 * kGiB}, {{4}, 10 * kGiB}};
  Settle();
  EXPECT_EQ(VotersOn(1), 13);
  EXPECT_TRUE(PlanBalance(Facts()).obstacles.rbegin()->first.contains("broker 1 stays above 80 %"));
  disks.erase({4});
  Settle();
  EXPECT_EQ(VotersOn(1), 8);
}

TEST_F(BalanceTest, ZonesComeBeforeHosts) {
  Must(*SetBalanceMode(*image, "repair"));
  EXPECT_TRUE(PlanBalance(Facts()).moves.empty()) << "this mode evens nothing out";
  std::int32_t id = 0;
  for (const char* rack : {"a/1", "a/1", "a/2", "b/1"}) Join(++id, rack);
  Settle();
  EXPECT_EQ(VotersOn(4), 20);
  EXPECT_EQ(VotersOn(3), 20);
}

TEST_F(BalanceTest, NothingMovesInARollingRestartOrWithoutReports) {
  BalanceFacts facts = Facts();
  facts.steady_ms = 290'000;
  ExpectWaits(facts, "may begin in 10 s");
  facts = Facts();
  facts.behind = {{2}};
  ExpectWaits(facts, "broker 2 has replicas that are not in sync");
  facts.disks.erase({2});
  ExpectWaits(facts, "broker 2 has not reported");
  facts.away_ms[{2}] = 899'000;
  ExpectWaits(facts, "due for replacement in 1 s");
}

TEST_F(BalanceTest, NoRepairOfAHeldOrDrainedBrokerOrInAnOutage) {
  silent = {{3}};
  BalanceFacts facts = Facts();
  facts.held = {{3}};
  ExpectWaits(facts, "broker 3 is quarantined");
  Join(5);
  silent = {{3}, {5}};
  ExpectWaits(Facts(), "brokers are offline (2 of 5)");
  silent = {{3}};
  Must({BrokerStateSet{{3}, BrokerState::kDrained}});
  ExpectWaits(Facts(), "broker 3 is drained");
}

TEST_F(BalanceTest, AnAbsentBrokerKeepsItsRecordsUntilItIsBackAndInSync) {
  Must(*SetBalanceMode(*image, "repair"));
  const raft::ReplicaId absent = First().members.ReplicaOf({3});
  silent = {{3}};
  Settle();
  EXPECT_EQ(VotersOn(4), 20);
  MoveByHand({{4}, {2}, {1}});
  Settle();
  EXPECT_EQ(First().members.learners, std::vector{absent});
  silent.clear();
  BalanceFacts facts = Facts();
  facts.behind = {{3}};
  EXPECT_TRUE(PlanBalance(facts).moves.empty());
  Settle();
  EXPECT_FALSE(image->HasPartitionOn({3}));
}

TEST_F(BalanceTest, WhatAReturningBrokerHasKeptIsNotCopiedAgain) {
  silent = {{3}};
  Settle();
  silent.clear();
  for (const PlannedMove& move : PlanBalance(Facts()).moves) EXPECT_EQ(move.bytes, 0u);
  Settle();
  EXPECT_EQ(VotersOn(3), 15);
}

TEST_F(BalanceTest, AReplacedBrokerLosesItsVoteAndCanBeDecommissioned) {
  silent = {{3}};
  Settle();
  ControllerView view = View();
  EXPECT_FALSE(NextMetadataMembers(view));
  view.replaced = PlanBalance(Facts()).replaced;
  EXPECT_EQ(BrokersOf(NextMetadataMembers(view).value_or(MembershipWished{}).voters),
            (std::vector<BrokerId>{{1}, {2}, {4}}));
  Must({BrokerStateSet{{3}, BrokerState::kLeaving}});
  Must(PlanDepartures(View(), 20));
  EndMoves();
  EXPECT_FALSE(image->HasPartitionOn({3}));
}

TEST_F(BalanceTest, AMoveToABrokerThatDiesIsTakenBack) {
  Must(Schedule().Next(View()));
  silent = {{4}};
  Settle();
  EXPECT_FALSE(image->HasPartitionOn({4}));
}

TEST_F(BalanceTest, ABrokerThatDiesWhileAReplicaIsRenewedIsReplaced) {
  Must(*ReplaceReplica(*image, First().group, First().members.ReplicaOf({3})));
  EXPECT_EQ(PlanBalance(Facts()).under_way.at(0).bytes, kGiB);
  silent = {{3}};
  Must(Schedule().Next(View()));
  EXPECT_EQ(VotersOn(3), 0);
  EndMoves();
  EXPECT_TRUE(First().members.learners.empty());
}

TEST_F(BalanceTest, AnOperatorsMoveWinsUntilItIsReleased) {
  MoveSchedule earlier = Schedule();
  const auto places = BrokersOf(First().members.voters);
  MoveByHand(places);
  EXPECT_TRUE(earlier.Next(View()).empty());
  EXPECT_NE(PlanBalance(Facts()).moves.at(0).group, First().group);
  EXPECT_FALSE(ReleasePins(*image, "t", 20));
  EXPECT_TRUE(ReleasePins(*image, "t", 1)->empty());
  Must(*ReleasePins(*image, "t", kAllPartitions));
  EXPECT_EQ(PlanBalance(Facts()).moves.at(0).group, First().group);
  Create({.name = "placed", .assignment = {places}});
  MoveByHand({{1}, {2}, {4}});
  EXPECT_EQ(PlanBalance(Facts()).pinned.size(), 2u);
}

TEST_F(BalanceTest, ACordonedBrokerKeepsItsReplicasAndIsAssignedNoNewOnes) {
  EXPECT_FALSE(Configure("", kCordonConfig, "*"));
  ASSERT_TRUE(Configure("4", kCordonConfig, "*"));
  EXPECT_FALSE(Create({.name = "u", .partitions = 8}).refusal);
  EXPECT_TRUE(Create({.name = "placed", .assignment = {{BrokerId{4}}}}).refusal);
  MoveByHand({{1}, {2}, {4}});
  EXPECT_EQ(VotersOn(4), 0);
  EXPECT_FALSE(MayTakeOver(*image, {{1}, {2}, {3}}, {3}, {4}));
  ASSERT_TRUE(Configure("3", kCordonConfig, "*"));
  EXPECT_TRUE(Create({.name = "fewer"}).refusal) << "the default stays three replicas";
  MoveByHand({{3}, {1}});
  EXPECT_TRUE(First().members.wish);
}

TEST_F(BalanceTest, ABrokerIsCordonedOnlyWithAllItsDataDirectories) {
  auto next = std::make_shared<Image>(*image);
  Broker broker = *image->FindBroker({4});
  broker.data_dirs = {"/a", "/b"};
  next->brokers.Set({4}, broker);
  image = next;
  ASSERT_TRUE(Configure("4", kCordonConfig, "/b, /removed"));
  EXPECT_TRUE(IsCordoned(*image, {4}, "/b"));
  EXPECT_FALSE(IsCordoned(*image, {4}, "/a") || IsCordoned(*image, {4}));
  ASSERT_TRUE(Configure("4", kCordonConfig, "//b,/a/"));
  EXPECT_TRUE(IsCordoned(*image, {4}));
}

TEST_F(BalanceTest, ACordonEndsTheBalancersMovesToThatBroker) {
  MoveSchedule earlier = Schedule();
  ASSERT_TRUE(Configure("4", kCordonConfig, "*"));
  EXPECT_TRUE(earlier.Next(View()).empty());
  EXPECT_TRUE(PlanBalance(Facts()).moves.empty());
  ASSERT_TRUE(Configure("4", kCordonConfig, ""));
  Must(Schedule().Next(View()));
  ASSERT_EQ(VotersOn(4), 1);
  ASSERT_TRUE(Configure("4", kCordonConfig, "*"));
  Settle();
  EXPECT_EQ(VotersOn(4), 0);
}

TEST_F(BalanceTest, EveningOutGivesWayToAnOperatorAndResumesAnHourLater) {
  MoveByHand(BrokersOf(First().members.voters));
  Must(Schedule().Next(View()));
  ASSERT_EQ(VotersOn(4), 1);
  EveningPause pause(image->applied);
  MoveByHand({{1}, {2}});
  Must(Schedule().Next(View()));
  EXPECT_EQ(VotersOn(4), 0);
  EndMoves();
  BalanceFacts facts = Facts();
  for (const int minutes : {0, 59, 60}) {
    const Instant now = Instant() + std::chrono::minutes(100 + minutes);
    facts.settled_index = pause.SettledIndex(facts.settings, now);
    const BalancePlan plan = PlanBalance(facts);
    pause.Observe(plan.operator_moves, now);
    EXPECT_EQ(plan.ready > 0, minutes == 60) << plan.waits;
  }
}

TEST_F(BalanceTest, AnEmptiedBrokerStaysEmptyUntilThePinsAreReleased) {
  Create({.name = "u", .partitions = 1, .replication_factor = 1});
  ASSERT_EQ(VotersOn(4), 1);
  const MoveRequest request{"u", 0, std::vector{BrokerId{1}}};
  Must(MovePartitions(View(), {&request, 1}, true).records);
  Settle();
  EXPECT_EQ(VotersOn(4), 0);
  BalanceFacts after_repairs = Facts();
  after_repairs.returned = {BrokerId{4}};
  EXPECT_GE(PlanBalance(after_repairs).moves.size(), 10U) << "no operator has emptied that one";
  Must(*ReleasePins(*image, "u", kAllPartitions));
  Settle();
  EXPECT_GE(VotersOn(4), 15);
}

TEST_F(BalanceTest, AnOperatorTakesOverAMoveByAskingForIt) {
  Must(Schedule().Next(View()));
  ASSERT_TRUE(IsBalancerMove(First().members));
  const auto wished = First().members.wish->voters;
  MoveByHand(BrokersOf(wished));
  EXPECT_FALSE(IsBalancerMove(First().members));
  EXPECT_EQ(First().members.wish->voters, wished) << "the copy goes on";
}

TEST_F(BalanceTest, AThrottleOnARepairIsNamedUnlessRepairsAreExempt) {
  ASSERT_TRUE(Configure("4", kReceivingRate, "50000"));
  ASSERT_TRUE(Configure("1", kReceivingRate, "50000"));
  Must(Schedule().Next(View()));
  EXPECT_TRUE(PlanBalance(Facts()).warnings.empty());
  silent.insert({3});
  Must(Schedule().Next(View()));
  const auto warnings = PlanBalance(Facts()).warnings;
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_TRUE(
      warnings.begin()->first.contains("--broker 4 --reset follower.replication.throttled.rate"));
  ASSERT_TRUE(Configure("", kRepairThrottledConfig, "false"));
  EXPECT_TRUE(PlanBalance(Facts()).warnings.empty());
}

TEST_F(BalanceTest, ModePinsAndReasonsAreStored) {
  MoveByHand({{1}, {2}, {4}});
  EXPECT_EQ(DecodePartition(AsBytes(EncodePartition(TestUuid(1), First())))->partition.members,
            First().members);
  EXPECT_TRUE(DecodePartition(AsBytes(EncodePartition(TestUuid(1), First())))->partition.pinned);
  Image read;
  ASSERT_TRUE(DecodeState(AsBytes(EncodeState(*image)), read));
  EXPECT_EQ(read.balance_mode, BalanceMode::kFull);
}

TEST(BalanceOfAGrownCluster, APinThatKeepsReplicasAwayIsAnObstacle) {
  BalanceWorld world(3);
  world.Create({.name = "__consumer_offsets", .replication_factor = 1});
  world.Must({PinSet{
      .topic = world.image->FindTopic("__consumer_offsets")->id, .partition = 0, .pinned = true}});
  const BalancePlan plan = PlanBalance(world.Facts());
  EXPECT_TRUE(plan.moves.empty());
  EXPECT_TRUE(
      plan.obstacles.contains("replicas are missing: the partition is pinned; unpin it with "
                              "`kronika cluster balance --release`"));
}

TEST(BalanceOfAGrownCluster, OnlyTopicsWithTheDefaultGetMoreReplicas) {
  BalanceWorld world(1, kVersionOfBalance - 1);
  world.Create({.name = "default"});
  world.Create({.name = "chosen", .replication_factor = 1});
  world.Create({.name = "__consumer_offsets", .replication_factor = 1});
  const auto factors = [&] {
    world.Settle();
    std::vector<std::size_t> out;
    for (const auto& each : world.Partitions())
      out.push_back(each.partition->members.voters.size());
    return out;
  };
  world.Must({FormatVersionSet{kFormatVersion}});
  world.Join(2);
  EXPECT_EQ(PlanBalance(world.Facts()).ready, 0u) << "an upgraded cluster begins with off";
  world.Must(*SetBalanceMode(*world.image, "full"));
  EXPECT_EQ(factors(), (std::vector<std::size_t>{1, 1, 1}));
  world.Join(3);
  EXPECT_EQ(factors(), (std::vector<std::size_t>{3, 1, 3}));
}

}  // namespace
}  // namespace kronika::metadata
