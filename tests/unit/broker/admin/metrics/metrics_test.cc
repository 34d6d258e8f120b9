// What a scrape says of partitions, topics, errors and latencies, over a fake cluster.
#include <gtest/gtest.h>

#include <sstream>

#include "broker/admin/metrics/cluster_metrics.h"
#include "broker/admin/metrics/request_metrics.h"
#include "broker/admin/metrics/topic_metrics.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

using namespace std::chrono_literals;
using raft::DiskRoom;
using Samples = std::map<std::string, double>;

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

Samples Parse(admin::MetricsText& text) {
  Samples out;
  std::istringstream lines(text.Take());
  for (std::string line; std::getline(lines, line);) {
    const std::size_t blank = line.rfind(' ');
    if (line[0] != '#') out[line.substr(0, blank)] = std::stod(line.substr(blank));
  }
  return out;
}

// One partition with three replicas, seen from broker 1.
class PartitionHealth : public testing::Test {
 protected:
  // The problems that the partition is counted for, when `leader` last told of `in_sync`.
  std::string Problems(BrokerId leader, std::vector<BrokerId> in_sync) {
    cluster.led[{topic, 0}] = {.leader = leader, .in_sync = std::move(in_sync)};
    admin::MetricsText text;
    const ClusterView view{kOne, *cluster.image, cluster, alive, defaults};
    const metadata::TopicPtr found = cluster.image->FindTopic(topic);
    PartitionCounts counts;
    CountPartitions(view, {found, found->partitions, {&here, 1}}, counts);
    CollectCluster(text, view, counts);
    const std::string prefix = "kronika_cluster_partitions_";
    std::string out;
    for (const auto& [name, value] : Parse(text)) {
      if (name.starts_with(prefix) && value == 1)
        out += (out.empty() ? "" : " ") + name.substr(prefix.size());
    }
    return out;
  }

  static constexpr auto kNoLeader = "leaderless under_min_isr under_replicated unwritable";
  FakeCluster cluster;
  const Uuid topic = cluster.AddTopic("t", 1);
  Result<LocalReplica> here = LocalReplica{.status = {.leads = true}};
  const std::vector<BrokerId> all{kOne, kTwo, kThree};
  std::map<BrokerId, DiskRoom> alive{
      {kOne, DiskRoom::kEnough}, {kTwo, DiskRoom::kEnough}, {kThree, DiskRoom::kUnsaid}};
  metadata::ConfigMap defaults{{"min.insync.replicas", "1"}};
};

TEST_F(PartitionHealth, WritingNeedsAMajorityAndTheMinimumInSync) {
  EXPECT_EQ(Problems(kThree, all), "");
  EXPECT_EQ(Problems(kTwo, {kOne, kTwo}), "under_replicated");
  EXPECT_EQ(Problems(kTwo, {kTwo}), "at_min_isr under_replicated unwritable");
  defaults["min.insync.replicas"] = "3";
  EXPECT_EQ(Problems(kTwo, all), "at_min_isr");
  EXPECT_EQ(Problems(kTwo, {kOne, kTwo}), "under_min_isr under_replicated unwritable");
}

TEST_F(PartitionHealth, MetadataVotersThatAreOfflineOrReplacedCannotVote) {
  metadata::Image image = *cluster.image;
  const auto voters = [&](const std::string& suffix) {
    admin::MetricsText text;
    CollectCluster(text, {kOne, image, cluster, alive, defaults}, {});
    return Parse(text).at("kronika_cluster_metadata_voters" + suffix);
  };
  EXPECT_EQ(voters("_alive"), 3);
  alive.erase(kThree);
  EXPECT_EQ(voters("_alive"), 2);
  metadata::Broker replaced = *image.FindBroker(kTwo);
  replaced.replaced_at = Index{100};
  image.brokers.Set(kTwo, replaced);
  EXPECT_EQ(voters("_alive"), 1);
  EXPECT_EQ(voters(""), 3);
}

TEST_F(PartitionHealth, DeadBrokersDoNotCountWhateverTheLeaderLastSaid) {
  alive.erase(kThree);
  EXPECT_EQ(Problems(kOne, all), "under_replicated");
  EXPECT_EQ(Problems(kThree, all), kNoLeader);
  alive.erase(kTwo);
  EXPECT_EQ(Problems(kOne, all), kNoLeader);
}

TEST_F(PartitionHealth, AReplicaHereThatSteppedDownIsNoLeader) {
  here->status.leads = false;
  EXPECT_EQ(Problems(kOne, all), kNoLeader);
  EXPECT_EQ(Problems(kNoBroker, {}), kNoLeader);
  EXPECT_EQ(Problems(kTwo, all), "");
}

TEST_F(PartitionHealth, AShardThatDoesNotAnswerLeadsNothing) {
  here = Fail(ErrorCode::kUnavailable, "no answer");
  EXPECT_EQ(Problems(kOne, all), kNoLeader);
  EXPECT_EQ(Problems(kTwo, all), "");
}

TEST_F(PartitionHealth, OnlyTheLeadersLowDiskStopsWrites) {
  alive[kTwo] = DiskRoom::kLow;
  EXPECT_EQ(Problems(kOne, all), "");
  EXPECT_EQ(Problems(kTwo, all), "unwritable");
}

class ClientMetrics : public testing::Test {
 protected:
  // A batch of 61 bytes and 5 records to each of the first partitions.
  void Produce(std::string_view name, std::int32_t partitions, std::int16_t acks = -1) {
    Slice batch = Slice::Allocate(wal::kBatchHeaderBytes);
    wal::StoreBatchHeader(batch.mutable_bytes(), {.total_bytes = batch.size(), .record_count = 5});
    kafka::ProduceRequest request{.acks = acks, .topic_data = {{.name = name}}};
    for (std::int32_t i = 0; i < partitions; ++i)
      request.topic_data[0].partition_data.push_back({.index = i, .records = batch});
    cluster.Send(request, 9);
  }
  Samples Scrape() {
    admin::MetricsText text;
    CollectTopicTraffic(text, cluster.dispatcher->traffic(), *cluster.image);
    CollectRequestErrors(text, cluster.dispatcher->errors());
    return Parse(text);
  }

  FakeCluster cluster;
  const Uuid topic = cluster.AddTopic("t", 2);
};

TEST_F(ClientMetrics, ABatchCountsAsTrafficOrAsAnErrorAlsoWithoutAcks) {
  cluster.At(topic, 1).append_error = KafkaError::kNotEnoughReplicas;
  Produce("t", 4);
  Produce("t", 2, 0);
  Produce("unknown", 1);
  const Samples expected{
      {R"(kronika_topic_produced_bytes_total{topic="t"})", 122},
      {R"(kronika_topic_produced_records_total{topic="t"})", 10},
      {R"(kronika_topic_fetched_bytes_total{topic="t"})", 0},
      {R"(kronika_request_errors_total{api="Produce",error="NOT_ENOUGH_REPLICAS"})", 2},
      {R"(kronika_request_errors_total{api="Produce",error="UNKNOWN_TOPIC_OR_PARTITION"})", 3}};
  EXPECT_EQ(Scrape(), expected);
}

TEST_F(ClientMetrics, AFetchThatReadsTwiceCountsItsAnswerOnce) {
  Produce("t", 1);
  kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 100};
  request.topics.push_back({.topic = "t", .partitions = {{.partition_max_bytes = 1000}}});
  const std::size_t sent = cluster.Send(request, 11);
  Produce("t", 1);
  cluster.scheduler.RunUntilTrue([&] { return cluster.outcomes[sent].has_value(); }, 1s);
  ASSERT_EQ(cluster.At(topic, 0).reads.size(), 2u);
  EXPECT_EQ(Scrape().at(R"(kronika_topic_fetched_bytes_total{topic="t"})"), 122);
}

TEST_F(ClientMetrics, TopicsBeyondTheBoundShareASeriesUntilDeletedOnesMakeRoom) {
  for (std::size_t i = 0; i < TopicTraffic::kTopicsMax; ++i) {
    const Uuid deleted{
        {0xDE, 0xAD, static_cast<std::uint8_t>(i >> 8), static_cast<std::uint8_t>(i)}};
    cluster.dispatcher->traffic().Of(deleted).produced_records = 1;
  }
  Produce("t", 1);
  const Samples shared{{R"-(kronika_topic_produced_bytes_total{topic="(other)"})-", 61},
                       {R"-(kronika_topic_produced_records_total{topic="(other)"})-", 5}};
  EXPECT_EQ(Scrape(), shared);
  Produce("t", 2);
  EXPECT_EQ(Scrape().at(R"(kronika_topic_produced_records_total{topic="t"})"), 10);
}

TEST(TopicSizes, TheSmallestTopicsAreAddedUp) {
  FakeCluster cluster;
  LargestTopics largest;
  for (std::size_t bytes = 1; bytes <= kTopicSizesMax + 2; ++bytes) {
    const Uuid id = cluster.AddTopic(std::to_string(bytes), 2);
    const metadata::TopicPtr topic = cluster.image->FindTopic(id);
    const Result<LocalReplica> here = LocalReplica{.log_bytes = bytes};
    largest.Add({topic, SomePartitions(topic->partitions).first(1), {&here, 1}});
    largest.Add({topic, SomePartitions(topic->partitions).last(1), {&here, 1}});
  }
  admin::MetricsText text;
  largest.Collect(text);
  const Samples samples = Parse(text);
  EXPECT_EQ(samples.size(), kTopicSizesMax + 1);
  EXPECT_EQ(samples.at(R"(kronika_topic_size_bytes{topic="50"})"), 100);
  EXPECT_EQ(samples.at(R"-(kronika_topic_size_bytes{topic="(other)"})-"), 2 + 4);
}

TEST(TopicSizes, NoneIsReportedIfAShardDidNotAnswer) {
  FakeCluster cluster;
  const Uuid id = cluster.AddTopic("t", 2);
  const metadata::TopicPtr topic = cluster.image->FindTopic(id);
  const std::vector<Result<LocalReplica>> replicas{Fail(ErrorCode::kUnavailable, "no answer"),
                                                   LocalReplica{.log_bytes = 7}};
  LargestTopics largest;
  largest.Add({topic, topic->partitions, replicas});
  admin::MetricsText text;
  largest.Collect(text);
  EXPECT_EQ(Parse(text), Samples());
}

TEST(PartitionWalks, EachPartitionComesOnceUnlessItsTopicWentMeanwhile) {
  metadata::Image image;
  const auto set = [&](std::uint8_t number, std::size_t partitions) {
    metadata::Topic topic{.name = std::to_string(number), .id = Uuid{{number}}};
    for (std::size_t i = 0; i < partitions; ++i) {
      topic.partitions.push_back(std::make_shared<metadata::Partition>(
          metadata::Partition{.number = static_cast<std::int32_t>(i)}));
    }
    image.topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
  };
  set(1, 3);
  set(2, 2 * PartitionWalk::kPerStep);
  set(3, 1);
  set(4, 1);
  std::map<std::string, std::size_t> seen;
  const auto visit = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
    for (const auto& each : partitions)
      EXPECT_EQ(static_cast<std::size_t>(each->number), seen[topic->name]++);
  };
  PartitionWalk walk(image);
  EXPECT_FALSE(walk.Step(image, visit));
  EXPECT_EQ(seen["1"] + seen["2"], PartitionWalk::kPerStep);
  image.topics.Erase(Uuid{{3}});
  EXPECT_FALSE(walk.Step(image, visit));
  EXPECT_TRUE(walk.Step(image, visit));
  EXPECT_EQ(seen, (std::map<std::string, std::size_t>{
                      {"1", 3}, {"2", 2 * PartitionWalk::kPerStep}, {"4", 1}}));
}

TEST(ResponseErrors, OnlyTheFieldsOfTheVersionCount) {
  kafka::FindCoordinatorResponse response{.error_code = KafkaError::kInvalidRequest};
  response.coordinators = {{.error_code = KafkaError::kNotCoordinator}, {}};
  EXPECT_EQ(ErrorsOf(response, 3), std::vector{KafkaError::kInvalidRequest});
  EXPECT_EQ(ErrorsOf(response, 4), std::vector{KafkaError::kNotCoordinator});
}

TEST(RequestLatency, BucketsAreCumulativeAndIncludeTheirBound) {
  net::RequestTimes times([] { return Instant{}; });
  for (const Duration took : std::vector<Duration>{1ms, 1ms + 1ns, 60s}) {
    // Answered from inside the handler.
    times.Add(0, {.handled = {took}, .answered = {took / 2}, .due = {took}}, {took});
  }
  admin::MetricsText text;
  CollectRequestTimes(text, times);
  const Samples samples = Parse(text);
  const std::string name = "kronika_request_duration_seconds";
  for (const auto& [bound, count] :
       Samples{{"0.0005", 0}, {"0.001", 1}, {"0.0025", 2}, {"30", 2}, {"+Inf", 3}})
    EXPECT_EQ(samples.at(name + "_bucket{api=\"Produce\",le=\"" + bound + "\"}"), count) << bound;
  EXPECT_EQ(samples.at(name + R"(_count{api="Produce"})"), 3);
  EXPECT_NEAR(samples.at(name + R"(_sum{api="Produce"})"), 60.002, 1e-6);
  EXPECT_EQ(samples.at(R"(kronika_request_part_seconds_total{api="Produce",part="remote"})"), 0);
}

}  // namespace
}  // namespace kronika::broker
