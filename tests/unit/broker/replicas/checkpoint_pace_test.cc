// CheckpointPace, alone and against a model of a disk that is too slow.
#include "broker/replicas/checkpoint_pace.h"

#include <gtest/gtest.h>

namespace kronika::broker::checkpoint_pace_test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kFreeBytes = 200'000'000;
constexpr std::size_t kFirst = CheckpointPace::kFirstReplicas;

TEST(CheckpointPace, SpreadsFlushesOverAMinuteAtMost) {
  CheckpointPace pace{.replicas = 100'000, .journal_bytes_left = kFreeBytes};
  EXPECT_EQ(pace.ReplicasDue(), kFirst);
  pace.elapsed = 9ms;
  EXPECT_EQ(pace.ReplicasDue(), kFirst) << "15 are due, and wait for one more";
  pace.elapsed = 30s;
  EXPECT_EQ(pace.ReplicasDue(), 50'000 + kFirst);
  pace.elapsed = 60s;
  EXPECT_EQ(pace.ReplicasDue(), 100'000U);
  EXPECT_FALSE(pace.JournalRateLimit());
}

TEST(CheckpointPace, StartsAllFlushesWithinHalfOfTheFreeSpace) {
  const auto due = [](std::uint64_t used, std::uint64_t left) {
    return CheckpointPace{.replicas = 1'000, .journal_bytes_used = used, .journal_bytes_left = left}
        .ReplicasDue();
  };
  EXPECT_EQ(due(25, 75), 500 + kFirst);
  EXPECT_EQ(due(50, 50), 1'000U);
  EXPECT_EQ(due(0, 0), 1'000U);
}

TEST(CheckpointPace, SpreadsLessWithLittleMemory) {
  const CheckpointPace pace{
      .replicas = 1'000, .journal_bytes_used = 10, .journal_bytes_left = 90, .memory_bytes = 40};
  EXPECT_EQ(pace.ReplicasDue(), 500 + kFirst);
}

TEST(CheckpointPace, DoesNotThrottleDuringTheFirstSecond) {
  CheckpointPace pace{.replicas = 6, .elapsed = 900ms, .journal_bytes_used = kFreeBytes};
  EXPECT_FALSE(pace.JournalRateLimit());
  pace.elapsed = 1s;
  EXPECT_GT(pace.JournalRateLimit(), 0U);
}

// Unthrottled, the producers would fill the journal in 4 s and then stall for 21 s.
TEST(CheckpointPace, MakesTheJournalLastUntilASlowCheckpointEnds) {
  constexpr std::uint64_t kOffered = 50'000'000;
  CheckpointPace pace{.replicas = 5'000, .journal_bytes_left = kFreeBytes};
  for (; pace.replicas_flushed < pace.replicas; pace.replicas_flushed += 2, pace.elapsed += 10ms) {
    const std::uint64_t rate = std::min(kOffered, pace.JournalRateLimit().value_or(kOffered));
    ASSERT_GT(rate, 6'000'000U);
    ASSERT_LT(rate / 100, pace.journal_bytes_left);
    pace.journal_bytes_used += rate / 100;
    pace.journal_bytes_left -= rate / 100;
  }
}

}  // namespace
}  // namespace kronika::broker::checkpoint_pace_test
