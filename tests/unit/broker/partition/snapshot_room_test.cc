// SnapshotRoom: which snapshots may begin on a disk.
#include "broker/partition/snapshot_room.h"

#include <gtest/gtest.h>

namespace kronika::broker::snapshot_room_test {
namespace {

constexpr GroupId kFirst{1};
constexpr GroupId kSecond{2};

TEST(SnapshotRoom, AClaimCountsUntilAReadingShowsItsBytes) {
  const SnapshotRoom room;
  room.OnReading(100);
  auto first = room.TryClaim(kFirst, 60);
  ASSERT_TRUE(first);
  for (int i = 0; i < 5; ++i) room.OnReading(100);
  EXPECT_EQ(room.TryClaim(kSecond, 41).error().code, ErrorCode::kBusy);
  first->reset();
  room.OnReading(100);
  EXPECT_FALSE(room.TryClaim(kSecond, 41)) << "that reading may be from before the end";
  room.OnReading(50);
  EXPECT_TRUE(room.TryClaim(kSecond, 41));
  EXPECT_EQ(room.WaitingBytes(), 0U);
}

TEST(SnapshotRoom, WhatALargeOneHasWrittenCountsOnce) {
  const SnapshotRoom room;
  room.OnReading(100);
  const SnapshotRoom::Claim large = room.TryClaim(kFirst, 60).value();
  *large -= 50;
  room.OnReading(50);
  room.OnReading(50);
  EXPECT_FALSE(room.TryClaim(kSecond, 41));
  EXPECT_TRUE(room.TryClaim(kSecond, 40));
}

TEST(SnapshotRoom, OneThatDoesNotFitWaitsWhileItsLeaderAsks) {
  const SnapshotRoom room;
  room.OnReading(100);
  for (int i = 0; i < 30; ++i) {
    ASSERT_EQ(room.TryClaim(kFirst, 101).error().code, ErrorCode::kNoSpace);
    room.OnReading(100);
  }
  EXPECT_EQ(room.WaitingBytes(), 101U);
  EXPECT_TRUE(room.TryClaim(kSecond, 100)) << "it keeps no smaller one out";
  for (int i = 0; i < 20; ++i) room.OnReading(100);
  EXPECT_EQ(room.WaitingBytes(), 0U);
}

}  // namespace
}  // namespace kronika::broker::snapshot_room_test
