// The requests that a mirror makes at its source, and which responses it believes.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

#include "proto/kafka/list_offsets.h"
#include "proto/kafka/offset_for_leader_epoch.h"
#include "services/mirror/source_connection.h"
#include "services/mirror/source_profile.h"
#include "services/mirror/source_session.h"
#include "tests/unit/cmd/fake_broker.h"
#include "wal/record_builder.h"

namespace kronika::mirror::source_test {
namespace {

using kafka::KafkaError;

class MirrorSourceCalls : public ::testing::Test {
 protected:
  MirrorSourceCalls() {
    id.bytes[0] = static_cast<decltype(id.bytes)::value_type>(1);
    queries = {{"orders", id, 0, 5, 10, 4}, {"orders", id, 1, 5, 20, -1}};
    fake.Serve<kafka::ApiVersionsRequest>([this](const auto&, auto& response) {
      using enum kafka::ApiKey;
      for (const auto key : {kMetadata, kFetch, kListOffsets, kOffsetForLeaderEpoch}) {
        auto& api = response.api_keys.emplace_back();
        api.api_key = static_cast<std::int16_t>(key);
        api.max_version = version_max;
      }
    });
    fake.Serve<kafka::MetadataRequest>([this](const auto& request, auto& response) {
      EXPECT_FALSE(request.allow_auto_topic_creation);
      response.cluster_id = cluster;
      auto& topic = response.topics.emplace_back();
      topic.name = "orders";
      topic.topic_id = id;
    });
    fake.Serve<kafka::OffsetForLeaderEpochRequest>([](const auto&, auto&) {});
    fake.Serve<kafka::ListOffsetsRequest>([](const auto&, auto&) {});
    fake.Serve<kafka::FetchRequest>([this](const auto& request, auto& response) {
      requests.push_back(request);
      response.session_id = 7;
      response.error_code = std::exchange(session_error, KafkaError::kNone);
      response.throttle_time_ms = throttle_ms;
      if (records.empty()) return;
      response.responses.push_back({.topic = "orders", .topic_id = id});
      response.responses[0].partitions.emplace_back().records = Slices{Slice::CopyOf(records)};
    });
  }

  Result<std::vector<broker::MirrorSource::Fetched>> Fetch() {
    KRONIKA_TRY(source.Locate(fake.address(), queries));
    return FetchWithoutLocate();
  }
  Result<std::vector<broker::MirrorSource::Fetched>> FetchWithoutLocate() {
    return source.Fetch(fake.address(), queries, {.bytes = 1000, .partition_bytes = 100});
  }

  const std::string batch{
      wal::RecordBuilder({.base_offset = 10}).Add({0, "k", "v", {}}).Build().text()};
  client::FakeBroker fake;
  std::string cluster = "old";
  Uuid id;
  std::int16_t version_max = 17;
  KafkaError session_error = KafkaError::kNone;
  std::int32_t throttle_ms = 0;
  std::string records;
  std::vector<kafka::FetchRequest> requests;
  SourceConnection::Queries queries;
  SourceConnection source{{.bootstrap = {fake.address().Describe()}, .source_cluster = "old"},
                          [this] { return fake.Options(); }};
};

TEST_F(MirrorSourceCalls, M2NothingIsFetchedFromAnotherCluster) {
  cluster = "other";
  const auto described = source.Describe({"orders"});
  ASSERT_FALSE(described);
  EXPECT_EQ(described.error().code, ErrorCode::kFenced);
  EXPECT_FALSE(Fetch());
  EXPECT_FALSE(FetchWithoutLocate());
  EXPECT_TRUE(requests.empty());
  cluster = "old";
  const auto topics = source.Describe({"gone", "orders"}).value().topics;
  EXPECT_EQ(topics.at(0).error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_TRUE(topics.at(1).id == id);
}

TEST_F(MirrorSourceCalls, M2AFetchByNameIsCheckedAgainstTheTopicId) {
  version_max = 12;
  records = batch;
  EXPECT_EQ(Fetch().value().at(0).batches.size(), 1U);
  id.bytes[1] = id.bytes[0];
  EXPECT_EQ(Fetch().value().at(0).error, KafkaError::kUnknownTopicId);
}

TEST_F(MirrorSourceCalls, M2LocateNamesBothEpochsAndChecksTheTopicId) {
  fake.Serve<kafka::OffsetForLeaderEpochRequest>([](const auto& request, auto& response) {
    const auto& asked = request.topics.at(0).partitions;
    ASSERT_EQ(asked.size(), 1U);
    EXPECT_EQ(asked[0].current_leader_epoch, 5);
    response.topics.push_back(
        {"orders", {{.leader_epoch = asked[0].leader_epoch, .end_offset = 12}}});
  });
  fake.Serve<kafka::ListOffsetsRequest>([](const auto& request, auto& response) {
    const bool earliest = request.topics.at(0).partitions.at(0).timestamp == -2;
    response.topics.push_back({"orders", {{.offset = earliest ? 3 : 15}}});
  });
  const auto found = source.Locate(fake.address(), queries).value().at(0);
  EXPECT_EQ((std::vector<std::int64_t>{found.epoch, found.epoch_end, found.log_start,
                                       found.high_watermark}),
            (std::vector<std::int64_t>{4, 12, 3, 15}));
  id.bytes[1] = id.bytes[0];
  EXPECT_EQ(source.Locate(fake.address(), queries).value().at(0).error,
            KafkaError::kUnknownTopicId);
}

TEST_F(MirrorSourceCalls, M2ANewConnectionFetchesOnlyWhatItHasLocated) {
  ASSERT_TRUE(Fetch());
  cluster = "other";
  ASSERT_FALSE(source.Describe({}));  // closes the connection
  cluster = "old";
  ASSERT_TRUE(source.Locate(fake.address(), {queries[0]}));
  const auto refused = FetchWithoutLocate().value();
  EXPECT_EQ(refused.at(0).error, KafkaError::kNone);
  EXPECT_EQ(refused.at(1).error, KafkaError::kFetchSessionIdNotFound);
  EXPECT_EQ(requests.size(), 1U);
  ASSERT_TRUE(source.Locate(fake.address(), {queries[1]}));
  ASSERT_TRUE(FetchWithoutLocate());
  EXPECT_EQ(requests.size(), 2U);
}

TEST_F(MirrorSourceCalls, ASessionNamesOnlyChangesAndSurvivesItsEviction) {
  ASSERT_TRUE(Fetch());
  EXPECT_EQ(requests.back().topics.at(0).partitions.at(1).current_leader_epoch, 5);
  ++queries[1].offset;
  ASSERT_TRUE(Fetch());
  EXPECT_EQ(requests.back().session_epoch, 1);
  EXPECT_EQ(requests.back().topics.at(0).partitions.at(0).fetch_offset, 21);
  queries.pop_back();
  ASSERT_TRUE(Fetch());
  EXPECT_TRUE(requests.back().topics.empty());
  EXPECT_EQ(requests.back().forgotten_topics_data.at(0).partitions, std::vector{1});
  session_error = KafkaError::kFetchSessionIdNotFound;
  ASSERT_TRUE(Fetch());
  EXPECT_EQ(requests.back().session_epoch, 0);
  EXPECT_EQ(requests.back().topics.size(), 1U);
}

TEST_F(MirrorSourceCalls, AFetchOutsideTheSessionLeavesItAsItIs) {
  ASSERT_TRUE(Fetch());
  ASSERT_TRUE(source.Fetch(fake.address(), {queries[1]}, {.in_session = false}));
  EXPECT_EQ(requests.back().session_id, 0);
  EXPECT_EQ(requests.back().session_epoch, -1);
  EXPECT_EQ(requests.back().topics.at(0).partitions.size(), 1U);
  ASSERT_TRUE(FetchWithoutLocate());
  EXPECT_EQ(requests.back().session_epoch, 1);
  EXPECT_TRUE(requests.back().topics.empty());
}

TEST_F(MirrorSourceCalls, AThrottledResponseSaysNothingAboutTheEnds) {
  EXPECT_TRUE(Fetch().value().empty());
  throttle_ms = 1;
  EXPECT_EQ(Fetch().value().at(1).high_watermark, -1);
}

TEST_F(MirrorSourceCalls, OnlyWholeAndIntactBatchesPass) {
  records = batch + batch.substr(0, batch.size() - 1);
  const auto fetched = Fetch().value().at(0);
  ASSERT_EQ(fetched.batches.size(), 1U);
  EXPECT_TRUE(fetched.batches[0].unique());
  records[batch.size() - 2] = 'w';
  EXPECT_EQ(Fetch().value().at(0).error, KafkaError::kCorruptMessage);
  records[16] = 1;
  EXPECT_EQ(Fetch().value().at(0).error, KafkaError::kUnsupportedForMessageFormat);
}

TEST(MirrorSourceProfile, IsAFileOfItsDirectoryAndServesOnlyItsOwnAddresses) {
  const std::string directory = ::testing::TempDir();
  metadata::MirrorLink link{.bootstrap = {"127.0.0.1:2"},
                            .profile = "source-" + std::to_string(getpid())};
  const std::string path = directory + "/" + link.profile + ".properties";
  EXPECT_FALSE(SourceOptions(directory, link));
  std::ofstream(path) << "bootstrap.servers=127.0.0.1:1, 127.0.0.1:2\n";
  EXPECT_TRUE(SourceOptions(directory, link));
  link.bootstrap.emplace_back("127.0.0.1:3");
  EXPECT_FALSE(SourceOptions(directory, link));
  link.bootstrap.pop_back();
  link.profile.insert(0, "./");
  EXPECT_FALSE(SourceOptions(directory, link));
  EXPECT_EQ(std::remove(path.c_str()), 0);
}

TEST(SourceSessions, ARequestKeepsTheOrderOfItsPartitionsAcrossTopics) {
  const Uuid a{{1}};
  const Uuid b{{2}};
  const auto request = SourceSession().MakeRequest({{"a", a, 0}, {"b", b, 0}, {"a", a, 1}}, {});
  ASSERT_EQ(request.topics.size(), 3U);
  EXPECT_EQ(request.topics[1].topic_id, b);
  EXPECT_EQ(request.topics[2].partitions.at(0).partition, 1);
}

}  // namespace
}  // namespace kronika::mirror::source_test
