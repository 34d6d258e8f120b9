// The arithmetic of TokenBucket.
#include "base/token_bucket.h"

#include <gtest/gtest.h>

namespace kronika::token_bucket_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Instant kStart{seconds(100)};

TEST(TokenBucket, BeginsFullAndNeverHoldsMoreThanItsBurst) {
  TokenBucket bucket(100, milliseconds(500), kStart);
  EXPECT_EQ(bucket.Tokens(kStart), 50);
  bucket.Take(50, kStart + seconds(9));
  EXPECT_EQ(bucket.Tokens(kStart + milliseconds(9250)), 25);
  EXPECT_EQ(bucket.Tokens(kStart + seconds(60)), 50);
}

TEST(TokenBucket, AnOverdraftDelaysUntilItIsPaid) {
  TokenBucket bucket(100, seconds(1), kStart);
  EXPECT_EQ(bucket.Delay(kStart, seconds(9)), Duration::zero());
  bucket.Take(400);
  EXPECT_EQ(bucket.Delay(kStart + seconds(1), seconds(9)), seconds(2));
  EXPECT_EQ(bucket.Delay(kStart, seconds(1)), seconds(1));
}

TEST(TokenBucket, TryTakeNeverOverdraws) {
  TokenBucket bucket(1, seconds(2), kStart);
  EXPECT_TRUE(bucket.TryTake(kStart));
  EXPECT_TRUE(bucket.TryTake(kStart));
  EXPECT_FALSE(bucket.TryTake(kStart + milliseconds(999)));
  EXPECT_TRUE(bucket.TryTake(kStart + seconds(1)));
}

TEST(TokenBucket, ANewRateCountsFromTheLastRefill) {
  TokenBucket bucket(1, seconds(10), kStart);
  bucket.Take(10);
  bucket.Refill(kStart + seconds(2));
  bucket.set_rate(100);
  EXPECT_EQ(bucket.Tokens(kStart + seconds(3)), 102);
  EXPECT_EQ(bucket.burst(), 1000);
}

}  // namespace
}  // namespace kronika::token_bucket_test
