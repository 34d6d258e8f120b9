// DescribeCluster, DescribeConfigs, DescribeLogDirs, DescribeProducers, DescribeQuorum and
// ListConfigResources; and Metadata as admin clients use it to describe topics.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/describe_quorum.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_config_resources.h"
#include "proto/kafka/metadata.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using kafka::DescribeClusterRequest;
using kafka::DescribeConfigsRequest;

TEST(DescribeCluster, NamesBrokersAndController) {
  FakeCluster cluster;
  cluster.down = {BrokerId{3}};
  DescribeClusterRequest request;
  for (std::int16_t version = 0; version <= 2; ++version) {
    const auto response = cluster.Call(request, version);
    EXPECT_EQ(response.error_code, KafkaError::kNone);
    EXPECT_EQ(response.cluster_id, cluster.image->cluster.ToString());
    EXPECT_EQ(response.controller_id, 2);
    EXPECT_EQ(response.brokers.size(), 2u);
  }
  request.include_fenced_brokers = true;
  const auto all = cluster.Call(request, 2);
  ASSERT_EQ(all.brokers.size(), 3u);
  EXPECT_FALSE(all.brokers[0].is_fenced);
  EXPECT_TRUE(all.brokers[2].is_fenced);
}

TEST(DescribeCluster, AReplacedBrokerReportsThatItsLostDirectoryStillVotes) {
  FakeCluster cluster;
  cluster.ApplyRecord(metadata::BrokerReplaced{BrokerId{2}, Uuid{{0xAA}}});
  EXPECT_FALSE(cluster.Call(DescribeClusterRequest{}, 2).awaits_vote);
  cluster.ApplyRecord(metadata::BrokerReplaced{cluster.services.broker, Uuid{{0xBB}}});
  EXPECT_TRUE(cluster.Call(DescribeClusterRequest{}, 2).awaits_vote);
}

TEST(DescribeCluster, ControllersAreNotAskedForHere) {
  FakeCluster cluster;
  DescribeClusterRequest request;
  request.endpoint_type = 2;
  EXPECT_EQ(cluster.Call(request, 1).error_code, KafkaError::kMismatchedEndpointType);
  request.endpoint_type = 3;
  EXPECT_EQ(cluster.Call(request, 1).error_code, KafkaError::kUnsupportedEndpointType);
}

DescribeConfigsRequest::Resource& Add(DescribeConfigsRequest& request, std::int8_t type,
                                      std::string_view name) {
  auto& out = request.resources.emplace_back();
  out.resource_type = type;
  out.resource_name = name;
  out.configuration_keys.reset();
  return out;
}

TEST(DescribeConfigs, DescribesTopics) {
  FakeCluster cluster;
  cluster.AddTopic("t", 1, {{.name = "min.insync.replicas", .value = "2"}});
  cluster.AddTopic("u", 1);
  DescribeConfigsRequest request;
  Add(request, 2, "t").configuration_keys = {{"min.insync.replicas", "no such config"}};
  Add(request, 2, "u");
  Add(request, 2, "nope");
  for (int i = 0; i < 1000; ++i) Add(request, 2, "t");
  request.include_synonyms = true;
  request.include_documentation = true;
  for (std::int16_t version = 1; version <= 4; ++version) {
    const auto response = cluster.Call(request, version);
    ASSERT_EQ(response.results.size(), 3u);
    ASSERT_EQ(response.results[0].configs.size(), 1u);
    const auto& config = response.results[0].configs[0];
    EXPECT_EQ(config.name, "min.insync.replicas");
    EXPECT_EQ(config.value, "2");
    EXPECT_EQ(config.config_source, 1);
    EXPECT_FALSE(config.read_only);
    EXPECT_FALSE(config.synonyms.empty());
    EXPECT_EQ(config.config_type, version >= 3 ? 3 : 0);
    EXPECT_EQ(config.documentation.value_or("").empty(), version < 3);
    EXPECT_GT(response.results[1].configs.size(), 10u);
    EXPECT_EQ(response.results[2].error_code, KafkaError::kUnknownTopicOrPartition);
  }
  request.include_synonyms = false;
  EXPECT_TRUE(cluster.Call(request, 4).results[0].configs[0].synonyms.empty());
}

TEST(DescribeConfigs, ABrokerDescribesItselfOnly) {
  FakeCluster cluster;
  DescribeConfigsRequest request;
  Add(request, 4, "1").configuration_keys = {{"auto.create.topics.enable"}};
  Add(request, 4, "2");
  Add(request, 4, "");
  Add(request, 8, "2");
  const auto response = cluster.Call(request, 4);
  ASSERT_EQ(response.results[0].configs.size(), 1u);
  EXPECT_EQ(response.results[0].configs[0].value, "true");
  EXPECT_EQ(response.results[0].configs[0].config_source, 5);
  EXPECT_TRUE(response.results[0].configs[0].read_only);
  EXPECT_EQ(response.results[1].error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(response.results[2].error_code, KafkaError::kNone);
  EXPECT_TRUE(response.results[2].configs.empty());
  EXPECT_EQ(response.results[3].error_code, KafkaError::kInvalidRequest);
}

TEST(DescribeConfigs, TheLoggerRootReadsBackAsItWasSet) {
  std::optional<LogLines> log(LogLevel::kWarn);
  FakeCluster cluster;
  cluster.services.log = &*log;
  cluster.services.set_log_level = [&](LogLevel level) { log.emplace(level); };
  cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
  const auto level = [&] {
    DescribeConfigsRequest request;
    Add(request, 8, "1");
    const auto response = cluster.Call(request, 4);
    const auto& config = response.results.at(0).configs.at(0);
    return fmt::format("{}={}:{}", config.name, config.value.value_or(""), config.config_source);
  };
  kafka::IncrementalAlterConfigsRequest request;
  const auto alter = [&](const char* broker, const char* logger, std::int8_t operation,
                         const char* value) {
    request.resources.clear();
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 8;
    resource.resource_name = broker;
    auto& config = resource.configs.emplace_back();
    config.name = logger;
    config.config_operation = operation;
    config.value = value;
    return cluster.Call(request, 1).responses.at(0).error_code;
  };
  EXPECT_EQ(level(), "root=WARN:6");
  for (const char* name : {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"}) {
    EXPECT_EQ(alter("1", "root", 0, name), KafkaError::kNone);
    EXPECT_EQ(level(), fmt::format("root={}:6", name));
  }
  EXPECT_EQ(alter("2", "root", 0, "INFO"), KafkaError::kInvalidRequest);
  EXPECT_EQ(alter("1", "kafka.log", 0, "INFO"), KafkaError::kInvalidConfig);
  EXPECT_EQ(alter("1", "root", 0, "LOUD"), KafkaError::kInvalidConfig);
  EXPECT_EQ(alter("1", "root", 1, ""), KafkaError::kInvalidRequest);
  request.validate_only = true;
  EXPECT_EQ(alter("1", "root", 0, "INFO"), KafkaError::kNone);
  EXPECT_EQ(level(), "root=FATAL:6");
  EXPECT_EQ(cluster.audit.counts(AuditEvent::kChange).events, 6U);
}

// As connectors and admin tools ask.
TEST(DescribeConfigs, ABrokerTellsTheDefaultsOfItsTopicsAndItsNodeFile) {
  FakeCluster cluster;
  DescribeConfigsRequest request;
  Add(request, 4, "1").configuration_keys.emplace();  // an empty list means all
  const auto response = cluster.Call(request, 4);
  std::map<std::string, std::string> found;
  for (const auto& config : response.results[0].configs) {
    EXPECT_TRUE(found.emplace(config.name, config.value.value_or("")).second) << config.name;
  }
  EXPECT_EQ(found["inter.broker.protocol.version"], "4.3") << "kafka-ui reads it";
  EXPECT_EQ(found["log.retention.hours"], "168");
  EXPECT_EQ(found["log.retention.ms"], "604800000");
  EXPECT_EQ(found["message.max.bytes"], "1048588");
  EXPECT_EQ(found["min.insync.replicas"], "1");
  EXPECT_EQ(found["default.replication.factor"], "3") << "what a new topic gets";
}

// "topic-partition:bytes/lag" of each that is told, in order.
std::string Listed(const kafka::DescribeLogDirsResponse& response) {
  std::string out;
  for (const auto& topic : response.results.at(0).topics) {
    for (const auto& each : topic.partitions) {
      out += fmt::format("{}{}-{}:{}/{}", out.empty() ? "" : " ", topic.name, each.partition_index,
                         each.partition_size, each.offset_lag);
      EXPECT_FALSE(each.is_future_key);
    }
  }
  return out;
}

TEST(DescribeLogDirs, TellsEveryReplicaHereWithItsSize) {
  FakeCluster cluster;
  const Uuid first = cluster.AddTopic("a", 3);
  cluster.AddTopic("b", 1);
  cluster.At(first, 1).Commit(Slice::CopyOf("12345"));
  cluster.At(first, 2).status.readable = false;
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  for (std::int16_t version = 1; version <= 5; ++version) {
    const auto response = cluster.Call(request, version);
    EXPECT_EQ(response.error_code, KafkaError::kNone);
    EXPECT_EQ(Listed(response), "a-0:0/0 a-1:5/0 a-2:0/-1 b-0:0/0");
    EXPECT_EQ(response.results[0].log_dir, "/data");
    EXPECT_EQ(response.results[0].total_bytes, version < 4 ? -1 : 1000);
    EXPECT_EQ(response.results[0].usable_bytes, version < 4 ? -1 : 400);
    EXPECT_FALSE(response.results[0].is_cordoned);
  }
}

TEST(DescribeLogDirs, TellsOfCatchUpsOnlyWhoAsks) {
  FakeCluster cluster;
  cluster.catch_ups = {{BrokerId{3}, 6, 90, 10, 9}};
  kafka::DescribeLogDirsRequest request;
  EXPECT_TRUE(cluster.Call(request, 5).catch_ups.empty());
  request.include_catch_ups = true;
  const auto response = cluster.Call(request, 5);
  ASSERT_EQ(response.catch_ups.size(), 1U);
  EXPECT_EQ(response.catch_ups[0].bytes_left, 90);
}

TEST(DescribeLogDirs, LeavesOutWhatIsNotHereAndTellsRepeatsOnce) {
  FakeCluster cluster;
  const Uuid first = cluster.AddTopic("a", 3);
  cluster.AddTopic("b", 1);
  cluster.replicas.erase({first, 0});
  kafka::DescribeLogDirsRequest request;
  auto& topics = request.topics.emplace();
  for (const auto* name : {"nothing", "a", "a"}) {
    auto& topic = topics.emplace_back();
    topic.topic = name;
    topic.partitions = {0, 2, 2, 9, -1};
  }
  EXPECT_EQ(Listed(cluster.Call(request, 5)), "a-2:0/0");
  request.topics->clear();
  const auto none = cluster.Call(request, 5);
  EXPECT_TRUE(none.results.at(0).topics.empty()) << "only null asks for all";
}

TEST(Metadata, AnIdBesideAnEmptyNameAsksById) {
  FakeCluster cluster;
  Uuid unknown;
  unknown.bytes[3] = 1;
  kafka::MetadataRequest request;
  request.topics.emplace();
  for (const Uuid& id : {cluster.AddTopic("t", 1), unknown, Uuid{}})
    request.topics->push_back({.topic_id = id, .name = ""});
  const auto response = cluster.Call(request, 12);
  ASSERT_EQ(response.topics.size(), 3U);
  EXPECT_EQ(response.topics[0].name, "t");
  EXPECT_EQ(response.topics[0].partitions.size(), 1U);
  EXPECT_EQ(response.topics[1].error_code, KafkaError::kUnknownTopicId);
  EXPECT_EQ(response.topics[2].error_code, KafkaError::kInvalidTopicException);
}

TEST(DescribeProducers, TellsWhatAReplicaHereRemembers) {
  FakeCluster cluster;
  const Uuid topic = cluster.AddTopic("a", 3);
  cluster.At(topic, 0).producers = {{.id = 7, .epoch = 2, .last_sequence = 41}, {.id = 9}};
  cluster.At(topic, 1).status.readable = false;
  cluster.replicas.erase({topic, 2});
  kafka::DescribeProducersRequest request;
  for (const auto* name : {"a", "a", "nothing", "no such/name"}) {
    auto& asked = request.topics.emplace_back();
    asked.name = name;
    asked.partition_indexes = {0, 0, 1, 2, 3};
  }
  const auto response = cluster.Call(request, 0);
  ASSERT_EQ(response.topics.size(), 3U) << "repeats are told once";
  std::vector<KafkaError> errors;
  for (const auto& partition : response.topics[0].partitions)
    errors.push_back(partition.error_code);
  EXPECT_EQ(errors,
            (std::vector{KafkaError::kNone, KafkaError::kNotLeaderOrFollower,
                         KafkaError::kNotLeaderOrFollower, KafkaError::kUnknownTopicOrPartition}));
  const auto& known = response.topics[0].partitions[0].active_producers;
  ASSERT_EQ(known.size(), 2U);
  EXPECT_EQ(known[0].producer_id, 7);
  EXPECT_EQ(known[0].producer_epoch, 2);
  EXPECT_EQ(known[0].last_sequence, 41);
  EXPECT_EQ(known[1].current_txn_start_offset, -1);
  EXPECT_EQ(response.topics[1].partitions[0].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(response.topics[2].partitions[0].error_code, KafkaError::kInvalidTopicException);
}

TEST(DescribeProducers, AFullAnswerRefusesTheOtherPartitions) {
  FakeCluster cluster;
  const Uuid first = cluster.AddTopic("a", 2);
  cluster.At(first, 0).producers.resize(499'999);
  cluster.At(first, 1).producers.resize(2);
  cluster.At(cluster.AddTopic("b", 1), 0).producers.resize(1);
  kafka::DescribeProducersRequest request;
  for (const auto* name : {"a", "b"}) {
    auto& asked = request.topics.emplace_back();
    asked.name = name;
    asked.partition_indexes = {0, 1};
  }
  const auto response = cluster.Call(request, 0);
  EXPECT_EQ(response.topics.at(0).partitions.at(1).active_producers.size(), 2U) << "never a part";
  const auto& rest = response.topics.at(1).partitions;
  EXPECT_EQ(rest.at(0).error_code, KafkaError::kInvalidRequest);
  EXPECT_TRUE(rest.at(0).error_message.value_or("").contains("request fewer partitions"));
  EXPECT_TRUE(rest.at(0).active_producers.empty());
  EXPECT_EQ(rest.at(1).error_code, KafkaError::kUnknownTopicOrPartition);

  request.topics.erase(request.topics.begin());
  EXPECT_EQ(cluster.Call(request, 0).topics.at(0).partitions.at(0).active_producers.size(), 1U);
}

TEST(DescribeQuorum, TellsTheCopiesOfTheMetadataLog) {
  FakeCluster cluster;
  cluster.quorum =
      Quorum{.leader = {2},
             .term = Term{6},
             .commit = Index{40},
             .members = {{.broker = {2}, .voter = true, .heard = true, .last = Index{41}},
                         {.broker = {1}, .voter = true, .last = Index{30}, .behind_ms = 7000},
                         {.broker = {3}, .heard = true, .last = Index{41}}}};
  kafka::DescribeQuorumRequest request;
  for (const auto* name : {"__cluster_metadata", "t"}) {
    auto& topic = request.topics.emplace_back();
    topic.topic_name = name;
    topic.partitions.resize(1);
  }
  for (std::int16_t version = 0; version <= 2; ++version) {
    const auto response = cluster.Call(request, version);
    const auto& log = response.topics.at(0).partitions.at(0);
    EXPECT_EQ(log.leader_id, 2);
    EXPECT_EQ(log.leader_epoch, 6);
    EXPECT_EQ(log.high_watermark, 40);
    ASSERT_EQ(log.current_voters.size(), 2U) << "the leader is among the voters";
    ASSERT_EQ(log.observers.size(), 1U);
    const std::int64_t now_ms = cluster.loop.WallNowMs();
    const auto& silent = log.current_voters[1];
    EXPECT_EQ(silent.log_end_offset, 30);
    EXPECT_EQ(silent.last_fetch_timestamp, -1);
    EXPECT_EQ(silent.last_caught_up_timestamp, version < 1 ? -1 : now_ms - 7000);
    EXPECT_EQ(log.observers[0].last_fetch_timestamp, version < 1 ? -1 : now_ms);
    EXPECT_EQ(response.nodes.size(), version < 2 ? 0U : 3U);
    EXPECT_EQ(response.topics.at(1).partitions.at(0).error_code,
              KafkaError::kUnknownTopicOrPartition);
  }
  cluster.quorum = Fail(ErrorCode::kTimedOut, "no controller can be reached");
  const auto refused = cluster.Call(request, 2);
  EXPECT_EQ(refused.error_code, KafkaError::kRequestTimedOut);
  EXPECT_EQ(refused.error_message, "no controller can be reached");
}

// "type:name" of each, in order.
std::string Listed(const kafka::ListConfigResourcesResponse& response) {
  std::string out;
  for (const auto& resource : response.config_resources)
    out += fmt::format("{}{}:{}", out.empty() ? "" : " ", resource.resource_type,
                       resource.resource_name);
  return out;
}

TEST(ListConfigResources, ListsTopicsAndBrokers) {
  FakeCluster cluster;
  cluster.AddTopic("b", 1);
  cluster.AddTopic("a", 1);
  kafka::ListConfigResourcesRequest request;
  EXPECT_EQ(Listed(cluster.Call(request, 1)), "4:1 4:2 4:3 8:1 8:2 8:3 2:a 2:b");
  EXPECT_EQ(Listed(cluster.Call(request, 0)), "") << "clients' metrics";
  request.resource_types = {2, 16};
  EXPECT_EQ(Listed(cluster.Call(request, 1)), "2:a 2:b");
  request.resource_types = {2, 3};
  const auto refused = cluster.Call(request, 1);
  EXPECT_EQ(refused.error_code, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(Listed(refused), "");
}

}  // namespace
}  // namespace kronika::broker
