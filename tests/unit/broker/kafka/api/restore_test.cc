// Kronika's own fields: who may restore a partition or append conditionally, and who gets users'
// verifiers.
#include <gtest/gtest.h>

#include "metadata/configs/topic_configs.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using enum KafkaError;
using metadata::Operation;

class RestoreApi : public testing::Test {
 protected:
  void Begin() {
    cluster_.AddTopic("marked", 1);
    cluster_.AddTopic("whole", 1);
    cluster_.ApplyRecord(metadata::ConfigSet{.scope = metadata::ConfigScope::kTopic,
                                             .subject = "marked",
                                             .name = std::string(metadata::kRestoreConfig),
                                             .value = "mark"});
  }
  void Enforce() {
    cluster_.ApplyRecord(metadata::ConfigSet{.scope = metadata::ConfigScope::kBroker,
                                             .subject = "",
                                             .name = std::string(metadata::kRightsConfig),
                                             .value = "enforce"});
  }
  void Allow(Operation operation, metadata::Resource resource = metadata::kClusterResource) {
    cluster_.ApplyRecord(metadata::AclAdded{{.type = resource.type,
                                             .name = std::string(resource.name),
                                             .principal = "User:ANONYMOUS",
                                             .operation = operation}});
  }
  KafkaError Restore(std::string_view topic = "marked", std::string_view mark = "mark") {
    kafka::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
    request.topic_data.push_back({.name = topic, .partition_data = {{}}});
    request.topic_data[0].partition_data[0].restore = {.mark = mark};
    return cluster_.Call(request, 12).responses.at(0).partition_responses.at(0).error_code;
  }
  KafkaError CopyVerifiers() {
    kafka::DescribeUserScramCredentialsRequest request;
    request.with_verifiers = true;
    return cluster_.Call(request, 0).error_code;
  }

  FakeCluster cluster_;
};

TEST_F(RestoreApi, OnlyATopicWithTheSameMarkIsRestored) {
  Begin();
  EXPECT_EQ(Restore(), kNone);
  EXPECT_EQ(Restore("marked", "other"), kPolicyViolation);
  EXPECT_EQ(Restore("whole", ""), kPolicyViolation);
}

TEST_F(RestoreApi, ItTakesTheRightToAlterTheCluster) {
  Begin();
  Enforce();
  Allow(Operation::kAll, {metadata::ResourceType::kTopic, "marked"});
  Allow(Operation::kDescribe);
  EXPECT_EQ(Restore(), kClusterAuthorizationFailed);
  EXPECT_EQ(CopyVerifiers(), kClusterAuthorizationFailed);
  Allow(Operation::kAlter);
  EXPECT_EQ(Restore(), kNone);
}

TEST_F(RestoreApi, AConditionalAppendNeedsThatRightAndAcksAll) {
  Begin();
  Enforce();
  Allow(Operation::kAll, {metadata::ResourceType::kTopic, "whole"});
  const auto append = [&](std::int16_t acks) {
    kafka::ProduceRequest request{.acks = acks, .timeout_ms = 1000};
    request.topic_data.push_back({.name = "whole", .partition_data = {{}}});
    request.topic_data[0].partition_data[0].condition = {.expected_end = 0};
    return cluster_.Call(request, 12).responses.at(0).partition_responses.at(0).error_code;
  };
  EXPECT_EQ(append(1), kClusterAuthorizationFailed);
  Allow(Operation::kAlter);
  EXPECT_EQ(append(1), kInvalidRequest);
}

TEST_F(RestoreApi, VerifiersAreNotSentInTheClear) {
  Begin();
  EXPECT_EQ(CopyVerifiers(), kUnacceptableCredential);
}

}  // namespace
}  // namespace kronika::broker
