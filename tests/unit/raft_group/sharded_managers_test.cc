// Brokers with 4, 2 and 0 shards on a simulated network. Each loop has a GroupManager of its own.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft::sharded_managers_test {
namespace {

constexpr std::size_t kShardsOfBrokers[] = {4, 2, 0};
constexpr GroupId kGroups[] = {{1}, {2}, {3}, {4}, {5}, {6}, {7}, {8}};

struct Shard {
  Shard(SimScheduler& scheduler, SimNetwork& network, Rng& rng, BrokerId self,
        const ManagerOptions& options)
      : broker(self),
        loop(scheduler),
        transport(options.shard == 0 ? network.Attach(self, loop, 1)
                                     : network.AttachShard(self, loop)),
        manager({loop, *transport, store, rng, errors}, self, options) {}

  void Found(GroupId group) {
    Membership members;
    for (std::int32_t id = 1; id <= 3; ++id) members.voters.push_back({BrokerId{id}, {}});
    GroupSpec spec{.id = group,
                   .self = {broker, {}},
                   .created = Created{.self = {broker, {}}, .membership = members}};
    spec.recovered.start.membership = members;
    manager.AddGroup(std::move(spec), std::make_unique<KeepingMachine>(applied, chunks));
  }
  // As the periodic exchange of a broker does.
  void KeepHearingFrom(SimLoop& main) {
    manager.OnMainLoopHeard();
    main.RunAfter(milliseconds(100), [this, &main] { KeepHearingFrom(main); });
  }

  const BrokerId broker;
  SimLoop loop;
  Errors errors;
  std::vector<std::string> applied;
  int chunks = 0;
  FakeLogDisk disk;
  FakeLogStore store{loop, disk};
  std::unique_ptr<Transport> transport;
  GroupManager manager;
};

class ShardedManagersTest : public testing::Test {
 protected:
  void SetUp() override {
    for (std::int32_t id = 1; id <= 3; ++id) StartBroker(BrokerId{id}, kShardsOfBrokers[id - 1]);
    scheduler_.RunFor(seconds(2));  // simulated time, in which all lanes come up
    ASSERT_TRUE(RunUntil([&] { return AllHaveLeaders() && AllAsleep(); }, seconds(20)));
  }
  void TearDown() override {
    for (const auto& shard : shards_) {
      shard->loop.Kill();
      EXPECT_EQ(shard->errors.lines, std::vector<std::string>());
    }
    while (!shards_.empty()) shards_.pop_back();  // further shards before their main one
  }

  void StartBroker(BrokerId self, std::size_t count) {
    for (std::size_t number = 0; number <= count; ++number) {
      Shard& shard = *shards_.emplace_back(std::make_unique<Shard>(
          scheduler_, network_, rng_, self, ManagerOptions{.shard = number, .shards = count}));
      if (number > 0) shard.KeepHearingFrom(MainShardOf(self).loop);
      for (std::int32_t peer = 1; peer <= 3; ++peer) shard.manager.AddPeer(BrokerId{peer});
      shard.manager.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
      for (const GroupId group : kGroups) {
        if (ShardOfGroup(group, count) == number) shard.Found(group);
      }
    }
  }
  Shard& MainShardOf(BrokerId broker) {
    return **std::ranges::find_if(shards_,
                                  [&](const auto& each) { return each->broker == broker; });
  }
  // Null: no loop that runs leads it.
  Shard* LeaderOf(GroupId id) {
    for (const auto& shard : shards_) {
      const Group* group = shard->loop.paused() ? nullptr : shard->manager.Find(id);
      if (group && group->status().role == Role::kLeader && group->status().serving)
        return shard.get();
    }
    return nullptr;
  }
  Shard* FindFurtherShardThatLeads() {
    for (const GroupId group : kGroups) {
      if (LeaderOf(group)->manager.options().shard != 0) return LeaderOf(group);
    }
    return nullptr;
  }
  std::uint64_t TermOf(GroupId group) {
    return LeaderOf(group)->manager.Find(group)->status().term.value;
  }
  bool AllHaveLeaders() {
    return std::ranges::all_of(kGroups, [this](GroupId id) { return LeaderOf(id) != nullptr; });
  }
  bool AllAsleep() {
    return std::ranges::all_of(shards_, [](const auto& shard) {
      return shard->manager.quiescence().asleep() == shard->manager.size();
    });
  }
  // Each group gets one record, which is its id.
  void ProposeToAll() {
    for (const GroupId id : kGroups) {
      Group& group = *LeaderOf(id)->manager.Find(id);
      EXPECT_TRUE(group.Propose(EntryType::kData, Slice::CopyOf(std::to_string(id.value))));
    }
  }
  // On every loop that runs, those of its own groups and no others.
  bool AllApplied() {
    for (const auto& shard : shards_) {
      for (const GroupId id : kGroups) {
        const auto times = std::ranges::count(shard->applied, std::to_string(id.value));
        if (!shard->loop.paused() && times != (shard->manager.Find(id) ? 1 : 0)) return false;
      }
    }
    return true;
  }
  bool RunUntil(const std::function<bool()>& condition, Duration limit) {
    return scheduler_.RunUntilTrue(condition, limit);
  }

  SeededRng rng_{3};
  SimScheduler scheduler_{rng_};
  SimNetwork network_{scheduler_, rng_};
  std::vector<std::unique_ptr<Shard>> shards_;
};

TEST_F(ShardedManagersTest, EveryGroupCommitsInItsShardAndSleepsAgain) {
  ProposeToAll();
  EXPECT_TRUE(RunUntil([&] { return AllApplied(); }, seconds(2)));
  EXPECT_TRUE(RunUntil([&] { return AllAsleep(); }, seconds(5)));
  for (const auto& shard : shards_) {
    for (const PeerSnapshot& peer : shard->manager.peers().All())
      EXPECT_EQ(peer.counters.stale + peer.counters.undecodable, 0U);
  }
}

TEST_F(ShardedManagersTest, IdleGroupsKeepSleeping) {
  EXPECT_FALSE(RunUntil([&] { return !AllAsleep(); }, seconds(20)));
}

TEST_F(ShardedManagersTest, AShardAtRestCountsAllTicksAndWakesWithItsFirstGroup) {
  scheduler_.RunFor(seconds(1));
  GroupManager& manager = FindFurtherShardThatLeads()->manager;
  ASSERT_TRUE(manager.is_at_rest());
  const std::uint64_t before = manager.quiescence().ticks();
  scheduler_.RunFor(seconds(30));
  EXPECT_NEAR(static_cast<double>(manager.quiescence().ticks() - before), 600, 3);
  int woken = 0;
  manager.hooks().rest_ended = [&woken] { ++woken; };
  ProposeToAll();
  scheduler_.RunFor(milliseconds(1));
  EXPECT_FALSE(manager.is_at_rest());
  EXPECT_EQ(woken, 1);
  manager.hooks().rest_ended = nullptr;
}

TEST_F(ShardedManagersTest, APausedShardLosesItsOwnLeadershipsAndNoOthers) {
  Shard* paused = FindFurtherShardThatLeads();
  ASSERT_NE(paused, nullptr);
  std::map<GroupId, std::uint64_t> terms_of_others;
  for (const GroupId group : kGroups) {
    if (LeaderOf(group) != paused) terms_of_others[group] = TermOf(group);
  }
  paused->loop.Pause();
  ASSERT_TRUE(RunUntil([&] { return AllHaveLeaders(); }, seconds(5)));
  scheduler_.RunFor(seconds(5));
  ASSERT_TRUE(AllHaveLeaders());
  for (const auto& [group, term] : terms_of_others) EXPECT_EQ(TermOf(group), term) << group.value;
  ProposeToAll();
  EXPECT_TRUE(RunUntil([&] { return AllApplied(); }, seconds(2)));
  paused->loop.Resume();
  EXPECT_TRUE(RunUntil([&] { return AllApplied(); }, seconds(10))) << "it catches up";
}

// Safety rule B5: clients reach a shard only through the main loop.
TEST_F(ShardedManagersTest, TheShardsOfAPausedMainLoopFollowAndDoNotLead) {
  const Shard* leader = FindFurtherShardThatLeads();
  ASSERT_NE(leader, nullptr);
  MainShardOf(leader->broker).loop.Pause();
  const auto others_lead_all = [&] {
    return AllHaveLeaders() && std::ranges::none_of(kGroups, [&](GroupId group) {
             return LeaderOf(group)->broker == leader->broker;
           });
  };
  ASSERT_TRUE(RunUntil(others_lead_all, seconds(10)));
  ProposeToAll();
  EXPECT_TRUE(RunUntil([&] { return AllApplied(); }, seconds(2)));
}

}  // namespace
}  // namespace kronika::raft::sharded_managers_test
