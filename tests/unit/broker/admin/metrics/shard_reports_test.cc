// How reports are gathered from several shards whose mailboxes are slow.
#include <gtest/gtest.h>

#include <array>
#include <ranges>
#include <set>

#include "broker/admin/metrics/shard_metrics.h"
#include "broker/admin/metrics/shard_walks.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using namespace std::chrono_literals;

TEST(ShardMetricSums, CountersAreAddedAndIdsAreTheMainShards) {
  ShardMetrics sum, other;
  sum.journal = {.sequence = 7, .commits = 1};
  other.journal = {.sequence = 9, .commits = 2, .small_runs = true};
  sum.peers = {{.id = BrokerId{2}, .connected = true, .counters = {.frames_in = 3}}};
  other.peers = {{.id = BrokerId{2}, .counters = {.frames_in = 4}}};
  sum.schemas.topics["t"] = {.valid = 1, .invalid = {1}};
  other.schemas.topics = {{"t", {.valid = 2, .invalid = {5}}}, {"u", {.unchecked = 8}}};
  sum.Add(other);
  EXPECT_EQ(sum.journal.sequence, 7u);
  EXPECT_EQ(sum.journal.commits, 3u);
  EXPECT_TRUE(sum.journal.small_runs);
  ASSERT_EQ(sum.peers.size(), 1u);
  EXPECT_TRUE(sum.peers[0].connected);
  EXPECT_EQ(sum.peers[0].counters.frames_in, 7u);
  EXPECT_EQ(sum.schemas.topics["t"].valid, 3u);
  EXPECT_EQ(sum.schemas.topics["t"].invalid[0], 6u);
  EXPECT_EQ(sum.schemas.topics["u"].unchecked, 8u);
}

TEST(ShardMetricSums, ACatchUpTakesAsLongAsItsSlowestShard) {
  ShardMetrics sum, other;
  sum.catch_ups = {{.broker = BrokerId{3}, .partitions = 1, .seconds_left = 20},
                   {.broker = BrokerId{4}, .seconds_left = 20}};
  other.catch_ups = {{.broker = BrokerId{2}, .seconds_left = 5},
                     {.broker = BrokerId{3}, .partitions = 2, .seconds_left = 30},
                     {.broker = BrokerId{4}, .seconds_left = -1}};
  sum.Add(other);
  ASSERT_EQ(sum.catch_ups.size(), 3u);
  EXPECT_EQ(sum.catch_ups[0].broker, BrokerId{2});
  EXPECT_EQ(sum.catch_ups[1].partitions, 3u);
  EXPECT_EQ(sum.catch_ups[1].seconds_left, 30);
  EXPECT_EQ(sum.catch_ups[2].seconds_left, -1);
}

// As much of a Shard as the walks use.
class WalkedShard final : public Partitions {
 public:
  struct Group {
    GroupId own;
    GroupId id() const { return own; }
  };

  WalkedShard& groups() { return *this; }
  Group* After(std::optional<GroupId> id) {
    const auto next = id ? by_id.upper_bound(*id) : by_id.begin();
    return next == by_id.end() ? nullptr : &next->second;
  }
  const metadata::ImagePtr& image() const { return cluster->image; }
  Partition* Find(const Uuid& topic, std::int32_t number) override {
    return partitions.contains({topic, number}) ? &cluster->At(topic, number) : nullptr;
  }

  FakeCluster* cluster = nullptr;
  std::map<GroupId, Group> by_id;
  std::set<PartitionId> partitions;
};

class ShardWalks : public testing::Test {
 protected:
  ShardWalks() {
    std::vector<Remote<WalkedShard>> remotes;
    for (WalkedShard& shard : parts) {
      shard.cluster = &cluster;
      // The first shard answers last.
      const Duration delay = 10ms - (3ms * std::ssize(ends));
      ends.push_back(Mailbox::Connect(loop, loop, [delay] { return delay; }));
      remotes.push_back(RemoteTo(*ends.back().first, shard));
    }
    shards = {map, std::move(remotes)};
  }

  void AddGroups(ShardId shard, std::uint32_t from, std::uint32_t to, std::uint32_t stride) {
    for (std::uint32_t id = from; id < to; id += stride) {
      parts.at(shard).by_id[GroupId{id}] = {GroupId{id}};
      all_groups.insert(GroupId{id});
    }
  }
  void StartGroupWalk(std::size_t limit) {
    WalkGroups<GroupId>(
        {loop, owner.watch(), "a test"}, shards,
        [](WalkedShard&, const WalkedShard::Group& group, const metadata::PartitionRef&) {
          return std::optional(group.id());
        },
        [this, limit](GroupId id) {
          ++visited_at[loop.Now()];
          visited.push_back(id);
          return visited.size() < limit;
        },
        [this](Status status) { outcome = std::move(status); });
  }
  // Partition n has n bytes, and is only in the shard that the map names.
  Uuid AddTopic(const std::string& name, std::int32_t count) {
    const Uuid topic = cluster.AddTopic(name, count);
    for (std::int32_t number = 0; number < count; ++number) {
      cluster.At(topic, number).Commit(Slice::Allocate(static_cast<std::size_t>(number)));
      parts.at(map.Of(PartitionId{topic, number})).partitions.insert({topic, number});
    }
    return topic;
  }
  void StartReplicaWalk() {
    auto visit = [this](std::span<const TopicPart> step) {
      for (const TopicPart& part : step) {
        for (const Result<LocalReplica>& here : part.replicas)
          sizes[part.topic->name].push_back(here.value().log_bytes);
      }
      return Status();
    };
    const auto as_partitions = [](WalkedShard& shard) -> Partitions& { return shard; };
    WalkLocalReplicas({loop, owner.watch(), "a test"},
                      {shards.To<Partitions>(as_partitions), [this] { return cluster.image; },
                       PartitionWalk(*cluster.image), visit},
                      [this](Status status) { outcome = std::move(status); });
  }
  bool Ends() {
    return cluster.scheduler.RunUntilTrue([this] { return outcome.has_value(); }, 1s);
  }

  FakeCluster cluster;
  SimLoop loop{cluster.scheduler};
  std::array<WalkedShard, 3> parts;
  std::vector<Mailbox::Ends> ends;
  const ShardMap map{parts.size(), [this] { return cluster.image; }};
  Sharded<WalkedShard> shards;
  std::set<GroupId> all_groups;
  std::vector<GroupId> visited;
  std::map<Instant, std::size_t> visited_at;
  std::map<std::string, std::vector<std::uint64_t>> sizes;
  std::optional<Status> outcome;
  Lifetime owner;
};

TEST_F(ShardWalks, GroupsComeOnceByIdAndInStepsHoweverUnevenTheShardsAre) {
  AddGroups(0, 0, 9'000, 3'000);
  AddGroups(1, 1, 2'000, 3);
  AddGroups(2, 2, 8'000, 6);
  StartGroupWalk(SIZE_MAX);
  ASSERT_TRUE(Ends());
  EXPECT_TRUE(*outcome);
  EXPECT_EQ(visited, std::vector(all_groups.begin(), all_groups.end()));
  for (const auto& [when, count] : visited_at) EXPECT_LE(count, 1'000u);
}

TEST_F(ShardWalks, ALimitTakesTheLowestIdsOfAllShards) {
  AddGroups(1, 2, 2'000, 2);
  AddGroups(2, 1, 2'000, 2);
  StartGroupWalk(3);
  ASSERT_TRUE(Ends());
  EXPECT_EQ(visited, (std::vector{GroupId{1}, GroupId{2}, GroupId{3}}));
}

TEST_F(ShardWalks, NothingIsCalledAfterTheOwnerHasEnded) {
  AddGroups(1, 1, 5, 1);
  StartGroupWalk(SIZE_MAX);
  owner.End();
  EXPECT_FALSE(Ends());
  EXPECT_TRUE(visited.empty());
}

TEST_F(ShardWalks, EachPartitionComesWithTheAnswerOfItsOwnShard) {
  constexpr std::int32_t kMany = PartitionWalk::kPerStep + 2;
  AddTopic("small", 3);
  AddTopic("large", kMany);
  StartReplicaWalk();
  ASSERT_TRUE(Ends());
  EXPECT_EQ(sizes["small"], (std::vector<std::uint64_t>{0, 1, 2}));
  EXPECT_TRUE(std::ranges::equal(sizes["large"], std::views::iota(0U, unsigned{kMany})));
}

TEST_F(ShardWalks, ATopicThatIsDeletedBeforeTheAnswerIsLeftOut) {
  const Uuid deleted = AddTopic("deleted", 2);
  AddTopic("kept", 3);
  StartReplicaWalk();
  auto image = std::make_shared<metadata::Image>(*cluster.image);
  image->topics.Erase(deleted);
  cluster.image = image;
  ASSERT_TRUE(Ends());
  EXPECT_FALSE(sizes.contains("deleted"));
  EXPECT_EQ(sizes["kept"], (std::vector<std::uint64_t>{0, 1, 2}));
}

}  // namespace
}  // namespace kronika::broker
