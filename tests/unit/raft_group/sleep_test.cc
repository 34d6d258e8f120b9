// Groups at rest: that they sleep on all three brokers, and that each of them wakes when it has to.
#include "raft/sleep.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft::sleep_test {
namespace {

class SleepTest : public ManagerTest {
 protected:
  static constexpr std::uint32_t kGroups = 60;

  void SetUp() override {
    ManagerTest::SetUp();
    for (std::uint32_t i = 1; i < kGroups; ++i) FoundEverywhere(GroupId{kGroup.value + i});
    ASSERT_TRUE(RunUntil([&] { return AllAsleep(); }, seconds(20)));
    elections_ = Elections();
  }
  bool AllAsleep() const {
    return std::ranges::all_of(brokers_, [](const auto& broker) {
      return broker->manager.quiescence().asleep() == kGroups;
    });
  }
  std::uint64_t Elections() const {
    std::uint64_t out = 0;
    for (const auto& broker : brokers_)
      out += broker->manager.turns().leaderships_gained().by_election;
    return out;
  }
  // Of the group's replicas on the other brokers, the one that leads.
  Group* LeaderBut(const Broker& former, GroupId id) {
    for (auto& broker : brokers_) {
      Group* found = broker.get() == &former ? nullptr : broker->manager.Find(id);
      if (found && found->status().serving) return found;
    }
    return nullptr;
  }
  std::uint64_t FramesOut() const {
    std::uint64_t out = 0;
    for (const auto& broker : brokers_) {
      for (const auto& peer : broker->manager.peers().All()) out += peer.counters.frames_out;
    }
    return out;
  }

  std::uint64_t elections_ = 0;
};

TEST_F(SleepTest, IdleGroupsSleepOnAndKeepTheirLeaders) {
  const std::uint64_t frames = FramesOut();
  for (int i = 0; i < 60; ++i) {
    scheduler_.RunFor(seconds(1));
    ASSERT_TRUE(AllAsleep()) << "after " << i << " s";
  }
  EXPECT_EQ(Elections(), elections_);
  EXPECT_LT(FramesOut() - frames, 60U * 60U) << "nobody is named in them";
}

TEST_F(SleepTest, ARecordWakesItsGroupAloneAndForAWhile) {
  Broker& leader = *Leader();
  ASSERT_TRUE(leader.group().Propose(EntryType::kData, Slice::CopyOf("one")));
  const auto applied = [&] {
    return std::ranges::all_of(brokers_, [](const auto& broker) {
      return !broker->applied.empty() && broker->applied.back() == "one";
    });
  };
  EXPECT_TRUE(RunUntil(applied, milliseconds(100)));
  for (auto& broker : brokers_) EXPECT_EQ(broker->manager.quiescence().asleep(), kGroups - 1);
  EXPECT_TRUE(RunUntil([&] { return AllAsleep(); }, seconds(3)));
  EXPECT_EQ(Elections(), elections_);
}

TEST_F(SleepTest, AfterARecordAGroupSleepsAtItsNextHeartbeatAndIsStillVisitedOnce) {
  Broker& leader = *Leader();
  const auto visited = [&] {
    GroupId from;
    std::vector<GroupId> out;
    leader.manager.quiescence().VisitShift(from, [&](Group& group) { out.push_back(group.id()); });
    return out;
  };
  visited();
  ASSERT_TRUE(leader.group().Propose(EntryType::kData, Slice::CopyOf("one")));
  ASSERT_TRUE(RunUntil([&] { return AllAsleep(); }, milliseconds(300)));
  EXPECT_EQ(visited(), std::vector{kGroup});
  EXPECT_TRUE(visited().empty());
}

// Their brokers answer for all other groups, which must not count for this one.
TEST_F(SleepTest, ALeaderDoesNotSleepThroughTheLossOfItsFollowers) {
  Broker& leader = *Leader();
  for (auto& broker : brokers_) {
    if (broker.get() != &leader) broker->manager.CloseGroup(kGroup);
  }
  EXPECT_TRUE(RunUntil([&] { return leader.group().status().lost_quorum; }, seconds(2)));
}

// The follower has everything and has just answered, but it has to leave the ISR in time.
TEST_F(SleepTest, ALeaderStaysAwakeIfAFollowersConnectionClosesJustAfterARecord) {
  Broker& leader = *Leader();
  Group& group = leader.group();
  const BrokerId away{&leader == brokers_[2].get() ? 2 : 3};
  ASSERT_TRUE(group.Propose(EntryType::kData, Slice::CopyOf("one")));
  ASSERT_TRUE(RunUntil([&] { return group.AtRest(); }, milliseconds(300)));
  ASSERT_FALSE(group.asleep());
  network_.Cut(group.self().broker, away);
  // Only this lane: the loss of the data lane resets the follower's progress, which hides the case.
  leader.transport->Reset(away, kMainLink, Lane::kLiveness);
  EXPECT_FALSE(RunUntil([&] { return group.asleep(); }, seconds(3)));
  EXPECT_TRUE(leader.leads());
}

// Its streams stand: nothing but silence says it.
TEST_F(SleepTest, ALeaderThatStandsStillIsReplacedInAllItsGroups) {
  Broker& former = *Leader();
  former.loop.Pause();
  const auto led = [&] {
    for (std::uint32_t i = 0; i < kGroups; ++i) {
      const GroupId id{kGroup.value + i};
      if (former.manager.Find(id)->status().role == Role::kLeader && !LeaderBut(former, id))
        return false;
    }
    return true;
  };
  EXPECT_TRUE(RunUntil(led, seconds(4)));
  former.loop.Resume();
  EXPECT_TRUE(RunUntil([&] { return AllAsleep(); }, seconds(10)));
}

// As long after the last answer as if it had been awake: an election timeout, and a heartbeat or
// two.
TEST_F(SleepTest, ALeaderThatNobodyAnswersStepsDownInTime) {
  Broker& leader = *Leader();
  for (auto& broker : brokers_) {
    if (broker.get() != &leader) broker->loop.Pause();
  }
  EXPECT_TRUE(RunUntil([&] { return leader.group().status().lost_quorum; }, milliseconds(1400)));
}

// The beat of its broker goes on, for all others.
TEST_F(SleepTest, ALeaderThatLetsGoOfOneGroupIsReplacedThere) {
  Broker& former = *Leader();
  former.manager.CloseGroup(kGroup);
  EXPECT_TRUE(RunUntil([&] { return LeaderBut(former, kGroup) != nullptr; }, seconds(3)));
  EXPECT_EQ(Elections(), elections_ + 1);
  EXPECT_EQ(former.manager.quiescence().asleep(), kGroups - 1);
}

TEST_F(SleepTest, AFollowerThatIsAskedForItsVoteKnowsHowLongItsLeaderIsSilent) {
  Broker& leader = *Leader();
  Broker& asked = *brokers_[&leader == brokers_[0].get() ? 1 : 0];
  const Term term = asked.group().node().term();
  const auto ask = [&] {
    const Index last = asked.group().status().last;
    asked.group().Step({.type = MessageType::kVote,
                        .from = {BrokerId{&leader == brokers_[2].get() ? 2 : 3}, {}},
                        .to = asked.group().self(),
                        .term = term + 1,
                        .log_index = last,
                        .log_term = term + 1});
    return asked.group().node().term();
  };
  EXPECT_EQ(ask(), term) << "its leader lives";
  ASSERT_TRUE(RunUntil([&] { return AllAsleep(); }, seconds(3)));
  EXPECT_EQ(Elections(), elections_);
}

// As long as it may be in sync somewhere.
TEST_F(SleepTest, ABrokerThatIsAwayIsWaitedForAMinute) {
  Broker& leader = *Leader();
  Broker& away = *brokers_[&leader == brokers_[2].get() ? 1 : 2];
  for (std::int32_t id = 1; id <= 3; ++id) {
    network_.Cut(BrokerId{id}, away.group().self().broker);
    network_.Cut(away.group().self().broker, BrokerId{id});
  }
  scheduler_.RunFor(seconds(5));
  EXPECT_TRUE(leader.leads());
  EXPECT_FALSE(leader.group().asleep());
  const auto& replicas = leader.group().node().status().replicas;
  EXPECT_TRUE(std::ranges::any_of(
      replicas, [](const ReplicaStatus& each) { return each.ticks_since_caught_up > 60; }));
  EXPECT_TRUE(
      RunUntil([&] { return leader.manager.quiescence().asleep() == kGroups; }, seconds(60)));
  scheduler_.RunFor(seconds(60));
  EXPECT_EQ(leader.manager.quiescence().asleep(), kGroups);
  ASSERT_TRUE(leader.group().Propose(EntryType::kData, Slice::CopyOf("one")));
  network_.HealAll();
  EXPECT_TRUE(RunUntil([&] { return AllAsleep() && away.applied == leader.applied; }, seconds(60)));
}

constexpr BeatGroup kOne{GroupId{1}, {}, {}, Term{3}, Index{9}, 0};

TEST(Sleep, AMissingBeatEndsTheSession) {
  SleepSender sender;
  SleepReceiver receiver;
  receiver.Begin(77);
  sender.Begin(receiver.Seal()->session);
  sender.OnFallen(kOne, 5);
  EXPECT_EQ(receiver.Judge(*sender.Seal()), SleepReceiver::Verdict::kNext);
  sender.OnWoken(kOne.group);
  EXPECT_TRUE(sender.Seal());  // lost
  sender.OnFallen(kOne, 6);
  EXPECT_EQ(receiver.Judge(*sender.Seal()), SleepReceiver::Verdict::kGap);
}

TEST(Sleep, ABeatOfAnotherSessionIsAnsweredWithTheRightOne) {
  SleepSender sender;
  SleepReceiver receiver;
  sender.Begin(76);
  sender.OnFallen(kOne, 5);
  receiver.Begin(77);
  EXPECT_TRUE(receiver.Seal());
  EXPECT_EQ(receiver.Judge(*sender.Seal()), SleepReceiver::Verdict::kForeign);
  ASSERT_TRUE(receiver.HasNews());
  EXPECT_EQ(receiver.Seal()->session, 77U);
}

TEST(Sleep, WhoWokeHereIsNamedUntilTheAnswerLeaves) {
  SleepReceiver receiver;
  receiver.Begin(77);
  EXPECT_TRUE(receiver.Seal());
  receiver.OnFallen();
  receiver.OnWoken(kOne.group, false);
  receiver.Answer();
  const auto answer = receiver.Seal();
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->woken, std::vector{kOne.group});
  receiver.Restore(*answer);
  EXPECT_EQ(receiver.Seal()->woken, std::vector{kOne.group});
  receiver.Restore(*answer);
  receiver.OnWoken(kOne.group, true);
  EXPECT_TRUE(receiver.Seal()->woken.empty()) << "its leader's broker said so itself meanwhile";
}

TEST(Sleep, ABeatIsDueOnlyWhileSomebodySleeps) {
  SleepSender sender;
  sender.Begin(77);
  sender.Beat();
  EXPECT_FALSE(sender.HasNews());
  sender.OnFallen(kOne, 5);
  EXPECT_EQ(sender.Seal()->fallen.size(), 1U);
  EXPECT_FALSE(sender.HasNews());
  sender.Beat();
  const auto beat = sender.Seal();
  ASSERT_TRUE(beat);
  EXPECT_TRUE(beat->fallen.empty() && beat->woken.empty());
  EXPECT_FALSE(sender.IsSilent(18, 14));
  EXPECT_TRUE(sender.IsSilent(19, 14));
}

}  // namespace
}  // namespace kronika::raft::sleep_test
