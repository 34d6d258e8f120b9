// Commits and deletions of more offsets than one batch of __consumer_offsets takes.
#include "client/consumer_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "tests/unit/cmd/fake_broker.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

class OffsetsInParts : public testing::Test {
 protected:
  void SetUp() override {
    broker_.Serve<kafka::OffsetCommitRequest>([this](const auto& request, auto& answer) {
      ++requests_;
      retention_ms_ = request.retention_time_ms;
      const auto& partitions = request.topics.at(0).partitions;
      std::size_t bytes = 0;
      for (const auto& each : partitions) bytes += each.committed_metadata->size();
      const bool fits = bytes <= batch_bytes_max_;
      auto& topic = answer.topics.emplace_back();
      topic.name = "t";
      for (const auto& each : partitions) {
        if (fits) stored_[each.partition_index] = each.committed_offset;
        topic.partitions.push_back(
            {.partition_index = each.partition_index,
             .error_code = fits ? KafkaError::kNone : KafkaError::kInvalidCommitOffsetSize});
      }
    });
    broker_.Serve<kafka::OffsetDeleteRequest>([this](const auto& request, auto& answer) {
      const auto& partitions = request.topics.at(0).partitions;
      if (stored_.empty()) {
        answer.error_code = KafkaError::kGroupIdNotFound;
      } else if (partitions.size() > 1000) {
        answer.error_code = KafkaError::kInvalidCommitOffsetSize;
      } else {
        for (const auto& each : partitions) stored_.erase(each.partition_index);
      }
    });
  }

  PartitionErrors Commit(std::int32_t partitions) {
    CommittedOffsets offsets;
    for (std::int32_t i = 0; i < partitions; ++i)
      offsets[{"t", i}] = {.offset = i + 7, .metadata = std::string(4000, 'm')};
    return CommitOffsets(coordinator_, {}, offsets, Now() + Milliseconds(10'000)).value();
  }

  FakeBroker broker_;
  Cluster cluster_{broker_.Options()};
  Coordinator coordinator_{cluster_, "g"};
  std::size_t batch_bytes_max_ = 1 << 20;
  std::map<std::int32_t, std::int64_t> stored_;
  int requests_ = 0;
  std::int64_t retention_ms_ = 0;
};

TEST_F(OffsetsInParts, OnlyAnOffsetThatNeverExpiresNamesItsRetention) {
  Commit(1);
  EXPECT_EQ(retention_ms_, -1);
  ASSERT_TRUE(CommitOffsets(coordinator_, {.never_expires = true}, {{{"t", 0}, {.offset = 1}}},
                            Now() + Milliseconds(10'000)));
  EXPECT_GT(retention_ms_, Milliseconds(std::chrono::years(1000)).count());
}

TEST_F(OffsetsInParts, OnlyALargeGroupTakesSeveralRequests) {
  EXPECT_TRUE(Commit(60).empty());
  EXPECT_EQ(std::exchange(requests_, 0), 1);
  EXPECT_TRUE(Commit(300).empty());
  EXPECT_EQ(requests_, 5);
  EXPECT_EQ(stored_.size(), 300U);
  EXPECT_EQ(stored_[299], 306);
}

TEST_F(OffsetsInParts, PartsShrinkToWhatTheClusterTakes) {
  batch_bytes_max_ = 100;
  EXPECT_EQ(Commit(300).size(), 300U) << "an offset that fits into no batch is reported";
  batch_bytes_max_ = 20'000;
  EXPECT_TRUE(Commit(300).empty());
  EXPECT_EQ(stored_.size(), 300U);
}

TEST_F(OffsetsInParts, ADeletionGoesOnWhenItsGroupHasEnded) {
  std::vector<TopicPartition> all;
  for (std::int32_t i = 0; i < 10'000; ++i) all.push_back({"t", i});
  stored_ = {{0, 1}, {5000, 1}};
  EXPECT_TRUE(DeleteOffsets(coordinator_, all, Now() + Milliseconds(10'000)).value().empty());
  EXPECT_TRUE(stored_.empty());
  EXPECT_FALSE(DeleteOffsets(coordinator_, all, Now() + Milliseconds(10'000)));
}

}  // namespace
}  // namespace kronika::client
