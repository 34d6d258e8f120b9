// ApiVersions: the table, the client's software name, the client's idea of whom it talks to.
#include "proto/kafka/api_versions.h"

#include <gtest/gtest.h>

#include "proto/kafka/update_features.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

kafka::ApiVersionsRequest Request(std::string_view name = "librdkafka",
                                  std::string_view version = "2.0.2") {
  kafka::ApiVersionsRequest out;
  out.client_software_name = name;
  out.client_software_version = version;
  return out;
}

TEST(ApiVersions, TellsTheTableInEveryVersion) {
  FakeCluster cluster;
  cluster.SetMetadataVersion(metadata::kFormatVersion);
  cluster.ApplyRecord(
      metadata::ConfigSet{metadata::ConfigScope::kClientMetrics, "s", "metrics", "*"});
  for (std::int16_t version = 0; version <= 5; ++version) {
    const auto response = cluster.Call(Request("kgo"), version);
    EXPECT_EQ(response.error_code, KafkaError::kNone) << version;
    std::size_t advertised = 0;
    for (const auto& api : kafka::ApiTable()) {
      if (!api.advertise) continue;
      ASSERT_LT(advertised, response.api_keys.size());
      const auto& row = response.api_keys[advertised++];
      EXPECT_EQ(row.api_key, static_cast<std::int16_t>(api.key));
      EXPECT_EQ(row.min_version, api.advertise->first);
      EXPECT_EQ(row.max_version, api.advertise->last);
    }
    EXPECT_EQ(response.api_keys.size(), advertised);
  }
}

// librdkafka compresses only if Produce 0 is in the range (KAFKA-18659).
TEST(ApiVersions, ProduceIsAdvertisedFromZero) {
  FakeCluster cluster;
  const auto response = cluster.Call(Request(), 3);
  ASSERT_FALSE(response.api_keys.empty());
  EXPECT_EQ(response.api_keys[0].api_key, 0);
  EXPECT_EQ(response.api_keys[0].min_version, 0);
}

TEST(ApiVersions, ChecksTheSoftwareNameFromVersion3On) {
  FakeCluster cluster;
  for (const char* bad : {"", "-a", "a-", ".x", "a b", "a/b", "a\n"}) {
    EXPECT_EQ(cluster.Call(Request(bad), 3).error_code, KafkaError::kInvalidRequest) << bad;
    EXPECT_EQ(cluster.Call(Request("ok", bad), 4).error_code, KafkaError::kInvalidRequest) << bad;
    EXPECT_EQ(cluster.Call(Request(bad), 2).error_code, KafkaError::kNone) << bad;
  }
  for (const char* good : {"a", "apache-kafka-java", "kafka.js", "7"}) {
    EXPECT_EQ(cluster.Call(Request(good), 3).error_code, KafkaError::kNone) << good;
  }
}

// Clients pass over features that they do not know; `kafka-features.sh describe` prints them.
TEST(ApiVersions, TellsWhichMetadataVersionIsKnownAndWhichOneRuns) {
  FakeCluster cluster;
  const auto response = cluster.Call(Request(), 3);
  ASSERT_EQ(response.supported_features.size(), 1u);
  EXPECT_EQ(response.supported_features[0].name, "kronika.metadata.version");
  EXPECT_EQ(response.supported_features[0].min_version, 1);
  EXPECT_EQ(response.supported_features[0].max_version,
            static_cast<std::int16_t>(metadata::kFormatVersion));
  std::map<std::string, int> levels;
  for (const auto& each : response.finalized_features) levels[each.name] = each.max_version_level;
  EXPECT_EQ(levels, (decltype(levels){{"kronika.metadata.version", 17},
                                      {"transaction.version", 2},
                                      {"group.version", 1},
                                      {"share.version", 2},
                                      {"streams.version", 1}}));
  cluster.SetMetadataVersion(18);
  EXPECT_GT(cluster.Call(Request(), 4).finalized_features_epoch, response.finalized_features_epoch);
}

TEST(UpdateFeatures, KafkasFeaturesKeepTheirLevelsAndRaiseNothing) {
  FakeCluster cluster;
  using Update = kafka::UpdateFeaturesRequest::Update;
  const auto update = [&](std::vector<Update> updates) {
    return cluster.Call(kafka::UpdateFeaturesRequest{.feature_updates = std::move(updates)}, 2)
        .error_code;
  };
  const KafkaError refused = KafkaError::kInvalidUpdateVersion;
  const Update groups{.feature = "group.version", .max_version_level = 1};
  EXPECT_EQ(update({{.feature = "group.version", .max_version_level = 0}}), refused);
  EXPECT_EQ(update({{.feature = "group.version", .max_version_level = 1, .upgrade_type = 2}}),
            refused);
  EXPECT_EQ(update({groups, {.feature = "share.version", .max_version_level = 1}}), refused);
  EXPECT_EQ(update({groups, {.feature = "kronika.metadata.version", .max_version_level = 18}}),
            refused);
  EXPECT_EQ(update({groups, {.feature = "transaction.version", .max_version_level = 2}}),
            KafkaError::kNone);
  ASSERT_EQ(cluster.raised.size(), 1u);
  EXPECT_EQ(cluster.raised[0].version, 17u);
}

TEST(UpdateFeatures, AsksTheControllerAndTellsItsWord) {
  for (std::int16_t version = 0; version <= 2; ++version) {
    FakeCluster cluster;
    kafka::UpdateFeaturesRequest request;
    auto& update = request.feature_updates.emplace_back();
    update.feature = "kronika.metadata.version";
    update.max_version_level = 2;
    request.validate_only = true;
    auto response = cluster.Call(request, version);
    ASSERT_EQ(cluster.raised.size(), 1u);
    EXPECT_EQ(cluster.raised[0].version, 2u);
    EXPECT_EQ(cluster.raised[0].validate_only, version > 0);
    EXPECT_EQ(response.error_code, KafkaError::kNone);
    cluster.raise_result = Fail(ErrorCode::kInvalidArgument, "broker 3 is too old");
    response = cluster.Call(request, version);
    EXPECT_EQ(response.error_code, KafkaError::kInvalidUpdateVersion);
    EXPECT_EQ(response.error_message, "broker 3 is too old");
    if (version == 2) continue;
    EXPECT_EQ(response.results.at(0).error_code, KafkaError::kInvalidUpdateVersion);
  }
}

TEST(UpdateFeatures, RefusesWhatIsNoFeatureHere) {
  FakeCluster cluster;
  kafka::UpdateFeaturesRequest request;
  EXPECT_EQ(cluster.Call(request, 2).error_code, KafkaError::kInvalidRequest);
  auto& update = request.feature_updates.emplace_back();
  update.feature = "metadata.version";
  update.max_version_level = 20;
  EXPECT_EQ(cluster.Call(request, 2).error_code, KafkaError::kInvalidUpdateVersion);
  request.feature_updates[0].feature = "kronika.metadata.version";
  request.feature_updates[0].max_version_level = 0;
  EXPECT_EQ(cluster.Call(request, 2).error_code, KafkaError::kInvalidUpdateVersion);
  EXPECT_TRUE(cluster.raised.empty());
}

// KIP-1242: a client that finds another cluster or broker at this address starts over.
TEST(ApiVersions, AnotherClusterOrBrokerMeansRebootstrap) {
  FakeCluster cluster;
  const std::string ours = cluster.image->cluster.ToString();
  auto request = Request();
  request.cluster_id = ours;
  request.node_id = 1;
  EXPECT_EQ(cluster.Call(request, 5).error_code, KafkaError::kNone);
  request.node_id = 2;
  EXPECT_EQ(cluster.Call(request, 5).error_code, KafkaError::kRebootstrapRequired);
  EXPECT_TRUE(cluster.Call(request, 5).api_keys.empty());
  EXPECT_EQ(cluster.Call(request, 4).error_code, KafkaError::kNone);
  request.node_id = -1;
  EXPECT_EQ(cluster.Call(request, 5).error_code, KafkaError::kNone);
  request.cluster_id = "another";
  EXPECT_EQ(cluster.Call(request, 5).error_code, KafkaError::kRebootstrapRequired);
  request.cluster_id.reset();
  EXPECT_EQ(cluster.Call(request, 5).error_code, KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
