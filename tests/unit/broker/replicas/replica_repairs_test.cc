// ReplicaRepairs: damaged replicas are copied anew where the others are a majority, one at a time,
// and not for ever.
#include "broker/replicas/replica_repairs.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "broker/controller/testimony.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::replica_repairs_test {
namespace {

using std::chrono::seconds;

constexpr BrokerId kSelf{1}, kLeader{2};

class ReplicaRepairsTest : public testing::Test {
 protected:
  ReplicaRepairsTest() {
    world_.Create({.name = "t", .partitions = 3});
    for (const GroupId group : {GroupId{1}, GroupId{2}, GroupId{3}})
      leaders_.Learn({.group = group, .term = Term{3}, .leader = kLeader, .version = 1});
    repairs_.Start();
  }

  // What the leader's broker says of the groups that it leads.
  bool OnCall(std::optional<raft::Call> call) {
    if (!call) return false;
    Result<Slice> answer = Slice::CopyOf(EncodePayload<Testimony>({.led_without = majorities_}));
    if (leader_is_old_) answer = Fail(ErrorCode::kUnsupported, "unknown kind of call 21");
    loop_.Post([this, correlation = call->correlation, answer] {
      calls_.OnAnswer(kLeader, {correlation, answer});
    });
    return true;
  }
  // The controller places a new replica; its group carries that out later.
  void Decide(CallKind kind, const Slice& payload, Done<Slice> done) {
    EXPECT_EQ(kind, CallKind::kReplaceReplica);
    LeReader in(payload.bytes());
    const GroupId group{in.Int<std::uint32_t>()};
    const raft::ReplicaId damaged{{in.Int<std::int32_t>()}, {in.Int<std::uint64_t>()}};
    const auto records = metadata::ReplaceReplica(*world_.image, group, damaged);
    if (!records) return done(std::unexpected(records.error()));
    world_.Must(*records);
    std::erase(fenced_, group);
    placed_.push_back(group);
    done(Slice());
  }
  void AskFenced(Callback<std::vector<GroupId>> done) {
    if (shard_delay_ == Duration()) return done(fenced_);
    loop_.RunAfter(shard_delay_,
                   [fenced = fenced_, done = std::move(done)]() mutable { done(fenced); });
  }
  void CarryOut(GroupId group) {
    world_.Must(metadata::ConfirmMembership(
        *world_.image, group, world_.image->FindMembers(group)->wish->metadata_index));
  }

  SeededRng rng_{5};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  LogLines log_{LogLevel::kWarn};
  metadata::World world_ = metadata::World::Registered(3);
  raft::LeaderStates leaders_;
  std::vector<GroupId> fenced_, placed_;
  std::vector<GroupId> majorities_ = {GroupId{1}, GroupId{2}, GroupId{3}};
  bool leader_is_old_ = false;
  Duration shard_delay_{};
  raft::Calls calls_{loop_, 1, [this](BrokerId, auto call, auto) { return OnCall(call); }};
  ControllerLink controller_{{loop_, calls_,
                              [this](CallKind kind, const Slice& payload, Done<Slice> done) {
                                Decide(kind, payload, std::move(done));
                              },
                              kSelf, [] { return kSelf; }, [](BrokerId) { return true; }}};
  ReplicaRepairs repairs_{{loop_, log_, calls_, controller_, leaders_,
                           [this] { return world_.image; },
                           [this](auto done) { AskFenced(std::move(done)); }, kSelf, gate_}};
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
  leader_is_old_ = true;
  scheduler_.RunFor(seconds(10));
  EXPECT_TRUE(placed_.empty());
  leader_is_old_ = false;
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
