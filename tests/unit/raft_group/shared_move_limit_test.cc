// The move limit of a broker with two shards.
#include <gtest/gtest.h>

#include "raft/move_limit.h"

namespace kronika::raft {
namespace {

TEST(SharedMoveLimit, ShardsShareTheRateEvenIfOneAlwaysAsksFirst) {
  const auto budget = std::make_shared<Locked<MoveBudget>>();
  MoveLimit first(budget), second(budget);
  first.Set({.all = 1000});
  const Instant begin = Instant{} + std::chrono::seconds(10);
  for (int ms = 0; ms < 100'000; ms += 10) {
    first.Take(BrokerId{1}, 100, begin + std::chrono::milliseconds(ms));
    second.Take(BrokerId{2}, 100, begin + std::chrono::milliseconds(ms));
  }
  EXPECT_NEAR(static_cast<double>(first.bytes() + second.bytes()), 101'000, 300);
  EXPECT_GT(second.bytes(), 45'000U);
}

}  // namespace
}  // namespace kronika::raft
