// RefusedBatches: which error the batches behind a rejected one get.
#include "broker/kafka/request/shard/refused_batches.h"

#include <gtest/gtest.h>

#include <array>

namespace kronika::broker {
namespace {

// A leader reports a gap only after a quorum has confirmed it, but other errors at once.
TEST(RefusedBatches, RejectionsMayComeInAnotherOrderThanTheBatches) {
  RefusedBatches refused(std::make_shared<EarlyRefusals>());
  const auto note = [&](std::int32_t sequence, KafkaError error) {
    return refused.Note({.records = 10, .producer_id = 7, .first_sequence = sequence}, error);
  };
  note(10, KafkaError::kNotLeaderOrFollower);
  note(30, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(note(20, KafkaError::kOutOfOrderSequenceNumber), KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(note(20, KafkaError::kOutOfOrderSequenceNumber), KafkaError::kOutOfOrderSequenceNumber)
      << "it came again without its predecessor";
}

TEST(RefusedBatches, AnAbandonedAttemptLeavesTheRefusalsToItsRetry) {
  RefusedBatches refused(std::make_shared<EarlyRefusals>());
  constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  const auto arrive = [&](std::int32_t sequence) {
    return SentBatch{.records = 1,
                     .producer_id = 7,
                     .first_sequence = sequence,
                     .arrival = refused.NextArrival()};
  };
  const std::array abandoned = {arrive(0), arrive(1), arrive(2)};
  const std::array retried = {arrive(0), arrive(1), arrive(2)};
  refused.Note(retried[0], KafkaError::kNotEnoughReplicas);
  refused.Note(abandoned[0], KafkaError::kRequestTimedOut);
  refused.Note(abandoned[1], kGap);
  refused.Note(abandoned[2], kGap);
  EXPECT_EQ(refused.Note(retried[1], kGap), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(refused.Note(retried[2], kGap), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(refused.Note(arrive(1), kGap), kGap) << "it came again without its predecessor";
}

TEST(RefusedBatches, AnyShardKnowsWhatWasRefusedBeforeItReachedOne) {
  const auto early = std::make_shared<EarlyRefusals>();
  RefusedBatches shard(early);
  constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  constexpr KafkaError kUnknown = KafkaError::kUnknownTopicOrPartition;
  const auto handle = [&](std::int32_t sequence) {
    return SentBatch{.records = 1,
                     .producer_id = 7,
                     .first_sequence = sequence,
                     .early_refusals = early->count()};
  };
  const SentBatch abandoned = handle(1);
  early->Note(handle(0), kUnknown);
  EXPECT_FALSE(shard.FollowsRefusal(handle(0)));
  EXPECT_TRUE(shard.FollowsRefusal(handle(1)));
  EXPECT_EQ(shard.Note(abandoned, kGap), kUnknown);
  EXPECT_EQ(shard.Note(handle(1), kGap), kUnknown);
  EXPECT_EQ(shard.Note(handle(1), kGap), kGap) << "it came again without its predecessor";
}

TEST(RefusedBatches, RemembersAnOutageOfTenThousandPartitionsButNotForEver) {
  RefusedBatches refused(std::make_shared<EarlyRefusals>());
  constexpr std::int32_t kPartitions = 10'000;
  const auto note = [&](std::int32_t partition, std::int32_t sequence, KafkaError error) {
    return refused.Note(
        {.partition = partition, .records = 1, .producer_id = 7, .first_sequence = sequence},
        error);
  };
  const auto refuse_four_each = [&](std::int32_t first_partition) {
    for (std::int32_t i = 0; i < 4 * kPartitions; ++i)
      note(first_partition + (i / 4), i % 4, KafkaError::kKafkaStorageError);
  };
  refuse_four_each(0);
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    ASSERT_EQ(note(partition, 4, KafkaError::kOutOfOrderSequenceNumber),
              KafkaError::kKafkaStorageError);
  }
  for (std::int32_t round = 1; round <= 3; ++round) refuse_four_each(round * kPartitions);
  EXPECT_EQ(note(0, 5, KafkaError::kOutOfOrderSequenceNumber),
            KafkaError::kOutOfOrderSequenceNumber);
}

}  // namespace
}  // namespace kronika::broker
