// The group ids of new partitions: how they spread over shards, and when they are consecutive.
#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <map>
#include <numeric>

#include "metadata/controller/mirrors/mirror_changes.h"
#include "metadata/image/format_version.h"
#include "raft/wire/links.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

// The largest ratio, on any broker, of the busiest shard to the mean. It counts each partition's
// first `places` replicas: 1 for the leaders. An empty `topic` stands for all.
double BusiestShardOf(const Image& image, std::size_t shards, std::size_t places,
                      std::string_view topic = {}) {
  std::map<BrokerId, std::vector<double>> counts;
  image.groups.ForEach([&](GroupId group, const GroupPlace&) {
    const PartitionRef found = image.FindGroup(group);
    if (!topic.empty() && found.topic->name != topic) return;
    for (std::size_t place = 0; place < places; ++place) {
      const BrokerId broker = found.partition->members.voters[place].broker;
      ++counts.try_emplace(broker, shards).first->second[raft::SlotOf(group) % shards];
    }
  });
  double worst = 0;
  for (const auto& [broker, each] : counts) {
    const double mean =
        std::accumulate(each.begin(), each.end(), 0.0) / static_cast<double>(shards);
    worst = std::max(worst, std::ranges::max(each) / mean);
  }
  return worst;
}

bool HasSkippedGroupIds(const World& world) {
  return world.image->next_group.value != world.image->groups.size() + 1;
}

TEST(GroupIds, ALargeTopicSpreadsForEveryShardCount) {
  for (const std::int32_t brokers : {3, 4, 6, 8, 12}) {
    SCOPED_TRACE(brokers);
    World world = World::Registered(brokers);
    world.Create({.name = "t", .partitions = 1000});
    for (const std::size_t shards : {2U, 4U, 8U, 16U}) {
      EXPECT_LT(BusiestShardOf(*world.image, shards, 3), 1.2) << shards;
      EXPECT_LT(BusiestShardOf(*world.image, shards, 1), 1.4) << shards;
    }
    EXPECT_LT(world.image->next_group.value, 12'000U);
  }
}

TEST(GroupIds, SmallTopicsSpreadInOneRequestAsInMany) {
  World one = World::Registered(8);
  World many = one;
  std::vector<TopicRequest> requests;
  for (std::uint8_t number = 1; number <= 128; ++number) {
    requests.push_back({.name = std::to_string(number), .id = TestUuid(number), .partitions = 1});
    many.Create(requests.back());
  }
  one.Must(CreateTopics(one.View(), requests).records);
  EXPECT_LT(BusiestShardOf(*one.image, 8, 3), 1.4);
  EXPECT_LT(BusiestShardOf(*one.image, 8, 1), 1.6);
  EXPECT_EQ(one.image->next_group, many.image->next_group);
}

// Consecutive ids would put all leaders of a broker on one of four shards.
TEST(GroupIds, AddedPartitionsSpreadWithThoseOfTheirTopic) {
  World world = World::Registered(4);
  world.Create({.name = "t", .partitions = 4});
  for (const std::int32_t partitions : {8, 12, 16}) {
    const TopicRequest request{.name = "t", .partitions = partitions};
    world.Must(CreatePartitions(world.View(), {&request, 1}).records);
  }
  EXPECT_EQ(BusiestShardOf(*world.image, 4, 1), 1.0);
}

TEST(GroupIds, MirroredTopicsSpread) {
  World world = World::Registered(4);
  const MirrorLinkCreated link{
      .link = {.name = "l", .id = TestUuid(1), .bootstrap = {"s:9092"}, .source_cluster = "c"},
      .skipped_producer_ids = 5000};
  world.Must(ChangeMirrors(world.View(), {link}).value());
  const auto follow = [&](const std::vector<TopicToFollow>& topics) {
    world.Must(FollowTopics(world.View(), link.link.id, topics).value().records);
  };
  follow({{.name = "a", .source_topic = TestUuid(2), .fresh_id = TestUuid(3), .partitions = 4}});
  follow({{.name = "a", .source_topic = TestUuid(2), .fresh_id = TestUuid(3), .partitions = 32},
          {.name = "b", .source_topic = TestUuid(4), .fresh_id = TestUuid(5), .partitions = 32}});
  ASSERT_EQ(world.image->groups.size(), 64U);
  for (const char* topic : {"a", "b"}) EXPECT_LE(BusiestShardOf(*world.image, 4, 1, topic), 1.5);
}

TEST(GroupIds, NoneIsSkippedWithoutAGain) {
  for (const std::int32_t brokers : {1, 3}) {
    World world = World::Registered(brokers);
    for (const std::int32_t partitions : {1, 2, 12, 1, 16, 31})
      world.Create({.name = std::to_string(world.image->groups.size()), .partitions = partitions});
    EXPECT_EQ(world.image->next_group, GroupId{64});
  }
}

TEST(GroupIds, NoneIsSkippedForInternalTopics) {
  World world = World::Registered(4);
  world.Create({.name = "__consumer_offsets", .partitions = 32});
  EXPECT_FALSE(HasSkippedGroupIds(world));
  world.Create({.name = "t", .partitions = 32});
  EXPECT_TRUE(HasSkippedGroupIds(world));
}

TopicCreated TopicWithGroupIds(std::uint8_t number, const std::vector<std::uint32_t>& groups) {
  TopicCreated record{.name = std::to_string(number), .topic = TestUuid(number)};
  for (const std::uint32_t group : groups)
    record.partitions.push_back({.group = {group}, .replicas = {{{1}, kPlacedHere}}});
  return record;
}

TEST(GroupIds, NoneIsSkippedInTheUpperHalf) {
  constexpr std::uint32_t kHalf = 1U << 31;
  World world = World::Registered(4);
  world.Must({TopicWithGroupIds(1, {kHalf - 1})});
  world.Create({.name = "t", .partitions = 32});
  EXPECT_EQ(world.image->next_group, GroupId{kHalf + 32});
}

TEST(GroupIds, FromVersion17TheyNeedOnlyRise) {
  World world = World::Registered(1, kVersionOfShards - 1);
  EXPECT_FALSE(world.Apply({TopicWithGroupIds(1, {5, 9})}));
  world.Must({FormatVersionSet{.version = kVersionOfShards}});
  EXPECT_FALSE(world.Apply({TopicWithGroupIds(1, {5, 5})}));
  EXPECT_FALSE(world.Apply({TopicWithGroupIds(1, {9, 5})}));
  EXPECT_FALSE(world.Apply({TopicWithGroupIds(1, {std::numeric_limits<std::uint32_t>::max()})}));
  world.Must({TopicWithGroupIds(1, {5, 9})});
  EXPECT_EQ(world.image->next_group, GroupId{10});
  EXPECT_FALSE(world.Apply({TopicWithGroupIds(2, {7})})) << "a skipped id stays unused";
}

}  // namespace
}  // namespace kronika::metadata
