// ReplicaRepairs: damaged replicas are copied anew where the others are a majority, one at a time,
// and not for ever.
#include "broker/replicas/replica_repairs.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/replicas/repair_world.h"

namespace kronika::broker::replica_repairs_test {
namespace {

using std::chrono::seconds;

class ReplicaRepairsTest : public RepairWorld {
 protected:
  ReplicaRepairsTest() : RepairWorld(3) { repairs_.Start(); }

  void OnPlaced(GroupId group) override { std::erase(fenced_, group); }
  void AskFenced(Callback<std::vector<GroupId>> done) {
    if (shard_delay_ == Duration()) return done(fenced_);
    loop_.RunAfter(shard_delay_,
                   [fenced = fenced_, done = std::move(done)]() mutable { done(fenced); });
  }

  std::vector<GroupId> fenced_;
  Duration shard_delay_{};
  ReplicaRepairs repairs_{environment(), [this](auto done) { AskFenced(std::move(done)); }};
};

TEST_F(ReplicaRepairsTest, OneAfterTheOtherIsCopiedAnew) {
  fenced_ = {GroupId{1}, GroupId{3}};
  scheduler_.RunFor(seconds(10));
  EXPECT_EQ(placed_, (std::vector{GroupId{1}})) << "the next one waits";
  EXPECT_EQ(repairs_.completed(), 0u);
  CarryOut({1});
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(placed_, (std::vector{GroupId{1}, GroupId{3}}));
  EXPECT_EQ(repairs_.completed(), 1u);
  EXPECT_TRUE(log_.lines.empty());
}

TEST_F(ReplicaRepairsTest, ALateListDoesNotCostTheReplicaThatTookTheFencedOnesPlace) {
  fenced_ = {GroupId{2}};
  shard_delay_ = seconds(3);
  scheduler_.RunFor(seconds(2));
  const raft::ReplicaId damaged = world_.image->FindMembers({2})->ReplicaOf(kSelf);
  world_.Must(*metadata::ReplaceReplica(*world_.image, {2}, damaged));
  CarryOut({2});
  fenced_.clear();
  scheduler_.RunFor(seconds(10));
  EXPECT_TRUE(placed_.empty());
}

TEST_F(ReplicaRepairsTest, WhatMayBeTheLastCopyStays) {
  fenced_ = {GroupId{2}};
  majorities_ = {GroupId{1}};
  scheduler_.RunFor(seconds(10));
  EXPECT_TRUE(placed_.empty());
  ASSERT_EQ(log_.lines.size(), 1u) << "told once";
  EXPECT_NE(log_.lines[0].find("the other replicas do not have a quorum"), std::string::npos)
      << log_.lines[0];
  majorities_ = {GroupId{2}};
  scheduler_.RunFor(seconds(2));
  EXPECT_EQ(placed_.size(), 1u);
}

TEST_F(ReplicaRepairsTest, NoReplicaIsGivenUpWhileTheGateRefuses) {
  fenced_ = {GroupId{2}};
  gate_.is_open = false;
  scheduler_.RunFor(seconds(10));
  EXPECT_TRUE(placed_.empty());
  gate_.is_open = true;
  scheduler_.RunFor(seconds(2));
  EXPECT_EQ(placed_.size(), 1u);
}

TEST_F(ReplicaRepairsTest, ALeaderThatCannotSayIsWaitedFor) {
  fenced_ = {GroupId{2}};
  leader_fails_ = true;
  scheduler_.RunFor(seconds(10));
  EXPECT_TRUE(placed_.empty());
  leader_fails_ = false;
  scheduler_.RunFor(seconds(2));
  EXPECT_EQ(placed_.size(), 1u);
}

TEST_F(ReplicaRepairsTest, ADiskThatDamagesAgainAndAgainIsToldToPeople) {
  for (int time = 0; time < ReplicaRepairs::kPerReplicaMax + 2; ++time) {
    fenced_ = {GroupId{2}};
    scheduler_.RunFor(seconds(3));
    if (world_.image->FindMembers({2})->wish) CarryOut({2});
    scheduler_.RunFor(seconds(3));
  }
  EXPECT_EQ(placed_.size(), static_cast<std::size_t>(ReplicaRepairs::kPerReplicaMax));
  ASSERT_EQ(log_.lines.size(), 1u);
  EXPECT_NE(log_.lines[0].find("--replace 1"), std::string::npos) << log_.lines[0];
}

}  // namespace
}  // namespace kronika::broker::replica_repairs_test
