// Transactions, consumer, share and streams groups before and after their metadata versions.
#include "broker/kafka/api/features.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "proto/kafka/streams_group_heartbeat.h"
#include "proto/kafka/txn_offset_commit.h"
#include "proto/kafka/update_features.h"
#include "proto/kafka/write_txn_markers.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

using Levels = std::map<std::string, int>;

class FeaturesTest : public testing::Test {
 protected:
  FeaturesTest() { cluster.SetMetadataVersion(3); }

  kafka::ApiVersionsResponse Versions(std::string_view software = "tests") {
    return cluster.Call(
        kafka::ApiVersionsRequest{.client_software_name = software, .client_software_version = "1"},
        4);
  }

  kafka::FindCoordinatorResponse FindCoordinator() {
    return cluster.Call(kafka::FindCoordinatorRequest{.key = "id", .key_type = 1}, 2);
  }

  KafkaError Update(std::vector<kafka::UpdateFeaturesRequest::Update> updates) {
    return cluster.Call(kafka::UpdateFeaturesRequest{.feature_updates = std::move(updates)}, 2)
        .error_code;
  }

  template <class Request>
  void ExpectRefused(const Request& request, KafkaError error = KafkaError::kUnsupportedVersion) {
    const std::int16_t version = Request::kVersionLast;
    EXPECT_EQ(ErrorsOf(cluster.Call(request, version), version), std::vector{error})
        << Request::kName;
  }

  FakeCluster cluster;
};

Levels LevelsOf(const kafka::ApiVersionsResponse& response) {
  Levels out;
  for (const auto& each : response.finalized_features) out[each.name] = each.max_version_level;
  return out;
}

TEST_F(FeaturesTest, KeysAndLevelsComeTogetherWithAHigherEpoch) {
  const auto before = Versions();
  cluster.SetMetadataVersion(4);
  const auto after = Versions();
  std::set<int> added;
  for (const auto& row : after.api_keys) added.insert(row.api_key);
  for (const auto& row : before.api_keys) added.erase(row.api_key);
  EXPECT_EQ(added, (std::set{24, 25, 26, 27, 28, 65, 66, 68, 69}));
  EXPECT_EQ(LevelsOf(before), (Levels{{"kronika.metadata.version", 3}}));
  EXPECT_EQ(
      LevelsOf(after),
      (Levels{{"kronika.metadata.version", 4}, {"transaction.version", 2}, {"group.version", 1}}));
  EXPECT_GT(after.finalized_features_epoch, before.finalized_features_epoch);
  EXPECT_EQ(before.api_keys.at(0).max_version, 13) << "a connection may outlive the raise";
}

TEST_F(FeaturesTest, ShareGroupsComeWithVersion11) {
  const Uuid offsets = cluster.AddOffsetsTopic(1);
  cluster.SetMetadataVersion(10);
  const auto before = Versions();
  ExpectRefused(kafka::ShareGroupHeartbeatRequest{
      .group_id = "g",
      .member_id = "m",
      .subscribed_topic_names = std::vector<std::string_view>{"t"}});
  ExpectRefused(kafka::AlterShareGroupOffsetsRequest{.group_id = "g"});
  EXPECT_TRUE(cluster.At(offsets, 0).appended.empty());
  cluster.SetMetadataVersion(11);
  const auto after = Versions();
  std::set<int> added;
  for (const auto& row : after.api_keys) added.insert(row.api_key);
  for (const auto& row : before.api_keys) added.erase(row.api_key);
  EXPECT_EQ(added, (std::set{76, 77, 78, 79, 90, 91, 92}));
  EXPECT_FALSE(LevelsOf(before).contains("share.version"));
  EXPECT_EQ(LevelsOf(after)["share.version"], 2);
}

TEST_F(FeaturesTest, StreamsGroupsComeWithVersion16) {
  cluster.AddOffsetsTopic(1);
  cluster.SetMetadataVersion(15);
  ExpectRefused(kafka::StreamsGroupHeartbeatRequest{.group_id = "g", .member_id = "m"});
  EXPECT_FALSE(LevelsOf(Versions()).contains("streams.version"));
  cluster.SetMetadataVersion(16);
  EXPECT_EQ(LevelsOf(Versions())["streams.version"], 1);
}

TEST_F(FeaturesTest, NoCoordinatorIsNamedBeforeTheRaise) {
  const auto told = FindCoordinator();
  EXPECT_EQ(told.error_code, KafkaError::kUnsupportedVersion);
  EXPECT_TRUE(told.error_message.value_or("").contains("kronika cluster upgrade"));
  EXPECT_TRUE(cluster.created.empty());
}

TEST_F(FeaturesTest, NothingThatWritesIsServedBeforeTheRaise) {
  cluster.AddTopic("t", 1);
  cluster.AddOffsetsTopic(1);
  wal::RecordBuilder builder(
      {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  builder.Add({});
  ExpectRefused(
      kafka::ProduceRequest{.transactional_id = "id",
                            .acks = -1,
                            .topic_data = {{.topic_id = cluster.image->FindTopic("t")->id,
                                            .partition_data = {{.records = builder.Build()}}}}},
      KafkaError::kNotEnoughReplicas);
  ExpectRefused(
      kafka::InitProducerIdRequest{.transactional_id = "id", .transaction_timeout_ms = 1});
  ExpectRefused(kafka::WriteTxnMarkersRequest{
      .markers = {{.topics = {{.name = "t", .partition_indexes = {0}}}}}});
  ExpectRefused(kafka::TxnOffsetCommitRequest{
      .transactional_id = "id",
      .group_id = "g",
      .topics = {{.name = "t", .partitions = {{.committed_offset = 1}}}}});
  ExpectRefused(kafka::ConsumerGroupHeartbeatRequest{.group_id = "g", .member_id = "m"});
}

TEST_F(FeaturesTest, LibrdkafkaGetsTheOneErrorAtWhichItGivesUp) {
  for (const char* software : {"librdkafka", "confluent-kafka-go", "rust-rdkafka"}) {
    Versions(software);
    EXPECT_EQ(FindCoordinator().error_code, KafkaError::kClusterAuthorizationFailed) << software;
  }
}

TEST_F(FeaturesTest, ABrokerThatIsBehindLetsClientsAskAgain) {
  const auto error_at = [&](std::optional<Duration> age) {
    cluster.services.metadata_age = [age] { return age; };
    return MissingFeature(cluster.services, Feature::kTransactions)
        .value_or(FeatureRefusal())
        .error;
  };
  EXPECT_EQ(error_at(std::nullopt), KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(error_at(std::chrono::seconds(20)), KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(error_at(std::chrono::seconds(1)), KafkaError::kUnsupportedVersion);
  cluster.SetMetadataVersion(4);
  EXPECT_EQ(error_at(std::nullopt), KafkaError::kNone);
}

TEST_F(FeaturesTest, OnlyAnUpgradeToTheirLevelsRaisesTheMetadataVersion) {
  const KafkaError refused = KafkaError::kInvalidUpdateVersion;
  const kafka::UpdateFeaturesRequest::Update groups{.feature = "group.version",
                                                    .max_version_level = 1};
  EXPECT_EQ(Update({{.feature = "transaction.version", .max_version_level = 1}}), refused);
  EXPECT_EQ(Update({{.feature = "group.version", .max_version_level = 0}}), refused);
  EXPECT_EQ(Update({{.feature = "group.version", .max_version_level = 1, .upgrade_type = 2}}),
            refused);
  EXPECT_EQ(Update({groups, {.feature = "share.version", .max_version_level = 1}}), refused);
  EXPECT_EQ(Update({groups, {.feature = "kronika.metadata.version", .max_version_level = 3}}),
            refused);
  EXPECT_TRUE(cluster.raised.empty());
  EXPECT_EQ(Update({groups, {.feature = "transaction.version", .max_version_level = 2}}),
            KafkaError::kNone);
  ASSERT_EQ(cluster.raised.size(), 1u);
  EXPECT_EQ(cluster.raised[0].version, 4u);
}

}  // namespace
}  // namespace kronika::broker
