// Uploads of one replica, and reads below its local start.
#include "tests/unit/broker/tiering/tiered_replica.h"
#include "wal/log/partition_log.h"

namespace kronika::broker::reads_test {

using enum OffsetQuery::Kind;
using Aborted = std::vector<AbortedFrom>;

struct CountingWaiter final : Waiter {
  void OnAppended(std::uint64_t) override { ++woken; }
  void OnChanged() override {}
  int woken = 0;
};

TEST_F(TieredReplica, EveryOffsetIsReadFromTheBucketAlsoAfterARestart) {
  WriteExtents(300);
  ASSERT_EQ(bucket_.objects.size(), 300u);
  EXPECT_EQ(catalog().spans.size(), 1u + 2 + 12);
  EXPECT_EQ(Unreadable(), Offsets());
  const auto restarted = Open(Checkpoint());
  EXPECT_EQ(restarted->log().local_start_offset(), 300);
  EXPECT_EQ(restarted->replica().Status().log_start_offset, 0);
  EXPECT_EQ(Unreadable(&restarted->replica()), Offsets());
}

TEST_F(TieredReplica, ListOffsetsTellsBothTiers) {
  EXPECT_EQ(Find(kLatestTiered).offset, -1);
  EXPECT_EQ(Find(kEarliestPendingUpload).offset, 0);
  WriteExtents(3);
  may_upload_ = false;
  WriteExtents(2);
  EXPECT_EQ(Find(kEarliest).offset, 0);
  EXPECT_EQ(Find(kEarliest).leader_epoch, 1);
  EXPECT_EQ(Find(kEarliestLocal).offset, 3);
  EXPECT_EQ(Find(kLatestTiered).offset, 2);
  EXPECT_EQ(Find(kEarliestPendingUpload).offset, 3);
}

TEST_F(TieredReplica, SearchesByTimeLeaveDeletedRecordsOut) {
  std::vector<std::int64_t> times;
  for (int i = 0; i < 90; ++i) {
    times.push_back(i == 0 ? 5000 : 1 + static_cast<std::int64_t>(rng_.Below(100 + 10 * i)));
    may_upload_ = i < 80;
    Write({.timestamp = times.back(), .value = "v"});
    if (i % 2 == 1) Pass(200ms);
  }
  for (const int start : {0, 1, 35, 79, 85}) {
    DeleteBefore(start);
    const auto left = std::span(times).subspan(start);
    EXPECT_EQ(Find(kMaxTimestamp).offset, start + (std::ranges::max_element(left) - left.begin()));
    for (std::int64_t time = 0; time < 1100; time += 37) {
      const auto found = std::ranges::find_if(left, [&](auto each) { return each >= time; });
      EXPECT_EQ(Find(kTimestamp, time).offset,
                found == left.end() ? -1 : start + (found - left.begin()));
    }
  }
}

TEST_F(TieredReplica, AnAbortBehindAnExtentIsToldWithIt) {
  WriteInTransaction(7);
  WriteInTransaction(8);
  EndTransaction(7, false);
  ASSERT_EQ(log().local_start_offset(), 1);
  EXPECT_EQ(catalog().unended, (std::vector<wal::UnendedTransaction>{{7, 0, 0}}));
  EndTransaction(8, true);
  EXPECT_TRUE(catalog().unended.empty());
  EXPECT_EQ(Read(0).aborted, (Aborted{{7, 0}}));
  EXPECT_EQ(Read(3).aborted, Aborted());
}

TEST_F(TieredReplica, ALostObjectTakesOnlyItsOwnRecords) {
  WriteExtents(40);
  ObjectAt(35)->second.bytes[12] ^= 1;  // a leader epoch, which the batch's own CRC leaves out
  const auto names_a_span = bucket_.objects.extract(ObjectAt(15));
  EXPECT_EQ(Unreadable(), (Offsets{15, 35}));
  EXPECT_EQ(Read(15).error, KafkaError::kKafkaStorageError);
  EXPECT_GE(shared_.counters().read_errors, 2u);
  bucket_.objects[names_a_span.key()] = names_a_span.mapped();
  Pass(wal::DownloadCache::kFailureStays);
  EXPECT_EQ(Unreadable(), Offsets{35});
}

TEST_F(TieredReplica, AFetchIsWokenWhenItsDownloadHasEnded) {
  WriteExtents(1);
  CountingWaiter fetch;
  partition_->waiters().Join(fetch);
  const auto read = [&] {
    auto bytes = std::make_shared<std::optional<std::size_t>>();
    partition_->Read({.bytes_max = 1000, .waits_for_bucket = false},
                     [bytes](const ReadResult& result) { *bytes = TotalSize(result.records); });
    return *bytes;
  };
  EXPECT_EQ(read(), 0u);
  EXPECT_EQ(read(), 0u);
  Pass(200ms);
  EXPECT_EQ(fetch.woken, 1);
  EXPECT_GT(read(), 0u);
  EXPECT_EQ(objects_.counts(ObjectCall::kGet).requests, 3u)
      << "the footer before the drop, the trailer and the chunk";
}

TEST_F(TieredReplica, AWokenFetchGetsItsRecordsAlthoughTheirTrailerWasEvicted) {
  WriteExtents(1);
  CountingWaiter fetch;
  partition_->waiters().Join(fetch);
  const auto read = [&] {
    auto bytes = std::make_shared<std::optional<std::size_t>>();
    partition_->Read({.bytes_max = 1000, .waits_for_bucket = false},
                     [bytes](const ReadResult& result) { *bytes = TotalSize(result.records); });
    return *bytes;
  };
  bucket_.faults = {.delay_max = 300s, .deadline = 600s};
  EXPECT_EQ(read(), 0u);
  scheduler_.RunUntilTrue([&] { return fetch.woken > 0; }, 601s);
  wal::Span fills_cache = catalog().spans.back();
  ++fills_cache.last.trailer_position;
  fills_cache.last.trailer_bytes = 32 << 20;
  shared_.Open(log().catalog().get()).ReadTrailer(fills_cache, [](const auto&) {});
  EXPECT_GT(read(), 0u);
  EXPECT_EQ(read(), 0u) << "the trailer is still cached";
}

TEST_F(TieredReplica, AReadGoesOnInTheBucketIfItsSegmentIsDropped) {
  settings_.remote.local_retention_bytes = -1;
  WriteExtents(3);
  const auto restarted = Open(Checkpoint());
  loop_.Post([&] { restarted->log().local()->SetLocalStart(3); });
  const ReadResult read = Read(0, &restarted->replica());
  EXPECT_EQ(read.error, KafkaError::kNone);
  EXPECT_TRUE(read.from_bucket);
}

TEST_F(TieredReplica, InAnOutageRecordsStayOnTheDisk) {
  WriteExtents(2);
  bucket_.faults.lost_answer = 1;
  WriteExtents(50);
  EXPECT_EQ(log().local_start_offset(), 2);
  EXPECT_GT(partition_->Tiers().value_or(TierStatus{}).upload_lag_ms, 10'000);
  bucket_.faults = {};
  Pass(11s);
  EXPECT_EQ(log().local_start_offset(), 52);
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(TieredReplica, AShortDiskDropsWhatIsUploadedBeforeItRefuses) {
  settings_.remote.local_retention_bytes = -1;
  settings_.segment_bytes = 32 << 10;
  Pass(100ms);
  disk_.SetCapacity(8 * kReserveBytes);
  reserve_.Start();
  const std::string value(30'000, 'v');
  WriteExtents(20, {.value = value});
  EXPECT_EQ(log().local_start_offset(), 0);
  WriteExtents(400, {.value = value});
  EXPECT_GT(log().local_start_offset(), 100);
}

TEST_F(TieredReplica, AnAdoptedLogAbortsWhatSpansItsEnd) {
  WriteExtents(20);
  WriteInTransaction(7);
  WriteInTransaction(8);
  EndTransaction(7, true);
  const wal::Catalog source = catalog();
  ASSERT_EQ(source.end_offset(), 21);
  const Uuid source_cluster = std::exchange(owned_, Uuid{{2}});
  settings_.restoring = true;
  settings_.remote.uploads = false;
  Found(owned_);
  const Slice marker = wal::BuildTransactionMarker(
      {.base_offset = 21, .producer_id = 7, .producer_epoch = 0}, 1, false, 0);
  AppendResult answer;
  wal::Catalog foreign = source;
  foreign.folders.push_back({{owned_}, 21});
  partition_->Restore({marker, 21, 22, foreign.Encode()}, [&](const auto& told) { answer = told; });
  EXPECT_TRUE(answer.text.contains("not one of the bucket prefixes"));
  partition_->Restore({marker, 21, 22, source.Encode()}, [&](const auto& told) { answer = told; });
  Pass(200ms);
  ASSERT_EQ(answer.base_offset, 22) << answer.text;
  settings_.restoring = false;
  settings_.remote.deletes_uploaded = true;
  CheckRetentionTwice();
  EXPECT_EQ(log().start_offset(), 0) << "its source was switched off, not this topic";
  settings_.remote.deletes_uploaded = false;
  settings_.remote.uploads = true;
  Pass(200ms);
  WriteExtents(20);
  EXPECT_EQ(Unreadable(), Offsets());
  EXPECT_EQ(Read(20).aborted, (Aborted{{7, 20}}));

  DeleteBefore(Partition::kToTheEnd);
  Pass(2 * grace() + 1s);
  EXPECT_EQ(bucket_.objects.size(), 21u) << "the source's, until it is claimed";
  owned_ = source_cluster;
  Pass(1s);
  EXPECT_EQ(bucket_.objects.size(), 0u);
}

}  // namespace kronika::broker::reads_test
