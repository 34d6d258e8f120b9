// GroupManager: three of them on a simulated network, one group; what a broker whose disk hangs
// still does, what altered bytes do, and that many idle groups keep their leaders.
#include "raft/group_manager.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft {
namespace {

TEST_F(ManagerTest, AHangingDiskLosesLeadership) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& old = *Leader();
  old.store.SetSyncDelay(seconds(30));
  // The others commit it without this one's disk, which answers nobody.
  ASSERT_TRUE(old.group().Propose(EntryType::kData, Slice::CopyOf("one")));
  auto another = [&] { return Leader() != nullptr && Leader() != &old; };
  // Two seconds of patience, no election timeout: it hands over.
  EXPECT_TRUE(RunUntil(another, milliseconds(2500)));
  EXPECT_FALSE(old.leads());
  // Nobody is disturbed as long as it hangs, and it follows when it is done.
  Broker& next = *Leader();
  const Term term = next.group().node().term();
  scheduler_.RunFor(seconds(20));
  EXPECT_TRUE(next.leads());
  EXPECT_EQ(next.group().node().term(), term);
  old.store.SetSyncDelay(milliseconds(1));
  auto caught_up = [&] {
    return old.group().status().applied == next.group().status().applied &&
           old.group().status().leader.broker == next.group().self().broker;
  };
  EXPECT_TRUE(RunUntil(caught_up, seconds(60)));
  EXPECT_EQ(next.group().node().term(), term);
}

TEST_F(ManagerTest, AFrozenBrokerLeadsNothingAndTakesNothingUntilItThaws) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& frozen = *Leader();
  frozen.manager.holds().Freeze();
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr && Leader() != &frozen; }, seconds(10)));
  const Index last = frozen.group().status().last;
  ASSERT_TRUE(Leader()->group().Propose(EntryType::kData, Slice::CopyOf("one")));
  frozen.manager.holds().ReleasePartitions();
  scheduler_.RunFor(seconds(5));
  EXPECT_EQ(frozen.group().status().last, last);
  EXPECT_TRUE(frozen.group().Settled());
  frozen.manager.holds().Thaw();
  EXPECT_TRUE(RunUntil([&] { return frozen.applied == Leader()->applied; }, seconds(10)));
}

TEST_F(ManagerTest, ABrokerThatStartsWithAWrongClockNeedsOnlyOnePeerToKnowTheTime) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  brokers_[2]->loop.Pause();
  for (const std::int64_t wrong_ms : {-3'600'000, 3'600'000}) {
    Broker& started = StartFirstAgain();
    started.loop.SetWallClockOffsetMs(wrong_ms);
    const auto hears_peer = [&] {
      return started.manager.peers().Link(BrokerId{2})->last_liveness.has_value();
    };
    ASSERT_TRUE(RunUntil(hears_peer, seconds(10)));
    const auto right_ms = brokers_[1]->loop.WallNowMs();
    EXPECT_LT(std::abs(started.manager.AgreedWallMs() - right_ms), 1000);
  }
}

// SAFETY B14: also where a stream stands whose hello was taken before.
TEST_F(ManagerTest, FramesOfAnotherGenerationAreNotTaken) {
  for (auto& broker : brokers_) broker->manager.peers().SetMetadataIndex(1);
  Broker& later = *brokers_[2];
  later.manager.peers().SetGeneration(Generation{2});
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(20)));
  ASSERT_TRUE(Leader()->group().Propose(EntryType::kData, Slice::CopyOf("one")));
  scheduler_.RunFor(seconds(5));
  EXPECT_EQ(later.group().status().last, Index{});
  ASSERT_FALSE(later.errors.lines.empty());
  EXPECT_TRUE(later.errors.lines.front().contains("belongs to recovery generation 1"));
}

// The first founder asks for votes when the others do not know the group yet. An election timeout
// is a second or more.
TEST_F(ManagerTest, FoundersThatAreLaterThanTheFirstAreAskedAgain) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(5)));
  scheduler_.RunFor(seconds(1));  // a stream that comes up makes it ask again, too
  constexpr GroupId kLater{8};
  Found(kLater, *brokers_[0], BrokerId{1});
  scheduler_.RunFor(milliseconds(60));
  for (std::int32_t id = 2; id <= 3; ++id) Found(kLater, *brokers_[id - 1], BrokerId{id});
  auto leads = [&] { return brokers_[0]->manager.Find(kLater)->status().role == Role::kLeader; };
  EXPECT_TRUE(RunUntil(leads, milliseconds(250)));
}

TEST_F(ManagerTest, VotersThatAreReleasedLaterThanTheFirstAreAskedAgain) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(5)));
  scheduler_.RunFor(seconds(1));
  constexpr GroupId kRecovered{8};
  for (const auto& broker : brokers_) {
    broker->manager.holds().HoldAll();
    GroupSpec spec{.id = kRecovered, .self = broker->group().self()};
    spec.recovered.start.membership = broker->group().status().membership;
    broker->manager.AddGroup(std::move(spec),
                             std::make_unique<KeepingMachine>(broker->applied, broker->chunks));
  }
  brokers_[0]->manager.holds().ReleasePartitions();
  scheduler_.RunFor(milliseconds(60));
  for (const auto& broker : brokers_) broker->manager.holds().ReleasePartitions();
  const Group& first = *brokers_[0]->manager.Find(kRecovered);
  EXPECT_TRUE(RunUntil([&] { return first.status().role == Role::kLeader; }, milliseconds(250)));
}

// One beat of a pair of brokers vouches for all groups that one leads and the other follows.
TEST_F(ManagerTest, ManyIdleGroupsKeepTheirLeaders) {
  constexpr std::uint32_t kGroups = 150;
  for (std::uint32_t i = 1; i < kGroups; ++i) {
    for (std::int32_t id = 1; id <= 3; ++id)
      Found(GroupId{kGroup.value + i}, *brokers_[id - 1], BrokerId{id});
  }
  const auto led = [&] {
    std::uint32_t out = 0;
    for (auto& broker : brokers_)
      broker->manager.ForEach([&](Group& group) { out += group.status().serving ? 1 : 0; });
    return out;
  };
  const auto elections = [&] {
    std::uint64_t out = 0;
    for (auto& broker : brokers_) out += broker->manager.turns().leaderships_gained().by_election;
    return out;
  };
  ASSERT_TRUE(RunUntil([&] { return led() == kGroups; }, seconds(10)));
  scheduler_.RunFor(seconds(1));
  ASSERT_EQ(led(), kGroups);
  const auto before = elections();
  scheduler_.RunFor(seconds(10));
  EXPECT_EQ(elections(), before);
  EXPECT_EQ(led(), kGroups);
}

// What is overdue after SIGCONT runs in its old order: a timer may come before the tick.
TEST_F(ManagerTest, TimeThatTheProcessStoodStillIsKnownBeforeTheTick) {
  Broker& broker = *brokers_[0];
  scheduler_.RunFor(milliseconds(900));
  broker.loop.Pause();
  scheduler_.RunFor(milliseconds(900));
  broker.loop.Resume();
  scheduler_.RunFor(seconds(5));
  EXPECT_EQ(broker.manager.StoodStill(), Duration::zero()) << "slow is not still";

  std::vector<Duration> seen;
  const auto look = [&] { seen.push_back(broker.manager.StoodStill()); };
  broker.loop.RunAfter(milliseconds(1), look);
  broker.loop.RunAfter(seconds(20), look);
  broker.loop.Pause();
  scheduler_.RunFor(seconds(30));
  broker.loop.Resume();
  scheduler_.RunFor(milliseconds(1));
  look();
  scheduler_.RunFor(seconds(10));
  look();
  ASSERT_EQ(seen.size(), 4u);
  for (Duration each : seen) {
    EXPECT_EQ(each, seen[0]);
    EXPECT_LE(each, seconds(30));
    EXPECT_GE(each, seconds(30) - milliseconds(50));
  }
}

// Who comes back has missed all pushes: what it is told of leaders when its stream is up is all of
// them, however many there are.
TEST_F(ManagerTest, WhoComesBackLearnsWhoLeadsEachOfManyGroups) {
  constexpr std::uint32_t kGroups = 1000;
  constexpr std::uint32_t kFirst = 100;
  LeaderStates& led = brokers_[1]->manager.leader_states();
  for (std::uint32_t i = 0; i < kGroups; ++i) {
    led.Publish({.group = GroupId{kFirst + i}, .term = Term{3}, .leader = BrokerId{2}}, true);
  }
  scheduler_.RunFor(seconds(2));
  Broker& back = StartFirstAgain();
  const auto known = [&] {
    std::uint32_t out = 0;
    for (std::uint32_t i = 0; i < kGroups; ++i)
      out += back.manager.leader_states().Find(GroupId{kFirst + i}) != nullptr ? 1 : 0;
    return out;
  };
  // Before any of it is told again.
  RunUntil([&] { return known() == kGroups; }, seconds(4));
  EXPECT_EQ(known(), kGroups);
}

TEST_F(ManagerTest, ASlowDiskKeepsLeadership) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& old = *Leader();
  old.store.SetSyncDelay(milliseconds(1500));
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(old.group().Propose(EntryType::kData, Slice::CopyOf("one")));
    scheduler_.RunFor(seconds(1));
    ASSERT_TRUE(old.leads());
  }
}

TEST_F(ManagerTest, AnAnswerToACallOfAnEarlierLifeIsNobodys) {
  constexpr std::uint32_t kKind = 9;
  constexpr BrokerId kOther{2};
  std::vector<Done<Slice>> answers;
  brokers_[1]->manager.calls().SetHandler(kKind, [&](BrokerId, const Call&, Done<Slice> answer) {
    answers.push_back(std::move(answer));
  });
  std::optional<Result<Slice>> ended;
  const auto ask = [&](Broker& broker) {
    ASSERT_TRUE(RunUntil([&] { return broker.manager.peers().IsLive(kOther); }, seconds(5)));
    scheduler_.RunFor(seconds(1));  // the data lane, too
    broker.manager.calls().Start(kOther, kKind, {}, seconds(30),
                                 [&](Result<Slice> answer) { ended = std::move(answer); });
    const std::size_t before = answers.size();
    ASSERT_TRUE(RunUntil([&] { return answers.size() > before; }, seconds(5)));
  };
  ask(*brokers_[0]);
  Broker& again = StartFirstAgain();
  ended.reset();
  ask(again);
  ASSERT_EQ(answers.size(), 2U);
  answers[0](Slice::CopyOf("to the earlier life"));
  scheduler_.RunFor(seconds(1));
  EXPECT_FALSE(ended);
  answers[1](Slice::CopyOf("to this one"));
  ASSERT_TRUE(RunUntil([&] { return ended.has_value(); }, seconds(5)));
  ASSERT_TRUE(*ended);
  EXPECT_EQ((*ended)->text(), "to this one");
}

// A follower whose disk is nearly full takes nothing; the others commit without it, nobody is
// deposed, and with room again it catches up by itself.
TEST_F(ManagerTest, AFollowerWithANearlyFullDiskIsLeftBehindAndCatchesUp) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& leader = *Leader();
  Broker& full = *brokers_[&leader == brokers_[0].get() ? 1 : 0];
  DiskRoom room = DiskRoom::kNearlyFull;
  full.manager.admission().SetDiskRoom([&] { return room; });
  const Term term = leader.group().node().term();
  const Index before = full.group().status().last;
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(leader.group().Propose(EntryType::kData, Slice::CopyOf("entry")));
    scheduler_.RunFor(milliseconds(100));
  }
  EXPECT_EQ(full.group().status().last, before);
  EXPECT_EQ(full.group().status().leader.broker, leader.group().self().broker);
  EXPECT_EQ(leader.group().status().commit, leader.group().status().last);
  const auto send_chunk = [&] {
    SuperFrame frame;
    frame.install_chunks = {
        {.group = kGroup, .term = term, .install = 1, .start = LogStart{}, .header = "h"}};
    EXPECT_TRUE(leader.transport->Send(full.group().self().broker, Lane::kCatchUp, Encode(frame)));
    scheduler_.RunFor(milliseconds(100));
  };
  send_chunk();
  EXPECT_EQ(full.chunks, 0) << "an install fills it, too";
  room = DiskRoom::kEnough;
  send_chunk();
  EXPECT_EQ(full.chunks, 1);
  EXPECT_TRUE(RunUntil([&] { return full.applied == leader.applied; }, seconds(5)));
  EXPECT_EQ(leader.group().node().term(), term);
}

TEST_F(ManagerTest, AnEntryThatAFollowerCannotTakeIsInstalled) {
  ASSERT_TRUE(RunUntil([&] { return Leader() == brokers_[0].get(); }, seconds(10)));
  Broker& leader = *brokers_[0];
  leader.manager.hooks().peer_entry_bytes_max = [](BrokerId peer) {
    return peer.value == 3 ? 1000 : 2000;
  };
  const auto installs_after_absence = [&](std::size_t entry_bytes) {
    for (const BrokerId other : {BrokerId{1}, BrokerId{2}}) {
      network_.Cut(other, BrokerId{3});
      network_.Cut(BrokerId{3}, other);
    }
    network_.ResetAll(BrokerId{3});
    EXPECT_TRUE(
        leader.group().Propose(EntryType::kData, Slice::CopyOf(std::string(entry_bytes, 'x'))));
    scheduler_.RunFor(seconds(1));
    network_.HealAll();
    scheduler_.RunFor(seconds(5));
    return leader.manager.snapshots().installs().started;
  };
  EXPECT_EQ(installs_after_absence(1000), 0U);
  EXPECT_EQ(brokers_[2]->applied, leader.applied);
  EXPECT_EQ(installs_after_absence(1001), 1U);
}

// What is moved has to be slow, not the partition that it is taken from.
TEST_F(ManagerTest, OnlyWhatLearnersAreSentIsLimited) {
  constexpr GroupId kMoving{8};
  for (auto& broker : brokers_) {
    broker->manager.snapshots().move_limit().Set({.all = 1'000'000});
    Found(kMoving, *broker, broker->group().self().broker, BrokerId{3});
  }
  Group* leader = nullptr;
  const auto led = [&] {
    for (auto& broker : brokers_) {
      Group* found = broker->manager.Find(kMoving);
      if (found->status().serving) leader = found;
    }
    return leader != nullptr;
  };
  ASSERT_TRUE(RunUntil(led, seconds(10)));
  const Group& learner = *brokers_[2]->manager.Find(kMoving);
  const std::string payload(100'000, 'x');
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(leader->Propose(EntryType::kData, Slice::CopyOf(payload)));
  const auto committed = [&] { return leader->status().commit == leader->status().last; };
  EXPECT_TRUE(RunUntil(committed, milliseconds(500))) << "the voters do not wait";
  scheduler_.RunFor(seconds(4));
  EXPECT_LT(learner.status().last.value, leader->status().last.value - 30);
  EXPECT_TRUE(
      RunUntil([&] { return learner.status().last == leader->status().last; }, seconds(12)));
}

// What comes in one turn is appended at its end: no more of it is taken than there is room for
// (kronika-sim cluster, seed 459).
TEST_F(ManagerTest, WhatWasAdmittedInATurnCountsAgainstTheNext) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& leader = *Leader();
  for (auto& broker : brokers_) broker->store.SetRoom(10'000);
  const std::string payload(3'000, 'x');
  const auto propose = [&] {
    return leader.group().Propose(EntryType::kData, Slice::CopyOf(payload)).has_value();
  };
  EXPECT_TRUE(propose() && propose() && propose());
  EXPECT_FALSE(propose());
  leader.store.SetRoom(13'000);
  EXPECT_TRUE(propose()) << "what was refused does not count";
  scheduler_.RunFor(milliseconds(1));
  EXPECT_TRUE(propose()) << "nor what was appended";
}

TEST_F(ManagerTest, AFollowerTakesOfATurnWhatThereIsRoomFor) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Group& leader = Leader()->group();
  Broker& follower = *brokers_[Leader() == brokers_[0].get() ? 1 : 0];
  ASSERT_TRUE(
      RunUntil([&] { return follower.group().status().last == leader.status().last; }, seconds(5)));
  follower.store.SetRoom(10'000);
  const Index before = follower.group().status().last;
  const Term term = leader.node().term();
  for (std::uint64_t i = 1; i <= 5; ++i) {
    Message append{.type = MessageType::kAppend,
                   .from = leader.self(),
                   .to = follower.group().self(),
                   .term = term,
                   .log_index = before + (i - 1),
                   .log_term = term};
    append.entries.push_back({.index = before + i,
                              .term = term,
                              .type = EntryType::kData,
                              .payload = Slice::CopyOf(std::string(3'000, 'x'))});
    follower.group().Step(std::move(append));
  }
  follower.group().Process();
  EXPECT_EQ(follower.group().status().last, before + 3);
}

// Every altered frame is found, counted by who received it, and sent again; the log says it once a
// minute.
TEST_F(ManagerTest, AlteredFramesAreCountedAndSentAgain) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  const auto damaged = [&] {
    std::uint64_t sum = 0;
    for (const auto& broker : brokers_) {
      for (const auto& peer : broker->manager.peers().All()) sum += peer.counters.damaged;
    }
    return sum;
  };
  network_.options.flips = 0.05;
  std::size_t proposed = 0;
  for (int i = 0; i < 300; ++i) {
    if (Broker* leader = Leader())
      proposed += leader->group().Propose(EntryType::kData, Slice::CopyOf("entry")) ? 1 : 0;
    scheduler_.RunFor(milliseconds(100));
    // At once: altered frames that get by soon break a check of the core.
    ASSERT_EQ(damaged(), network_.counters().altered);
  }
  network_.options.flips = 0;
  ASSERT_GT(proposed, 100U);
  auto level = [&] {
    const auto& first = brokers_.front()->applied;
    return Leader() && std::ranges::all_of(brokers_, [&](const auto& broker) {
             return broker->applied == first &&
                    broker->group().status().applied == Leader()->group().status().last;
           });
  };
  ASSERT_TRUE(RunUntil(level, seconds(60)));
  for (const auto& text : brokers_.front()->applied) EXPECT_TRUE(text.empty() || text == "entry");
  for (const auto& broker : brokers_) {
    for (const auto& peer : broker->manager.peers().All()) EXPECT_EQ(peer.counters.undecodable, 0U);
    EXPECT_LE(broker->errors.lines.size(), 2U) << "one line a peer and minute";
  }
  EXPECT_GT(network_.counters().altered, 20U);
  EXPECT_EQ(damaged(), network_.counters().altered);
}

// A life that the cluster has not taken yet: it has its groups, and says nothing in them.
TEST_F(ManagerTest, WhoIsHeldNeitherVotesNorAcknowledges) {
  ASSERT_TRUE(RunUntil([&] { return Leader() != nullptr; }, seconds(10)));
  Broker& held = StartFirstAgain(true);
  Found(kGroup, held, BrokerId{1});
  brokers_[1]->loop.Kill();  // a majority needs the one that is held
  brokers_[1]->transport.reset();
  const auto led = [&] { return held.leads() || brokers_[2]->group().status().serving; };
  EXPECT_FALSE(RunUntil([&] { return held.group().status().leader.valid(); }, seconds(5)));
  EXPECT_EQ(held.group().status().commit, Index{});
  held.manager.holds().ReleasePartitions();
  EXPECT_TRUE(RunUntil(led, seconds(10)));
}

}  // namespace
}  // namespace kronika::raft
