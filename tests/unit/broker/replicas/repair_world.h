// RepairWorld: the cluster around a broker that gives up replicas. Broker 2 leads all partitions of
// one topic, and the controller answers at once.
#pragma once

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "broker/controller/testimony.h"
#include "broker/replicas/replica_replacer.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {

class RepairWorld : public testing::Test {
 protected:
  static constexpr BrokerId kSelf{1}, kLeader{2};

  explicit RepairWorld(std::int32_t partitions) {
    world_.Create({.name = "t", .partitions = partitions});
    for (const auto& partition : world_.image->FindTopic("t")->partitions)
      groups_.push_back(partition->group);
    std::ranges::sort(groups_);
    majorities_ = groups_;
    for (const GroupId group : groups_)
      leaders_.Learn({.group = group, .term = Term{3}, .leader = kLeader, .version = 1});
  }

  virtual void OnPlaced(GroupId group) = 0;

  RepairEnvironment environment() {
    return {loop_, log_, calls_, controller_, leaders_, [this] { return world_.image; },
            kSelf, gate_};
  }
  // The new replica gets its vote.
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
  std::vector<GroupId> groups_;  // in order
  std::vector<GroupId> placed_;
  std::vector<GroupId> majorities_;  // that the leader has without this broker
  bool leader_fails_ = false;

 private:
  bool OnCall(const std::optional<raft::Call>& call) {
    if (!call) return false;
    Result<Slice> answer = Slice::CopyOf(EncodePayload<Testimony>({.led_without = majorities_}));
    if (leader_fails_) answer = Fail(ErrorCode::kUnavailable, "the broker is starting");
    loop_.Post([this, correlation = call->correlation, answer] {
      calls_.OnAnswer(kLeader, {correlation, answer});
    });
    return true;
  }
  void Decide(CallKind kind, const Slice& payload, Done<Slice> done) {
    EXPECT_EQ(kind, CallKind::kReplaceReplica);
    LeReader in(payload.bytes());
    const GroupId group{in.Int<std::uint32_t>()};
    const raft::ReplicaId damaged{{in.Int<std::int32_t>()}, {in.Int<std::uint64_t>()}};
    const auto records = metadata::ReplaceReplica(*world_.image, group, damaged);
    if (!records) return done(std::unexpected(records.error()));
    world_.Must(*records);
    OnPlaced(group);
    placed_.push_back(group);
    done(Slice());
  }

  raft::LeaderStates leaders_;
  raft::Calls calls_{loop_, 1, [this](BrokerId, const auto& call, auto) { return OnCall(call); }};
  ControllerLink controller_{{loop_, calls_,
                              [this](CallKind kind, const Slice& payload, Done<Slice> done) {
                                Decide(kind, payload, std::move(done));
                              },
                              kSelf, [](CallKind) { return kSelf; },
                              [](BrokerId) { return true; }}};
};

}  // namespace kronika::broker
