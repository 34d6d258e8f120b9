// The share consumer against a broker that gives prepared answers.
#include "client/share/share_consumer.h"

#include <fmt/core.h>

#include <deque>

#include "proto/kafka/share_acknowledge.h"
#include "proto/kafka/share_fetch.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "tests/unit/cmd/fake_broker.h"
#include "wal/record_builder.h"

namespace kronika::client::share_consumer_test {
namespace {

using kafka::KafkaError;
using Answer = kafka::ShareFetchResponse;

constexpr Uuid kTopicId{{1}};

Slice Batch(std::int64_t base_offset, int records) {
  wal::RecordBuilder builder({.base_offset = base_offset});
  for (int i = 0; i < records; ++i) builder.Add({.value = "v"});
  return builder.Build();
}

Answer Acquired(Slices batches, const std::vector<std::pair<int, int>>& ranges) {
  Answer answer;
  auto& partition = answer.responses.emplace_back().partitions.emplace_back();
  partition.records = std::move(batches);
  for (const auto& [first, last] : ranges)
    partition.acquired_records.push_back({.first_offset = first, .last_offset = last});
  return answer;
}

class ShareConsumerTest : public testing::Test {
 protected:
  ShareConsumerTest() {
    broker_.Serve<kafka::MetadataRequest>([](const auto&, auto& answer) {
      answer.brokers.push_back({.node_id = 1, .host = "127.0.0.1", .port = 1});
      auto& topic = answer.topics.emplace_back();
      topic.name = "t";
      topic.topic_id = kTopicId;
      topic.partitions.emplace_back().leader_id = 1;
    });
    broker_.Serve<kafka::ShareGroupHeartbeatRequest>([this](const auto& request, auto& answer) {
      beats_ += fmt::format("{};", request.member_epoch);
      answer.error_code = std::exchange(beat_error_, KafkaError::kNone);
      answer.member_epoch = 7;
      if (request.subscribed_topic_names)
        answer.assignment.emplace().topic_partitions.push_back({kTopicId, {0}});
    });
    broker_.Serve<kafka::ShareFetchRequest>([this](const auto& request, auto& answer) {
      Note("fetch", request);
      if (answers_.empty()) return;
      answer = answers_.front();
      answers_.pop_front();
    });
    broker_.Serve<kafka::ShareAcknowledgeRequest>([this](const auto& request, auto& answer) {
      Note("acknowledge", request);
      answer.responses.emplace_back().partitions.emplace_back();
    });
  }

  void Note(std::string_view name, const auto& request) {
    requests_ += fmt::format("{} {}", name, request.share_session_epoch);
    for (const auto& topic : request.topics) {
      for (const auto& each : topic.partitions.front().acknowledgement_batches) {
        requests_ += fmt::format(" {}-{}:{}", each.first_offset, each.last_offset,
                                 int{each.acknowledge_types.front()});
      }
    }
    requests_ += ";";
  }

  // Accepts what it gets.
  Status Poll() {
    return consumer_.Poll({}, [this](const ShareRecord& each) {
      consumer_.Acknowledge(each.partition, each.record.offset, AcknowledgeType::kAccept);
    });
  }

  FakeBroker broker_;
  std::deque<Answer> answers_;
  KafkaError beat_error_ = KafkaError::kNone;
  std::string beats_;
  std::string requests_;
  std::vector<KafkaError> outcomes_;
  Cluster cluster_{broker_.Options()};
  ShareConsumer consumer_{
      cluster_, "g", "t", [this](const Acknowledged& told) {
        outcomes_.push_back(told.outcome ? KafkaError::kNone : KafkaErrorOf(told.outcome.error()));
      }};
};

TEST_F(ShareConsumerTest, OnlyAcquiredRecordsAreShownAndOffsetsBetweenThemAreGaps) {
  answers_ = {Acquired({Batch(0, 4), Batch(8, 3)}, {{1, 1}, {3, 9}})};
  ASSERT_TRUE(Poll());
  consumer_.Close();
  EXPECT_EQ(requests_, "fetch 0;acknowledge -1 1-1:1 3-3:1 4-7:0 8-9:1;");
  EXPECT_EQ(outcomes_, std::vector{KafkaError::kNone});
  EXPECT_EQ(beats_, "0;-1;");
}

TEST_F(ShareConsumerTest, ABatchThatIsCutOffIsNoGap) {
  const Slice cut = Batch(2, 2);
  answers_ = {Acquired({Batch(0, 2), cut.Sub(0, cut.size() - 1)}, {{0, 3}})};
  ASSERT_TRUE(Poll());
  consumer_.Commit();
  EXPECT_EQ(requests_, "fetch 0;acknowledge 1 0-1:1;");
}

TEST_F(ShareConsumerTest, ALostSessionFailsItsAcknowledgementsAndIsOpenedAnew) {
  answers_ = {Acquired({Batch(0, 1)}, {{0, 0}}), Answer()};
  answers_.back().error_code = KafkaError::kShareSessionNotFound;
  ASSERT_TRUE(Poll());
  const Status lost = Poll();
  ASSERT_FALSE(lost);
  EXPECT_TRUE(ShareConsumer::MayHeal(lost.error()));
  consumer_.Acknowledge(0, 0, AcknowledgeType::kAccept);
  ASSERT_TRUE(Poll());
  EXPECT_EQ(requests_, "fetch 0;fetch 1 0-0:1;fetch 0;");
  EXPECT_EQ(outcomes_, std::vector(2, KafkaError::kShareSessionNotFound));
}

TEST_F(ShareConsumerTest, AFetchTellsTheOutcomeOfWhatItCarried) {
  answers_ = {Acquired({Batch(0, 1)}, {{0, 0}}), Acquired({}, {})};
  answers_.back().responses[0].partitions[0].acknowledge_error_code =
      KafkaError::kInvalidRecordState;
  ASSERT_TRUE(Poll());
  ASSERT_TRUE(Poll());
  EXPECT_EQ(outcomes_, std::vector{KafkaError::kInvalidRecordState});
  EXPECT_FALSE(consumer_.drained());
  ASSERT_TRUE(Poll());
  EXPECT_TRUE(consumer_.drained());
}

TEST_F(ShareConsumerTest, ADroppedMemberJoinsAgain) {
  ASSERT_TRUE(Poll());
  beat_error_ = KafkaError::kUnknownMemberId;
  ASSERT_TRUE(Poll());
  EXPECT_EQ(beats_, "0;7;0;");
  EXPECT_EQ(requests_, "fetch 0;fetch 1;");
}

}  // namespace
}  // namespace kronika::client::share_consumer_test
