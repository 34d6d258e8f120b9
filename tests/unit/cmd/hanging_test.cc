// Open transactions of a leader whose producers do not fit into one answer.
#include "client/transactions.h"
#include "proto/kafka/describe_producers.h"
#include "tests/unit/cmd/fake_broker.h"

namespace kronika::client {
namespace {

TEST(OpenTransactions, PartitionsThatAFullAnswerLeftOutAreAskedForAgain) {
  FakeBroker broker;
  std::size_t room = 2;  // partitions
  broker.Serve<kafka::DescribeProducersRequest>([&](const auto& request, auto& answer) {
    std::size_t told = 0;
    for (const auto& asked : request.topics) {
      auto& topic = answer.topics.emplace_back();
      topic.name = asked.name;
      for (const std::int32_t index : asked.partition_indexes) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = index;
        if (++told <= room) {
          partition.active_producers.push_back({.producer_id = 7, .current_txn_start_offset = 3});
        } else {
          partition.error_code = kafka::KafkaError::kInvalidRequest;
          partition.error_message = "the answer is full";
        }
      }
    }
  });
  Cluster cluster(broker.Options());
  ASSERT_TRUE(cluster.Describe(std::nullopt));
  const std::vector<TopicPartition> all = {{"a", 0}, {"a", 1}, {"a", 2}, {"b", 0}, {"b", 1}};
  std::set<OpenTransaction> open;
  EXPECT_TRUE(AddOpenTransactions(cluster, 1, all, open));
  std::vector<TopicPartition> found;
  for (const OpenTransaction& each : open) found.push_back(each.where);
  EXPECT_TRUE(found == all);

  room = 0;
  const Status refused = AddOpenTransactions(cluster, 1, all, open);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().text.contains("the answer is full")) << refused.error().text;
}

}  // namespace
}  // namespace kronika::client
