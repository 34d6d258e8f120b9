// What `kronika mirror reverse` asks of both clusters. The old source's topics are a fake broker's.
#include "broker/rpc/payload_fields.h"
#include "metadata/image/format_version.h"
#include "proto/kafka/list_offsets.h"
#include "services/mirror/inspect_jobs.h"
#include "tests/unit/cmd/fake_broker.h"

namespace kronika::mirror::inspect::ends_test {
namespace {

// Fifty topics whose two partitions end at 10 and 11. Topic "7" has an open transaction.
class MirrorOldEnds : public testing::Test {
 protected:
  MirrorOldEnds() {
    const auto image = std::make_shared<metadata::Image>();
    for (std::uint8_t number = 1; number <= 50; ++number) {
      const metadata::Topic topic{.name = std::to_string(number), .id = Uuid{{number}}};
      image->topic_names.Set(topic.name, topic.id);
      image->topics.Set(topic.id, std::make_shared<metadata::Topic>(topic));
      request_.topics.push_back(topic.name);
    }
    context_.image = image;
    context_.local = broker_.Options();
    broker_.Serve<kafka::MetadataRequest>([](const auto& in, auto& out) {
      out.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = 1});
      for (const auto& each : in.topics.value()) {
        out.topics.push_back({.name = std::string(each.name.value())});
        for (const std::int32_t index : {0, 1})
          out.topics.back().partitions.push_back({.partition_index = index, .leader_id = 1});
      }
    });
    broker_.Serve<kafka::ListOffsetsRequest>([this](const auto& in, auto& out) {
      ++requests_;
      for (const auto& topic : in.topics) {
        auto& partitions = out.topics.emplace_back().partitions;
        out.topics.back().name = topic.name;
        const bool is_open = topic.name == "7" && in.isolation_level == 1;
        partitions.push_back({.partition_index = 0, .offset = 10});
        partitions.push_back({.partition_index = 1, .offset = is_open ? 4 : 11});
        if (topic.name == "9") partitions.back().error_code = std::exchange(error_once_, {});
      }
    });
  }

  void ExpectAllEnds() {
    const std::vector<LocalTopic> found = RunJob(context_, request_).value();
    ASSERT_EQ(found.size(), 50U);
    for (const LocalTopic& each : found) {
      EXPECT_EQ(each.ends, (std::vector<std::int64_t>{10, 11})) << each.name;
      EXPECT_EQ(each.open_transaction, each.name == "7") << each.name;
    }
  }

  client::FakeBroker broker_;
  JobContext context_;
  EndsRequest request_{.topics = {"unknown"}};
  kafka::KafkaError error_once_ = kafka::KafkaError::kNone;
  int requests_ = 0;
};

TEST_F(MirrorOldEnds, EachLeaderGetsTwoRequests) {
  ExpectAllEnds();
  EXPECT_EQ(requests_, 2);
}

TEST_F(MirrorOldEnds, OnlyATopicWhoseLeaderHasMovedIsReadAgain) {
  error_once_ = kafka::KafkaError::kNotLeaderOrFollower;
  ExpectAllEnds();
  EXPECT_EQ(requests_, 3);
}

// As an earlier release sends it: without the last field.
template <class Request>
Request FromEarlierCommand(const Request& request) {
  std::string payload = broker::WritePayload(request);
  payload.pop_back();
  return broker::ReadPayload<Request>(AsBytes(payload), "malformed").value();
}

TEST(MirrorReversalJobs, ACommandThatKnowsNoScopesMayNotReverse) {
  const auto image = std::make_shared<metadata::Image>();
  image->format_version = metadata::kVersionOfAclScopes;
  JobContext context;
  context.image = image;
  const CheckRequest check{.access_only = true, .knows_acl_scopes = true};
  const CheckResponse response = RunJob(context, FromEarlierCommand(check)).value();
  EXPECT_TRUE(response.refusals.at(0).contains("of the broker's release"));
  EXPECT_FALSE(FromEarlierCommand(AdoptRequest{.removes_revoked = true}).removes_revoked);
}

TEST(MirrorReversalJobs, RevokedCopiesAreOnlyNamedBeforeTheUpgrade) {
  const metadata::Acl copy{.name = "a", .principal = "User:u"};
  const Uuid link{{1}};
  const auto image = std::make_shared<metadata::Image>();
  image->format_version = metadata::kVersionOfAclScopes - 1;
  image->acls.Add(copy);
  image->mirrored_acls.Set(copy, link);
  JobContext context;  // it has no target to change
  context.image = image;
  const RevokeResponse response = RunJob(context, RevokeRequest{link, {{copy}}}).value();
  EXPECT_FALSE(response.possible);
  EXPECT_EQ(response.copies.at(0).acl, copy);
}

}  // namespace
}  // namespace kronika::mirror::inspect::ends_test
