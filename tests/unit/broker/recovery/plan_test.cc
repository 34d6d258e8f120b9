// The plan of a recovery from hand-made surveys, and the bytes of surveys, images and holds.
#include "broker/recovery/plan.h"

#include <gtest/gtest.h>

#include "broker/recovery/next_image.h"
#include "metadata/image/delta.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/format_version.h"
#include "metadata/image/truncations.h"
#include "metadata/store/codec.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

using Kind = GroupFate::Kind;
using metadata::TestUuid;

constexpr GroupId kGroup{1};

LogPoint At(std::uint64_t term, std::uint64_t index) {
  return {Term{term}, Index{index}};
}

// Three brokers, and one partition with a replica on each.
class PlanTest : public testing::Test {
 protected:
  PlanTest() { world_.Create({.name = "t", .partitions = 1, .replication_factor = 3}); }

  const metadata::GroupMembers& members() const { return *world_.image->FindMembers(kGroup); }

  // A record an entry.
  Survey Survivor(std::int32_t id, LogPoint applied, std::vector<LogPoint> later = {}) const {
    const metadata::Image& image = *world_.image;
    SurveyedReplica partition{.group = kGroup,
                              .topic = image.FindGroup(kGroup).topic->id,
                              .incarnation = members().ReplicaOf({id}).incarnation,
                              .applied = applied,
                              .later = std::move(later),
                              .membership = members().FoundingMembership()};
    partition.committed_offset = static_cast<std::int64_t>(applied.index.value);
    partition.end_offset = static_cast<std::int64_t>(partition.last().index.value);
    const SurveyedReplica metadata{.group = kMetadataGroup,
                                   .applied = {Term{1}, image.applied},
                                   .membership = image.metadata_group.FoundingMembership()};
    return {.cluster = image.cluster,
            .self = metadata::Registration(id),
            .term_max = partition.last().term,
            .image = world_.image,
            .replicas = {metadata, partition}};
  }

  RecoveryPlan Plan(const std::vector<Survey>& surveys) {
    auto plan = PlanRecovery(surveys, NextGeneration(surveys), rng_);
    EXPECT_TRUE(plan) << plan.error().Describe();
    return plan.value_or(RecoveryPlan{});
  }

  metadata::World world_ = metadata::World::Registered(3);
  SeededRng rng_{1};
};

TEST_F(PlanTest, TheOnlySurvivorGoesOnAloneAndTheOthersAreGivenUp) {
  const RecoveryPlan plan = Plan({Survivor(3, At(2, 10), {At(2, 12)})});
  EXPECT_TRUE(plan.needed);
  EXPECT_EQ(plan.given_up, (std::vector<BrokerId>{{1}, {2}}));
  EXPECT_EQ(plan.groups[1].kind, Kind::kInDoubt);
  EXPECT_EQ(plan.groups[1].committed_offset, 10);
  EXPECT_EQ(plan.groups[1].end_offset, 12);
  const raft::ReplicaId best = members().ReplicaOf({3});
  EXPECT_EQ(GoOnAloneAt(*plan.image, {3}), (std::vector{std::pair(kGroup, best)}));
  const metadata::GroupMembers& next = *plan.image->FindMembers(kGroup);
  EXPECT_EQ(next.voters, std::vector{best});
  EXPECT_EQ(next.wish.value_or(metadata::MembershipWish{}).voters.size(), 3U);
  EXPECT_GT(next.ReplicaOf({1}).incarnation.value, world_.image->applied.value);
  EXPECT_FALSE(
      metadata::CheckLives(*plan.image->FindBroker({1}), ClaimOf(metadata::Registration(1))));
}

TEST_F(PlanTest, TheNewGenerationBeginsAboveWhatLostBrokersMayHaveGivenOut) {
  Survey survivor = Survivor(3, At(7, 10));
  survivor.replicas[1].membership.metadata_index = 5'000'000;  // of a wish that its metadata lacks
  const metadata::ImagePtr first = Plan({survivor}).image;
  EXPECT_EQ(first->generation, Generation{2});
  EXPECT_GT(first->applied.value, 5'000'000U);
  EXPECT_GE(first->epoch_floor.value, 1007U);
  EXPECT_GE(first->next_producer_id, world_.image->next_producer_id + 1'000'000'000);
}

// Safety rule C10: a partition that no survivor has may have begun at such a floor.
TEST_F(PlanTest, TheNewGenerationBeginsAboveTheFloorsOfAllNames) {
  Survey survivor = Survivor(3, At(7, 10));
  auto image = std::make_shared<metadata::Image>(*survivor.image);
  image->name_floors.Set(metadata::NameSlot("used"), Term{50'000});
  survivor.image = image;
  EXPECT_GE(Plan({survivor}).image->epoch_floor.value, 51'000U);
}

// Safety rules M7 and M8.
TEST_F(PlanTest, AMirrorOfADiscardedHistoryLeavesItsFloorAndItsId) {
  const metadata::ImagePtr best = world_.image;
  const Uuid id = world_.Create({.name = "m", .partitions = 1}).id;
  world_.Must({metadata::MirrorLinkCreated{{.name = "l", .id = TestUuid(9)}},
               metadata::MirrorBegun{id, {.link = TestUuid(9), .epoch_floor = {50'000}}}});
  const Survey survivor = Survivor(3, At(7, 10));
  const auto first = NextImage(*best, RecoveryPlan{}, {&survivor}, Generation{2}, rng_);
  EXPECT_GT(first->epoch_floor.value, 50'000U);
  EXPECT_TRUE(first->spent_topic_ids.Find(id));
}

TEST_F(PlanTest, ARecoveryEndsAllDelegationTokens) {
  world_.Must({metadata::DelegationTokenSet{{.id = "id"}},
               metadata::ConfigSet{metadata::ConfigScope::kClientMetrics, "s", "metrics", "*"}});
  const metadata::ImagePtr first = Plan({Survivor(3, At(7, 10))}).image;
  EXPECT_TRUE(first->delegation_tokens.empty());
  EXPECT_EQ(first->telemetry_subscriptions.size(), 1U);
}

TEST_F(PlanTest, AMajorityNeedsNoRecoveryAndIsLeftAsItIs) {
  const RecoveryPlan plan = Plan({Survivor(1, At(2, 10)), Survivor(3, At(2, 8))});
  EXPECT_FALSE(plan.needed);
  EXPECT_EQ(plan.groups[1].kind, Kind::kWhole);
  EXPECT_EQ(*plan.image->FindMembers(kGroup), members());
  EXPECT_TRUE(GoOnAloneAt(*plan.image, {1}).empty());
}

TEST_F(PlanTest, AChangeOfMembersMayHaveMovedTheMajority) {
  Survey changing = Survivor(3, At(2, 8), {At(2, 9)});
  changing.replicas[1].changes = true;
  EXPECT_EQ(Plan({Survivor(1, At(2, 8)), changing}).groups[1].kind, Kind::kInDoubt);
}

TEST_F(PlanTest, OfCopiesTheLongestLogIsTheBest) {
  Survey copy = Survivor(1, At(2, 8));
  copy.hold = Hold{.copy = true};
  const RecoveryPlan plan =
      Plan({copy, Survivor(2, At(2, 8), {At(2, 20)}), Survivor(3, At(2, 7), {At(2, 20)})});
  EXPECT_EQ(plan.doubt, "broker 1 runs from a copied data directory");
  EXPECT_EQ(plan.groups[1].kind, Kind::kInDoubt);
  EXPECT_EQ(plan.groups[1].last, At(2, 20));
  EXPECT_EQ(plan.groups[1].holders.size(), 2U);
  EXPECT_FALSE(plan.image->FindMembers(kGroup)->Contains(members().ReplicaOf({1})));
}

// Raft's figure 8: entry 10 of term 2 was committed in term 4, in the place of one of term 3.
TEST_F(PlanTest, ANewerLogThatLacksACommittedEntryIsNotTheBest) {
  Survey newer = Survivor(1, At(2, 9), {At(3, 11)});
  newer.hold = Hold{.copy = true};
  const RecoveryPlan plan = Plan({newer, Survivor(2, At(2, 10))});
  EXPECT_EQ(plan.groups[1].best.broker, BrokerId{2});
  EXPECT_EQ(plan.groups[1].dropped, std::vector{BrokerId{1}});
}

TEST_F(PlanTest, SurvivorsAreDoubtedWhenOneKnowsANewerStateOfAnother) {
  Survey knows = Survivor(1, At(2, 10));
  knows.remembered = {{.claim = ClaimOf(metadata::Registration(2, 5))}};
  const RecoveryPlan plan = Plan({knows, Survivor(2, At(2, 10)), Survivor(3, At(2, 10))});
  EXPECT_TRUE(plan.needed);
  EXPECT_EQ(plan.doubt, "broker 1 has seen a newer state of broker 2");
}

TEST_F(PlanTest, AReplicaOfAnotherTopicUnderTheSameGroupIdIsNoCandidate) {
  Survey other = Survivor(3, At(2, 10));
  other.replicas[1].topic = TestUuid(77);
  const RecoveryPlan plan = Plan({other});
  EXPECT_EQ(plan.groups[1].kind, Kind::kEmpty);
  const metadata::Partition& partition = *plan.image->FindGroup(kGroup).partition;
  EXPECT_TRUE(partition.BootsFounding(partition.members.ReplicaOf({3})));
  EXPECT_FALSE(partition.BootsFounding(partition.members.ReplicaOf({1})));
  EXPECT_TRUE(GoOnAloneAt(*plan.image, {3}).empty());
}

TEST_F(PlanTest, AnOfflineDirectoryIsNamedOnlyIfAPartitionNeedsIt) {
  Survey damaged = Survivor(3, At(2, 10));
  damaged.replicas.pop_back();
  damaged.fenced = {kGroup};
  EXPECT_TRUE(Plan({damaged}).offline.empty());
  Survey absent = damaged;
  absent.offline = {{kGroup, "/disk"}};
  const std::set<OfflineDirectory> expected{{BrokerId{3}, "/disk"}};
  EXPECT_EQ(Plan({absent}).offline, expected);
  EXPECT_EQ(Plan({absent, Survivor(1, At(2, 5))}).offline, expected) << "it may have the best one";
  EXPECT_TRUE(Plan({absent, Survivor(1, At(2, 5)), Survivor(2, At(2, 5))}).offline.empty());
}

TEST_F(PlanTest, EachRecoveryLowersOnlyTheOffsetsFromBeforeIt) {
  const auto recover_at = [this](std::uint64_t end) {
    world_.image =
        DecodeImage(AsBytes(EncodeImage(*Plan({Survivor(3, At(2, end))}).image))).value();
    return world_.image->applied;
  };
  const auto fetch = [this](std::int64_t offset, Index committed_at) {
    return metadata::LoweredOffset(*world_.image->FindGroup(kGroup).topic, 0, offset, committed_at)
        .value_or(offset);
  };
  const Index before = world_.image->applied;
  const Index first = recover_at(10);
  EXPECT_EQ(fetch(100, before), 10);
  EXPECT_EQ(fetch(7, before), 7);
  EXPECT_EQ(fetch(100, first), 100);
  const Index second = recover_at(50);
  EXPECT_EQ(fetch(100, before), 10) << "it has read none of the records since the first one";
  EXPECT_EQ(fetch(100, first), 50);
  recover_at(5);
  for (const Index committed_at : {before, first, second}) EXPECT_EQ(fetch(100, committed_at), 5);
  const metadata::Partition& partition = *world_.image->FindGroup(kGroup).partition;
  EXPECT_EQ(partition.truncations.size(), 1U);
  EXPECT_TRUE(IsSurvivingPosition(partition, 5, Term{2}));
  EXPECT_FALSE(IsSurvivingPosition(partition, 6, Term{2}));
  EXPECT_EQ(EmptiedAt(partition), Index{});
}

TEST_F(PlanTest, AnOlderMetadataVersionGetsNoTruncations) {
  auto older = std::make_shared<metadata::Image>(*world_.image);
  older->format_version = metadata::kVersionOfTruncations - 1;
  world_.image = older;
  EXPECT_TRUE(
      Plan({Survivor(3, At(2, 10))}).image->FindGroup(kGroup).partition->truncations.empty());
}

// A removal behind the creation would delete the new replica.
TEST_F(PlanTest, AGroupIdThatBecomesAnotherTopicsIsOneChange) {
  metadata::World other = metadata::World::Registered(3);
  other.Create({.name = "u", .id = TestUuid(7), .partitions = 1, .replication_factor = 3});
  const metadata::Delta delta = Diff(*world_.image, *other.image);
  ASSERT_EQ(delta.groups.size(), 1U);
  EXPECT_EQ(delta.groups[0].after.topic->name, "u");
}

TEST_F(PlanTest, BrokersThatDoNotBelongTogetherAreRefused) {
  Survey foreign = Survivor(2, At(1, 1));
  foreign.cluster = TestUuid(9);
  const Survey own = Survivor(1, At(1, 1));
  const Survey empty{.cluster = own.cluster, .self = metadata::Registration(2)};
  for (const auto& surveys : {std::vector{own, foreign}, std::vector{own, own}, std::vector{empty}})
    EXPECT_FALSE(PlanRecovery(surveys, Generation{2}, rng_));
  EXPECT_EQ(Plan({own, empty}).strangers, std::vector{BrokerId{2}});
}

TEST_F(PlanTest, OneThatWasLeftBehindIsRecoveredOnlyBesideTheLaterGeneration) {
  Survey old = Survivor(1, At(2, 10));
  old.hold = Hold{.generation = {2}, .left_behind = true};
  EXPECT_FALSE(PlanRecovery({old}, Generation{3}, rng_));
  Survey later = Survivor(3, At(1003, 12));
  later.generation = {2};
  EXPECT_EQ(Plan({old, later}).groups[1].best.broker, BrokerId{3});
}

TEST_F(PlanTest, ABrokerThatIsHeardAndNotAskedIsNamed) {
  Survey survivor = Survivor(3, At(2, 10));
  survivor.hears = {{1}};
  EXPECT_EQ(Plan({survivor}).unasked, std::vector{BrokerId{1}});
}

TEST_F(PlanTest, TheOperatorIsAskedAgainOnlyIfMoreIsLost) {
  const RecoveryPlan confirmed = Plan({Survivor(3, At(2, 8), {At(2, 10)})});
  EXPECT_EQ(WhatGotWorse(confirmed, Plan({Survivor(3, At(2, 12))})), "");
  EXPECT_NE(WhatGotWorse(confirmed, Plan({Survivor(3, At(2, 9))})), "");
  EXPECT_NE(WhatGotWorse(confirmed, Plan({Survivor(3, At(2, 8), {At(3, 12)})})), "");
  EXPECT_NE(WhatGotWorse(confirmed, Plan({Survivor(2, At(2, 12))})), "");
}

TEST_F(PlanTest, AGenerationIsAboveEveryHold) {
  Survey held = Survivor(3, At(2, 10));
  held.hold = Hold{.generation = {6}};
  EXPECT_EQ(NextGeneration({Survivor(1, At(2, 10)), held}), Generation{7});
}

TEST_F(PlanTest, ASurveyComesThroughItsBytesAndNoPartOfThemIsOne) {
  Survey survey = Survivor(3, At(2, 8), {At(2, 9), At(3, 12)});
  survey.hold = Hold{.generation = {4}, .begun = true};
  survey.fenced = {GroupId{5}};
  survey.offline = {{GroupId{5}, "/disk"}};
  const std::string bytes = EncodeSurvey(survey);
  const auto decoded = DecodeSurvey(AsBytes(bytes));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->replicas, survey.replicas);
  EXPECT_EQ(decoded->hold, survey.hold);
  EXPECT_EQ(decoded->self, survey.self);
  EXPECT_EQ(decoded->fenced, survey.fenced);
  EXPECT_EQ(decoded->offline, survey.offline);
  EXPECT_TRUE(decoded->image->SameContent(*survey.image));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(DecodeSurvey(AsBytes(bytes).first(size))) << size;
}

// The samples of docs/internals/formats.md.
TEST_F(PlanTest, WhatIsStoredStaysAsItIs) {
  const std::string sample("\x01\x02\x00\x00\x00\x01\x00\x00\x00", 9);
  const Hold hold{.generation = {2}, .copy = true};
  EXPECT_EQ(EncodeHold(hold), sample);
  EXPECT_EQ(DecodeHold(sample), hold);
  EXPECT_FALSE(DecodeHold(sample.substr(0, 8)));
  const std::string state = metadata::EncodeState(*Plan({Survivor(3, At(2, 10))}).image);
  EXPECT_TRUE(state.starts_with("\x08\x03"));
  EXPECT_TRUE(state.ends_with("\x48\x02\x50\x02")) << "the generation, and the balance mode";
  const metadata::Partition truncated{.truncations = {{Index{9}, 100, Term{3}}}};
  EXPECT_TRUE(
      metadata::EncodePartition({}, truncated).ends_with("\x3a\x06\x08\x09\x10\x64\x18\x03"));
}

}  // namespace
}  // namespace kronika::broker
