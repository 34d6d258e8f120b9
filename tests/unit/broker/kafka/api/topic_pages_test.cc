// DescribeTopicPartitions: pages, their ends, and what cannot be resumed.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "proto/kafka/describe_topic_partitions.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using kafka::DescribeTopicPartitionsRequest;
using kafka::DescribeTopicPartitionsResponse;

// "topic:partitions" of each, its error if it has one, then where the next page begins.
std::string Told(const DescribeTopicPartitionsResponse& response) {
  std::string out;
  for (const auto& topic : response.topics) {
    out += topic.name.value_or("") + ":";
    for (const auto& partition : topic.partitions) out += std::to_string(partition.partition_index);
    if (topic.error_code != KafkaError::kNone)
      out += fmt::format("error {}", std::to_underlying(topic.error_code));
    out += " ";
  }
  if (response.next_cursor)
    out += fmt::format("next {}-{}", response.next_cursor->topic_name,
                       response.next_cursor->partition_index);
  return out;
}

class TopicPages : public testing::Test {
 protected:
  TopicPages() {
    cluster.AddTopic("c", 2);
    cluster.AddTopic("a", 3);
    cluster.AddTopic("b", 1);
  }
  void Ask(std::initializer_list<std::string_view> names) {
    for (const auto name : names) request.topics.emplace_back().name = name;
  }
  void From(std::string_view topic, std::int32_t partition) {
    auto& cursor = request.cursor.emplace();
    cursor.topic_name = topic;
    cursor.partition_index = partition;
  }
  std::string Answer() { return Told(cluster.Call(request, 0)); }

  FakeCluster cluster;
  DescribeTopicPartitionsRequest request;
};

TEST_F(TopicPages, TellsAllInTheOrderOfTheirNames) {
  EXPECT_EQ(Answer(), "a:012 b:0 c:01 ");
}

TEST_F(TopicPages, APageGoesOnWhereTheOneBeforeEnded) {
  request.response_partition_limit = 2;
  EXPECT_EQ(Answer(), "a:01 next a-2");
  From("a", 2);
  EXPECT_EQ(Answer(), "a:2 b:0 next c-0");
  From("c", 0);
  EXPECT_EQ(Answer(), "c:01 ");
  request.response_partition_limit = -5;
  EXPECT_EQ(Answer(), "c:0 next c-1") << "at least one";
}

TEST_F(TopicPages, UnknownTopicsAreToldOnlyWhereTheyWereAskedFor) {
  Ask({"b", "x", "b", "a/b"});
  EXPECT_EQ(Answer(), "a/b:error 17 b:0 x:error 3 ");
  request.topics.clear();
  From("bb", 4);  // deleted since the page before
  EXPECT_EQ(Answer(), "c:01 ");
}

TEST_F(TopicPages, ACursorHasToFit) {
  Ask({"b", "c"});
  From("a", 0);
  EXPECT_EQ(Answer(), "b:error 42 c:error 42 ");
  From("b", -1);
  EXPECT_EQ(Answer(), "b:error 42 c:error 42 ");
}

TEST_F(TopicPages, APartitionIsToldAsByMetadata) {
  cluster.down = {BrokerId{3}};
  const auto response = cluster.Call(request, 0);
  const auto& topic = response.topics.at(1);
  EXPECT_EQ(topic.topic_id, cluster.image->FindTopic("b")->id);
  const auto& partition = topic.partitions.at(0);
  EXPECT_EQ(partition.replica_nodes.size(), 3U);
  EXPECT_EQ(partition.offline_replicas, std::vector<std::int32_t>{3});
  EXPECT_GT(partition.leader_id, 0);
  EXPECT_TRUE(partition.eligible_leader_replicas.has_value()) << "Java's client takes no null";
}

}  // namespace
}  // namespace kronika::broker
