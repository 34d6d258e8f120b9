// Safety rule S7: a replica drops only what the bucket has shown, and uploads again what it lacks.
#include <cstdlib>
#include "broker/partition/state/control_entry.h"
#include "broker/tiering/oldest_object.h"
#include "tests/unit/broker/tiering/tiered_replica.h"
#include "wal/log/partition_log.h"

namespace kronika::broker::lost_objects_test {

// Forty objects of one record each, and all records still on the disk.
class LostObjects : public TieredReplica {
 protected:
  void SetUp() override {
    TieredReplica::SetUp();
    settings_.remote.local_retention_bytes = -1;
    Pass(100ms);
    WriteExtents(40, {.value = std::string(3000, 'v')});
  }

  void Lose(int number) { bucket_.objects.erase(ObjectAt(number)); }
  std::int64_t DropFor(Duration time) {
    settings_.remote.local_retention_bytes = 0;
    Pass(time);
    return log().local_start_offset();
  }
  void FillDisk() {
    disk_.SetCapacity(kReserveBytes * 3 / 4);
    reserve_.Start();
  }
  void Claim() { image_->ownership.marks = {{.claim = 1}}; }
  std::uint64_t Requests() const {
    return objects_.counts(ObjectCall::kGet).requests + objects_.counts(ObjectCall::kList).requests;
  }
  std::string Warning() const {
    return shared_.losses().empty() ? "" : shared_.losses().begin()->second.text;
  }
};

TEST_F(LostObjects, ADropAsksOnceForEachObject) {
  const std::uint64_t before = Requests();
  EXPECT_EQ(DropFor(60s), 40);
  EXPECT_EQ(Requests() - before, 40U + 2) << "and for the trailers of two spans";
}

TEST_F(LostObjects, NothingIsDroppedOnADoubt) {
  gate_.is_open = false;
  EXPECT_EQ(DropFor(5s), 0);
  gate_.is_open = true;
  is_right_place_ = false;
  EXPECT_EQ(DropFor(5s), 0);
  is_right_place_ = true;
  gate_.trusts_clock = false;
  settings_.remote = {.uploads = true, .local_retention_ms = 1};
  settings_.retention_ms = 1;
  Pass(5s);
  CheckRetentionTwice();
  EXPECT_EQ(log().local_start_offset(), 0);
  EXPECT_EQ(DropFor(5s), 40) << "a limit of size needs no clock";
}

TEST_F(LostObjects, NoObjectIsDeletedWhileTheGateRefuses) {
  bucket_.on_change = [this](ObjectCall, const std::string&) { gate_.is_open = false; };
  DeleteBefore(40);
  Pass(3 * grace());
  EXPECT_EQ(bucket_.objects.size(), 39U);
}

TEST_F(LostObjects, TheirRecordsStayAndAreUploadedAgain) {
  may_upload_ = false;
  Lose(20);
  EXPECT_EQ(DropFor(30s), 20);
  EXPECT_TRUE(Warning().contains("offsets 20 to 20")) << Warning();
  may_upload_ = true;
  WriteExtents(20);
  EXPECT_EQ(DropFor(10s), 60);
  EXPECT_EQ(Unreadable(), Offsets());
  EXPECT_EQ(shared_.counters().lost_objects, 0U);
}

TEST_F(LostObjects, ARestoreFindsTheRepairedCatalogAndRetentionTheReplacedObjects) {
  ObjectAt(15)->second.bytes.pop_back();
  EXPECT_EQ(DropFor(20s), 40);
  EXPECT_EQ(Unreadable(), Offsets());
  EXPECT_EQ(bucket_.objects.rbegin()->first, catalog().KeyOf(catalog().spans.back()));
  DeleteBefore(40);
  Pass(3 * grace());
  EXPECT_TRUE(bucket_.objects.empty());
}

TEST_F(LostObjects, AReplicaOutOfSyncKeepsTheRecordsButReportsNoLoss) {
  may_upload_ = false;
  leader_states_.Yield(kGroup);
  leader_states_.Learn(
      {.group = kGroup, .term = Term{9}, .leader = kSecond.broker, .isr = {kSecond.broker}});
  Lose(20);
  EXPECT_EQ(DropFor(30s), 20);
  EXPECT_EQ(Warning(), "");
}

TEST_F(LostObjects, AnObjectWithAnotherFooterCountsAsLost) {
  may_upload_ = false;
  ObjectAt(3)->second.bytes.end()[-5] ^= 1;
  EXPECT_EQ(DropFor(10s), 3);
}

TEST_F(LostObjects, AClaimComparesTheCatalogAndRefillsAnEmptiedBucket) {
  bucket_.objects.clear();
  Claim();
  Pass(20s);
  log().local()->SetLocalStart(40);
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(LostObjects, AFollowerUploadsWhatItsLeaderHasDropped) {
  wal::Manifest manifest = Checkpoint();
  for (std::string name : disk_.Names()) {
    const auto bytes = disk_.ReadAll(name);
    if (bytes && name.contains("t-0/"))
      disk_.WriteAll(name.replace(name.find("t-0/"), 1, "f"), *bytes);
  }
  manifest.directory = "f-0";
  const auto follower = Open(std::move(manifest));
  follower->log().Bind(*group_);
  follower->log().SetSettings(settings_);
  log().local()->SetLocalStart(30);
  Lose(20);
  for (int i = 0; i < 300; ++i) {
    follower->OnTimer();
    Pass(100ms);
  }
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(LostObjects, AfterATrimTheRestOfAPartlyLocalRangeIsUploadedAgain) {
  log().local()->SetLocalStart(10);
  bucket_.objects.erase(ObjectAt(0), ObjectAt(20));
  EXPECT_EQ(DropFor(10s), 10);
  EXPECT_TRUE(Warning().contains("those from 10 on")) << Warning();
  EXPECT_TRUE(Warning().contains(":0 --before 10`"));
  DeleteBefore(10);
  EXPECT_EQ(DropFor(20s), 40);
  EXPECT_EQ(Unreadable(), Offsets());
}

TEST_F(LostObjects, TheRestOfAPartlyLocalRangeStaysEvenOnAFullDisk) {
  log().local()->SetLocalStart(10);
  bucket_.objects.erase(ObjectAt(0), ObjectAt(20));
  FillDisk();
  EXPECT_EQ(DropFor(10s), 10);
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DropFor(30s), 10);
}

TEST_F(LostObjects, TheUploadLagGrowsDuringARepair) {
  Lose(20);
  bucket_.on_change = [this](ObjectCall, const std::string&) { may_upload_ = false; };
  EXPECT_EQ(DropFor(10s), 20);
  Write();
  Pass(10s);
  EXPECT_GE(partition_->tiers()->Describe().upload_lag_ms, 9'000);
}

TEST_F(LostObjects, TheUploadLagOutlastsAFailedRepair) {
  Lose(20);
  may_upload_ = false;
  Write();
  EXPECT_EQ(DropFor(10s), 20);
  bucket_.faults.lost_request = 1;
  may_upload_ = true;
  Pass(5s);
  EXPECT_GE(partition_->tiers()->Describe().upload_lag_ms, 14'000);
}

TEST_F(LostObjects, AFailedCheckBeforeADropIsAProblemButNoReadError) {
  log().local()->SetLocalStart(35);
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DropFor(20s), 35);
  EXPECT_NE(shared_.Summarize().read_problem, "");
  EXPECT_EQ(shared_.counters().read_errors, 0U);
}

TEST_F(LostObjects, ADraftIsNotCommittedIfItsObjectsAreMissingToo) {
  const wal::Catalog before = catalog();
  Lose(20);
  bucket_.on_change = [this, last = std::string()](ObjectCall, const std::string& key) mutable {
    bucket_.objects.erase(std::exchange(last, key));
  };
  EXPECT_EQ(DropFor(30s), 20);
  EXPECT_EQ(catalog(), before);
}

TEST_F(LostObjects, ARepairedCatalogThatEndsEarlierChangesNothing) {
  const std::string shorter = catalog().Encode();
  WriteExtents(1);
  ASSERT_TRUE(group_->Propose(raft::EntryType::kControl,
                              Encode({ControlKind::kCatalogRepaired, 40, AsBytes(shorter)})));
  may_upload_ = false;
  Run();
  EXPECT_EQ(catalog().end_offset(), 41);
}

TEST_F(LostObjects, AFailedReadNamesTheLossUntilTheObjectIsBack) {
  DropFor(5s);
  auto object = bucket_.objects.extract(ObjectAt(7));
  EXPECT_EQ(Unreadable(), Offsets{7});
  Pass(10s);
  EXPECT_TRUE(Warning().contains("this broker has none of them")) << Warning();
  EXPECT_TRUE(Warning().contains(":0 --before 8`"));
  bucket_.objects.insert(std::move(object));
  Pass(30s);
  EXPECT_EQ(Warning(), "");
}

TEST_F(LostObjects, WhileTheStoreIsSilentOnlyADiskAtItsReserveDrops) {
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DropFor(30s), 0);
  FillDisk();
  EXPECT_EQ(DropFor(10s), 40);
}

TEST_F(LostObjects, ADiskAtItsReserveAsksFirstAndNeverDropsWhatIsReportedLost) {
  may_upload_ = false;
  Lose(5);
  FillDisk();
  EXPECT_EQ(DropFor(10s), 5);
  bucket_.faults.lost_request = 1;
  EXPECT_EQ(DropFor(30s), 5);
}

TEST_F(LostObjects, ASilentStoreAllowsNothingThatWasConfirmedBeforeAClaim) {
  bucket_.faults.lost_request = 1;
  Claim();
  FillDisk();
  EXPECT_EQ(DropFor(30s), 0);
}

TEST_F(LostObjects, WhatTheBucketShowedCountsForMinutesAndNotAcrossAClaim) {
  ObjectWatch& watch = *partition_->tiers()->objects();
  const auto show = [&] {
    watch.Droppable(10, false);
    Pass(1s);
    EXPECT_EQ(watch.Droppable(10, false), 10);
  };
  show();
  Pass(ObjectWatch::kShownCounts);
  EXPECT_EQ(watch.Droppable(10, false), 0);
  show();
  Claim();
  Pass(100ms);
  EXPECT_EQ(watch.Droppable(10, false), 0);
}

TEST_F(LostObjects, ADeletedTopicShedsWhatIsUploaded) {
  may_upload_ = false;
  WriteExtents(1, {.value = std::string(3000, 'v')});
  EXPECT_NEAR(static_cast<double>(partition_->tiers()->ShedUploaded()), 3000, 100);
  Pass(5s);
  EXPECT_EQ(log().local_start_offset(), 40);
}

// Objects without batches, each for ten offsets.
class ManyObjects : public TieredReplica {
 protected:
  void Upload(int count) {
    for (int i = 0; i < count; ++i) {
      wal::ExtentBuilder builder(*many_, {.folder = folder_});
      builder.Add({.next_offset = many_->end_offset() + 10}, {});
      const Slice object = Flatten(builder.Finish({}));
      bucket_.objects[builder.extent().Key()] = {std::string(AsText(object.bytes()))};
      many_->Add(builder.extent(), 0);
    }
  }
  void ExpectACheapComparison(int count) {
    Upload(count);
    const std::string key = bucket_.objects.extract(ObjectAt(500)).key();
    ObjectAt(600)->second.listed_from = loop_.Now() + 24h;
    const Instant began = loop_.Now();
    std::optional<CatalogAudit::Outcome> outcome;
    const CatalogAudit audit(shared_, {many_}, [&](auto ended) { outcome = std::move(ended); });
    ASSERT_TRUE(scheduler_.RunUntilTrue([&] { return outcome.has_value(); }, 2h));
    EXPECT_EQ(outcome->lost, (std::vector<LostRange>{{5000, 5010, 1, key}}));
    EXPECT_EQ(outcome->to, many_->end_offset());
    const auto requests =
        objects_.counts(ObjectCall::kGet).requests + objects_.counts(ObjectCall::kList).requests;
    EXPECT_LE(requests, count / 14U);
    EXPECT_GE(loop_.Now() - began, (requests - 4) * 10ms) << "a search pays behind its trailers";
    RecordProperty("requests", std::to_string(requests));
  }

  const wal::RemoteFolder folder_{Uuid{{9}}};
  const std::shared_ptr<wal::Catalog> many_ = std::make_shared<wal::Catalog>();
};

// KRONIKA_TEST_OBJECTS=1000000 takes 4 GB of memory.
TEST_F(ManyObjects, AComparisonTakesFewRequestsAtABoundedRate) {
  const char* count = std::getenv("KRONIKA_TEST_OBJECTS");
  ExpectACheapComparison(count != nullptr ? std::stoi(count) : 1000);
}

TEST_F(ManyObjects, AScanDoesNotWaitForTrailersThatItHasPassed) {
  Upload(1000);
  const auto fail = [](const Error& error) { ADD_FAILURE() << error.Describe(); };
  wal::RemoteCaches caches{{loop_, objects_, 32 << 10, fail}, {loop_, objects_, 0, fail}};
  const wal::RemoteLog remote(caches, many_);
  const Instant began = loop_.Now();
  for (std::int64_t offset = 0; offset < many_->end_offset(); offset += 10) {
    bool found = false;
    remote.FindExtent(offset, nullptr, [&](const auto& extent) { found = extent.has_value(); });
    ASSERT_TRUE(found || scheduler_.RunUntilTrue([&] { return found; }, 10s));
  }
  EXPECT_LT(loop_.Now() - began, wal::DownloadCache::kKeptMin);
}

// Found by mixed seed 458.
TEST_F(ManyObjects, APartThatIsReadAgainAndAgainGivesWayToAQueuedDownload) {
  Upload(50);
  const auto fail = [](const Error& error) { ADD_FAILURE() << error.Describe(); };
  wal::RemoteCaches caches{{loop_, objects_, 0, fail}, {loop_, objects_, 0, fail}};
  const wal::RemoteLog remote(caches, many_);
  bool read = false;
  remote.ReadTrailer(many_->spans.front(), [](const auto&) {});
  remote.ReadTrailer(many_->spans.back(), [&](const auto& trailer) { read = trailer.has_value(); });
  EXPECT_FALSE(read);
  for (int i = 0; i < 10; ++i) {
    remote.ReadTrailer(many_->spans.front(), [](const auto&) {});
    scheduler_.RunFor(500ms);
  }
  EXPECT_TRUE(read);
}

TEST_F(ManyObjects, ReadAheadLeavesRoomForTheTrailersOfReaders) {
  Upload(50);
  const auto fail = [](const Error& error) { ADD_FAILURE() << error.Describe(); };
  wal::RemoteCaches caches{{loop_, objects_, 16 << 10, fail}, {loop_, objects_, 0, fail}};
  const wal::RemoteLog remote(caches, many_);
  remote.ReadAhead({{.next_offset = 0}}, many_->end_offset());
  scheduler_.RunFor(100ms);
  EXPECT_GT(caches.trailers.bytes(), 8U << 10);
  bool read = false;
  remote.ReadTrailer(many_->spans.back(), [&](const auto& trailer) { read = trailer.has_value(); });
  scheduler_.RunFor(100ms);
  EXPECT_TRUE(read);
}

TEST_F(ManyObjects, AReadAcrossEmptyObjectsCanBeRepeatedFromAFullCache) {
  Upload(15);
  const auto fail = [](const Error& error) { ADD_FAILURE() << error.Describe(); };
  wal::RemoteCaches caches{{loop_, objects_, 12 << 10, fail}, {loop_, objects_, 0, fail}};
  const wal::RemoteLog remote(caches, many_);
  for (const wal::Span& span : std::span(many_->spans).first(12))
    remote.ReadTrailer(span, [](const auto&) {});
  scheduler_.RunFor(wal::DownloadCache::kQueuedMax);
  int reads = 0;
  const auto count = [&](const auto& read) { reads += read ? 1 : 0; };
  remote.Read(120, {}, count);
  scheduler_.RunFor(100ms);
  remote.Read(120, {}, count);
  EXPECT_EQ(reads, 2);
}

TEST_F(ManyObjects, AGapInTheIndexIsReportedAsAReadError) {
  Upload(3);
  many_->spans.erase(many_->spans.begin() + 1);
  shared_.Open(many_).Read(10, {}, [](const auto& read) { EXPECT_FALSE(read.has_value()); });
  EXPECT_EQ(shared_.counters().read_errors, 1U);
}

TEST_F(ManyObjects, AListingBeginsShortlyBeforeTheOldestObject) {
  Upload(3000);
  bucket_.objects.erase(ObjectAt(0), ObjectAt(1500));
  std::string from;
  FindOldestObject(objects_, folder_, KeyBefore(folder_, 0, 29'000),
                   [&](const Result<std::string>& key) { from = key.value(); });
  scheduler_.RunFor(10s);
  EXPECT_LT(from, bucket_.objects.begin()->first);
  EXPECT_GT(from, KeyBefore(folder_, 0, 15'000 - 5'200));
}

}  // namespace kronika::broker::lost_objects_test
