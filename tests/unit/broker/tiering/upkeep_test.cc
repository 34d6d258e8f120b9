// Retention over both tiers, the deletion of objects, and the chains of a compacted log.
#include "tests/unit/broker/tiering/tiered_replica.h"

namespace kronika::broker::upkeep_test {

TEST_F(TieredReplica, RetentionCountsEachOffsetOnce) {
  settings_.remote.local_retention_bytes = -1;
  WriteExtents(40);
  const std::uint64_t each = catalog().spans.back().bytes();
  may_upload_ = false;
  WriteExtents(5);
  settings_.retention_bytes = static_cast<std::int64_t>(25 * each);
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 20);
  EXPECT_EQ(partition_->Tiers().value_or(TierStatus{}).remote_bytes, 20 * each);
}

TEST_F(TieredReplica, AnOldSegmentTakesNoYoungerExtentWithIt) {
  WriteExtents(5, {.timestamp = 1, .value = "old"});
  WriteExtents(20);
  Checkpoint();
  may_upload_ = false;
  Pass(1s);
  WriteExtents(2, {.timestamp = 1, .value = "old"});
  settings_.retention_ms = 60'000;
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 5);
}

TEST_F(TieredReplica, AnUploadIsPacedUnlessAFurtherExtentWaits) {
  const Duration others = 2s;
  while (shared_.PaceUpload(1 << 20) < others) continue;
  WriteExtents(1);
  EXPECT_EQ(catalog().end_offset(), 0);
  Pass(others);
  EXPECT_EQ(catalog().end_offset(), 1);

  may_upload_ = false;
  WriteExtents(4, {.value = std::string(settings_.segment_bytes - 100, 'v')});
  while (shared_.PaceUpload(1 << 20) < others) continue;
  may_upload_ = true;
  Pass(200ms);
  EXPECT_GT(catalog().end_offset(), 1);
}

TEST_F(TieredReplica, ExtentsShrinkWhenPutsRunOutOfTime) {
  settings_.segment_bytes = 8 << 20;
  may_upload_ = false;
  Pass(100ms);
  for (int i = 0; i < 100; ++i) Write({.value = std::string(30'000, 'v')});
  bucket_.faults.lost_request = 1;
  may_upload_ = true;
  Pass(10s);
  bucket_.faults = {};
  Pass(10s);
  EXPECT_EQ(catalog().end_offset(), 100);
  EXPECT_GT(catalog().sequence, 1u);
}

TEST_F(TieredReplica, RetentionGoesOnInAnOutage) {
  WriteExtents(20);
  bucket_.faults.lost_request = 1;
  WriteExtents(5);
  settings_.retention_ms = 1;
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 25);
  bucket_.faults = {};
  Write();
  Pass(11s);
  EXPECT_EQ(log().local_start_offset(), 26);
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(TieredReplica, ObjectsGoAfterTheGraceWithThoseThatWereNeverCommitted) {
  bucket_.faults.lost_answer = 1;
  WriteExtents(1);
  bucket_.faults = {};
  Pass(3s);
  WriteExtents(129);
  ASSERT_EQ(bucket_.objects.size(), 131u);
  DeleteBefore(120);
  Pass(grace() - 1s);
  EXPECT_EQ(bucket_.objects.size(), 131u);
  Pass(3s);
  EXPECT_EQ(bucket_.objects.size(), 10u);
  EXPECT_EQ(Unreadable(), Offsets());
  const auto listings = objects_.counts(ObjectCall::kList).requests;
  Pass(3 * grace());
  EXPECT_EQ(objects_.counts(ObjectCall::kList).requests, listings);
}

TEST_F(TieredReplica, SwitchedOffTheLogStartsAtTheLocalStart) {
  WriteExtents(3);
  settings_.remote.uploads = false;
  WriteExtents(2);
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 0);
  settings_.remote.deletes_uploaded = true;
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 3);
  Pass(2 * grace() + 1s);
  EXPECT_EQ(bucket_.objects.size(), 0u);
}

TEST_F(TieredReplica, NothingIsCompactedWhileOnlyTheBucketHasOlderRecords) {
  WriteExtents(3);
  settings_.compacts = true;
  Pass(100ms);
  EXPECT_FALSE(PlanCompaction(log()));
}

TEST_F(TieredReplica, AfterAClaimAnIdlePartitionShowsWhichHistoryCounts) {
  WriteExtents(2);
  image_->ownership.marks = {{.claim = 1}};
  Pass(2s);
  ASSERT_EQ(bucket_.objects.size(), 3u);
  const auto newest = wal::ExtentName::Parse(ObjectAt(2)->first).value_or(wal::ExtentName{});
  EXPECT_EQ(newest.claim, 1u);
  EXPECT_EQ(newest.end_offset, 2);
  WriteExtents(2);
  EXPECT_EQ(Unreadable(), Offsets());
}

class CompactedAndUploaded : public TieredReplica {
 protected:
  void SetUp() override {
    settings_.compacts = true;
    settings_.deletes = false;
    settings_.compaction_lag_max_ms = INT64_MAX;
    TieredReplica::SetUp();
  }
  void WriteKeys(int count) {
    for (int i = 0; i < count; ++i)
      Write({.key = std::to_string(i), .value = std::string(1500, 'v')});
    Pass(1s);
  }
  void Compact() {
    WriteKeys(6);
    Checkpoint();
    CompactLog(log(), gate_.permit(), {.map_bytes_max = 1 << 20},
               PlanCompaction(log()).value_or(wal::CleaningPlan{}),
               [](const auto& outcome) { EXPECT_TRUE(outcome); });
    Pass(2s);
  }
};

TEST_F(CompactedAndUploaded, AChainThatMissedADeletionIsReplaced) {
  Write({.key = "gone", .value = "v"});
  WriteKeys(20);
  const std::uint32_t chain = catalog().chain;
  EXPECT_EQ(log().local_start_offset(), 0);
  may_upload_ = false;
  Write({.key = "gone"});
  Compact();
  Compact();
  ASSERT_EQ(Checkpoint().removal_horizon, 21);

  may_upload_ = true;
  bucket_.on_change = [this](ObjectCall, const std::string&) { may_upload_ = false; };
  Pass(1s);
  ASSERT_EQ(catalog().chain, chain + 1);
  EXPECT_EQ(catalog().oldest_chain, chain) << "the new one is not whole yet";
  may_upload_ = true;
  bucket_.on_change = nullptr;
  Pass(2 * grace() + 2s);
  EXPECT_EQ(catalog().chain, chain + 1);
  EXPECT_EQ(catalog().end_offset(), log().high_watermark());
  for (const auto& [key, object] : bucket_.objects)
    EXPECT_FALSE(object.bytes.contains("gone")) << key;
}

TEST_F(CompactedAndUploaded, AChainNeedsTheCommitOfARecordThatReplacedAnother) {
  may_upload_ = false;
  Write({.key = "k", .value = "replaced"});
  WriteInTransaction(1, {.key = "k", .value = "new"});
  WriteKeys(6);
  WriteInTransaction(2, {.key = "open", .value = "v"});
  EndTransaction(1, /*commit=*/true);
  Compact();
  may_upload_ = true;
  Pass(2s);
  ASSERT_FALSE(ObjectAt(0)->second.bytes.contains("replaced"));
  ASSERT_GE(catalog().end_offset(), catalog().compacted_to);
  EXPECT_FALSE(catalog().is_whole());
  EndTransaction(2, /*commit=*/true);
  Pass(2s);
  EXPECT_TRUE(catalog().is_whole());
}

TEST_F(CompactedAndUploaded, ItsChainStaysUntilATieredOneHasComeAsFar) {
  WriteKeys(20);
  const std::uint32_t chain = catalog().chain;
  settings_.compacts = false;
  bucket_.on_change = [this](ObjectCall, const std::string&) { may_upload_ = false; };
  Pass(1s);
  ASSERT_TRUE(catalog().serves_reads());
  EXPECT_EQ(catalog().oldest_chain, chain);
  may_upload_ = true;
  bucket_.on_change = nullptr;
  Pass(3s);
  EXPECT_EQ(catalog().oldest_chain, chain + 1);
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(CompactedAndUploaded, AChainStaysNearTheSizeOfItsLog) {
  for (int round = 0; round < 30; ++round) Compact();
  EXPECT_LT(catalog().end_position(), (64 << 10) + 2 * log().bytes());
  EXPECT_TRUE(catalog().is_whole());
}

TEST_F(CompactedAndUploaded, AfterAClaimAChainThatLacksObjectsIsReplaced) {
  WriteKeys(6);
  const std::uint32_t chain = catalog().chain;
  bucket_.objects.erase(ObjectAt(0));
  image_->ownership.marks = {{.claim = 1}};
  Pass(10s);
  EXPECT_EQ(catalog().oldest_chain, chain + 1);
  EXPECT_TRUE(shared_.losses().empty());
}

}  // namespace kronika::broker::upkeep_test
