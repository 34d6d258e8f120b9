// What a partition's leader copies from a mirror's source, and when it stops.
#include "tests/unit/broker/mirror/pull_rig.h"
#include "wal/recompress.h"

namespace kronika::broker::pull_test {
namespace {

using MirrorPull = PullRig;

TEST_F(MirrorPull, SetsNoTimerWithoutAMirror) {
  EXPECT_FALSE(scheduler.Step());
}

TEST_F(MirrorPull, CopiesManyPartitionsAndReportsWhatIsCommitted) {
  source.Write(2);
  Publish(600);
  logs[599].uncommitted = 1;
  Wait();
  EXPECT_EQ(Gather().lag_records, 1);
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, 1200);
  logs[3].leads = false;
  EXPECT_EQ(Gather().lag_records, -1);
}

TEST_F(MirrorPull, ALargeResponseIsReadInStepsAndItsCopiesSurviveErrorsAndPauses) {
  constexpr std::size_t kPartitions = 5 * LinkPuller::kCopiesPerTurn;
  source.partitions = kPartitions;
  Publish(kPartitions);
  Wait();
  source.Write(1);
  source.unlimited = true;
  int lookups_max = 0;
  for (const Instant end = loop.Now() + std::chrono::seconds(1); loop.Now() < end;) {
    lookups = 0;
    ASSERT_TRUE(scheduler.Step());
    lookups_max = std::max(lookups_max, lookups);
  }
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, kPartitions);
  EXPECT_LT(lookups_max, 2 * LinkPuller::kCopiesPerTurn);

  source.reachable = false;
  Wait();
  source.reachable = true;
  link.state = metadata::LinkState::kPaused;
  Publish(kPartitions);
  Wait();
  source.Write(1);
  link.state = metadata::LinkState::kActive;
  Publish(kPartitions);
  Wait(3);
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, 2 * kPartitions);
}

TEST_F(MirrorPull, M1BatchesOfAnEarlierTermAreFetchedAgain) {
  CopyTen();
  logs[0].has_room = false;
  source.Write(5);
  Wait();
  position = {.term = Term{102}, .copied_end = 8, .source_epoch = 5};
  logs[0].has_room = true;
  Wait();
  EXPECT_EQ(position.copied_end, 15);
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, 17);
}

TEST_F(MirrorPull, M2StopsWhenANewSourceLeaderHasReplacedTheTail) {
  CopyTen();
  source.epoch = 6;
  source.epoch_end = source.end = 9;
  source.Write(5);
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
  EXPECT_EQ(position.copied_end, 10);
  EXPECT_TRUE(Warning(MirrorWarning::kStopped).contains("orders-0: the source has lost"));
}

TEST_F(MirrorPull, M2ANewLeaderHereChecksTheSourceTooAndRepeatsItsStop) {
  CopyTen();
  source.found_epoch = 4;
  position.term = Term{102};
  logs[0].has_room = false;
  Wait();
  logs[0].has_room = true;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
}

TEST_F(MirrorPull, M2StopsWhenTheTailIsReplacedWithinAnEpoch) {
  CopyTen();
  source.reachable = false;
  Wait();
  source.end = 8;
  source.Write(5, 'x');
  source.reachable = true;
  Wait(3);
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
  EXPECT_EQ(position.copied_end, 10);
}

TEST_F(MirrorPull, M2ChecksASourceThatRestartedBetweenTwoFetches) {
  CopyTen();
  source.located.clear();
  source.end = 8;
  source.Write(5, 'x');
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
  EXPECT_EQ(position.copied_end, 10);
}

TEST_F(MirrorPull, KeepsARateSoLowThatEveryConnectionExpires) {
  link.bytes_per_second = 100;
  source.idle_max = std::chrono::seconds(5);
  source.Write(20);
  Publish(2);
  Wait(100);
  for (const int number : {0, 1})
    EXPECT_NEAR(static_cast<double>(logs[number].position.copied_end), 5, 1);
}

TEST_F(MirrorPull, M2ANewLeaderComparesOnceBothSidesHaveCommitted) {
  CopyTen();
  position.term = Term{102};
  logs[0].uncommitted = 1;
  source.end = 8;
  source.Write(5, 'x');
  source.unreplicated = 5;
  Wait();
  logs[0].uncommitted = 0;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kNone);
  source.unreplicated = 0;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
  EXPECT_EQ(position.copied_end, 10);
}

TEST_F(MirrorPull, M2APartitionThatWaitsLongForItsTurnIsStillCompared) {
  source.Write(10);
  Publish(300);
  Wait(3);
  link.bytes_per_second = 4000;
  source.located.clear();
  source.end = 8;
  source.Write(5, 'x');
  Publish(300);
  Wait(200);
  for (const auto& [number, each] : logs)
    EXPECT_EQ(each.position.stop, MirrorStop::kDiverged) << number;
}

TEST_F(MirrorPull, M2GoesOnWhereNothingCanBeCompared) {
  const auto goes_on = [&](int seconds = 1) {
    ++source.epoch;
    source.Write(1);
    Wait(seconds);
    return position.stop == MirrorStop::kNone && position.copied_end == source.end;
  };
  CopyTen();
  for (auto* batches : {&source.batches, &logs[0].batches}) {
    batches->erase(source.end - 1);
    EXPECT_TRUE(goes_on());
    for (wal::BatchHeader compacted :
         std::vector<wal::BatchHeader>{{.producer_id = 3, .record_count = 0},
                                       {.last_offset_delta = 1, .record_count = 1},
                                       {.attributes = wal::kDeleteHorizonBit, .record_count = 1}}) {
      compacted.base_offset = source.end - 1 - compacted.last_offset_delta;
      (*batches)[source.end - 1] = wal::MakeBatch(compacted, {});
      EXPECT_TRUE(goes_on());
    }
  }
  source.withheld = source.end - 1;
  EXPECT_FALSE(goes_on(29));
  Wait(3);
  EXPECT_EQ(position.copied_end, source.end);
  source.start = source.end;
  EXPECT_TRUE(goes_on());
  logs[0].reads_hang = true;
  EXPECT_TRUE(goes_on(32));
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, source.end);
}

TEST_F(MirrorPull, M2ALowHighWatermarkCountsOnlyAfterOutOfRange) {
  CopyTen();
  source.epoch = 6;
  source.epoch_end = 10;
  source.unreplicated = 3;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kNone);
  source.end = 8;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kDiverged);
}

TEST_F(MirrorPull, M2WaitsForASourceLeaderThatKnowsTheCopiedEpoch) {
  CopyTen();
  source.Write(1);
  source.epoch = 4;
  Wait();
  source.epoch = 6;
  source.found_epoch = -1;
  Wait(3);
  EXPECT_EQ(position.copied_end, 10);
  source.found_epoch.reset();
  Wait(3);
  EXPECT_EQ(position.copied_end, 11);
}

TEST_F(MirrorPull, M2AnotherTopicIdStopsOnlyWhenItIsConfirmed) {
  source.other_id_once = true;
  CopyTen();
  source.id = IdOf(3);
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kTopicRecreated);
}

TEST_F(MirrorPull, M3OnlyABatchOrTheLogStartProvesAGap) {
  CopyTen();
  source.end = 20;
  Wait();
  EXPECT_EQ(position.copied_end, 10);
  source.start = 15;
  Wait();
  EXPECT_EQ(position.copied_end, 10);
  source.Write(1);
  Wait();
  EXPECT_EQ(position.copied_end, 21);
  EXPECT_TRUE(Warning(MirrorWarning::kLostRecords).contains("lacks 5 records"));
  source.start = source.end = 30;
  logs[0].has_room = false;
  Wait();
  logs[0].has_room = true;
  Wait();
  EXPECT_EQ(position.copied_end, 30);
  source.epoch = 6;
  source.epoch_end = 25;  // among the lost offsets
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kNone);
}

TEST_F(MirrorPull, M3WhatKafkaStreamsPurgesIsNotLost) {
  topic.name = "app-counts-repartition";
  topic.configs = {{"retention.ms", "-1"}};
  CopyTen();
  source.start = source.end = 15;
  source.Write(1);
  Wait();
  EXPECT_EQ(position.copied_end, 16);
  EXPECT_EQ(Warning(MirrorWarning::kLostRecords), "");
  topic.configs = {{"retention.bytes", "1000"}, {"retention.ms", "-1"}};
  Publish();
  Wait();
  EXPECT_TRUE(Warning(MirrorWarning::kLostRecords).contains("lacks 5 records"));
}

// Kafka answers for an epoch that it has deleted with its log start.
TEST_F(MirrorPull, M3ALostTailThatRetentionHidesIsReportedAsLostRecords) {
  CopyTen();
  source.epoch = 6;
  source.end = 8;
  source.Write(10, 'x');
  source.epoch_end = source.start = 15;
  Wait();
  EXPECT_EQ(position.copied_end, 18);
  EXPECT_TRUE(Warning(MirrorWarning::kLostRecords).contains("lacks 5 records"));
}

TEST_F(MirrorPull, M3StopsOnlyForCompactedOffsetsAfterALongLag) {
  const auto stops_after = [&](int outage_seconds, int removed) {
    source.reachable = false;
    source.end += removed;
    source.Write(1);
    Wait(outage_seconds);
    source.reachable = true;
    Wait(12);
    return position.stop == MirrorStop::kTombstonesMissed;
  };
  topic.configs = {{"cleanup.policy", "delete"}, {"delete.retention.ms", "10000"}};
  CopyTen();
  EXPECT_FALSE(stops_after(11, 1));
  topic.configs[0].value = "compact";
  Publish();
  EXPECT_FALSE(stops_after(11, 0));
  EXPECT_FALSE(stops_after(1, 1));
  EXPECT_TRUE(stops_after(11, 1));
}

TEST_F(MirrorPull, M3ANewLeaderKnowsTheLagOfASlowCopy) {
  topic.configs = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "10000"}};
  link.bytes_per_second = 10'000;
  source.Write(200);
  source.batches.erase(150);
  Publish();
  Wait(9);
  EXPECT_EQ(position.stop, MirrorStop::kNone);
  position.term = Term{102};
  Wait(9);
  EXPECT_EQ(position.stop, MirrorStop::kTombstonesMissed);
}

TEST_F(MirrorPull, AProblemIsReportedOnlyIfItLasts) {
  CopyTen();
  source.reachable = false;
  Wait(9);
  EXPECT_EQ(Gather().topics.at(0).partitions.at(0).problem, "");
  Wait(2);
  EXPECT_TRUE(Gather().topics.at(0).partitions.at(0).problem.contains("connection refused"));
}

TEST_F(MirrorPull, AnEndThatTheMetadataHasLostShowsInHealth) {
  position.ended = true;
  Publish();
  Wait(31);
  EXPECT_TRUE(Warning(MirrorWarning::kFailing).contains("has already ended"));
}

TEST_F(MirrorPull, M4PromotionForgetsOwnProducersAlsoUnderALaterLeader) {
  logs[0].leads = false;
  topic.mirror->state = metadata::MirrorState::kPromoted;
  Publish();
  Wait();
  logs[0].leads = true;
  Wait();
  EXPECT_TRUE((logs[0].forgotten == std::vector<metadata::ProducerIdRange>{{0, 7}}));
  EXPECT_FALSE(scheduler.Step());
}

TEST_F(MirrorPull, M4FailoverForgetsAllProducersAndNeedsNoSource) {
  mirrors.SetSource(nullptr);
  topic.mirror->state = metadata::MirrorState::kFailedOver;
  Publish(5000);
  scheduler.RunFor(std::chrono::milliseconds(500));
  EXPECT_TRUE((logs[4999].forgotten == std::vector<metadata::ProducerIdRange>{{0, INT64_MAX}}));
  EXPECT_TRUE(Gather().topics.at(0).partitions.at(4999).ended);
}

TEST_F(MirrorPull, M7StopsWhenTheSourceReachesTheEpochFloor) {
  source.epoch = 99;
  CopyTen();
  source.epoch = 100;
  Wait();
  EXPECT_EQ(position.stop, MirrorStop::kEpochTooHigh);
}

TEST_F(MirrorPull, APausedLinkAndAHiddenTopicCopyNothing) {
  CopyTen();
  link.state = metadata::LinkState::kPaused;
  Publish();
  source.Write(1);
  Wait();
  EXPECT_EQ(position.copied_end, 10);
  EXPECT_TRUE(source.released);
  link.state = metadata::LinkState::kActive;
  Publish();
  Wait();
  topic.hidden.emplace(metadata::Grace());
  Publish();
  source.Write(1);
  Wait();
  EXPECT_EQ(position.copied_end, 11);
}

TEST_F(MirrorPull, SharesItsRateAmongPartitionsAndEstimatesTheTimeLeft) {
  link.bytes_per_second = 20'000;
  source.Write(200);
  Publish(2);
  Wait(10);
  for (const int number : {0, 1})
    EXPECT_NEAR(static_cast<double>(logs[number].position.copied_end), 100, 10);
  EXPECT_NEAR(static_cast<double>(Gather().time_left_ms), 11'000, 3000);
  EXPECT_TRUE(mirrors.InFirstCopy());
  Wait(12);
  EXPECT_FALSE(mirrors.InFirstCopy());
}

TEST_F(MirrorPull, ARateIsSpreadOverManySmallFetches) {
  link.bytes_per_second = 80'000;
  source.Write(1000);
  Publish();
  Wait(5);
  EXPECT_NEAR(static_cast<double>(position.copied_end), 400, 20);
  EXPECT_GT(source.fetches, 150);
}

TEST_F(MirrorPull, HoldsBoundedMemoryAndAStuckPartitionBlocksNoOther) {
  source.Write(5);
  logs[0].has_room = false;
  Publish(50);
  Wait();
  EXPECT_EQ(logs[49].position.copied_end, 5);
  for (auto& [number, each] : logs) each.has_room = false;
  source.sent_bytes = 0;
  source.Write(100);
  Wait(3);
  EXPECT_LE(source.sent_bytes, kMemoryBytes);
}

TEST_F(MirrorPull, PartitionsThatDoNotFitIntoATurnKeepTheirPlace) {
  constexpr int kPartitions = 200;
  Publish(kPartitions);
  Wait();
  source.unlimited = true;
  source.Write(64);
  const auto copied_end = [](const auto& each) { return each.second.position.copied_end; };
  for (const Instant end = loop.Now() + std::chrono::seconds(1); loop.Now() < end;) {
    ASSERT_TRUE(scheduler.Step());
    ASSERT_TRUE(std::ranges::is_sorted(logs, std::ranges::greater(), copied_end));
  }
  EXPECT_EQ(logs[kPartitions - 1].position.copied_end, 64);
}

TEST_F(MirrorPull, PausesBetweenFetchesOnlyWithoutABacklog) {
  source.Write(2000);
  Publish();
  Wait();
  EXPECT_EQ(position.copied_end, 2000);
  source.fetches = 0;
  Wait();
  EXPECT_LE(source.fetches, 41);
}

TEST_F(MirrorPull, AnUnreachableSourceShowsInLagAndHealth) {
  CopyTen();
  EXPECT_EQ(Gather().lag_ms, 0);
  source.reachable = false;
  Wait(29);
  EXPECT_EQ(Warning(MirrorWarning::kFailing), "");
  Wait(2);
  EXPECT_TRUE(Warning(MirrorWarning::kFailing).contains("connection refused"));
  EXPECT_GE(Gather().lag_ms, 31'000);
  source.reachable = true;
  source.end += 5;  // a backlog that has not had its turn yet is no failure
  Wait(3);
  EXPECT_EQ(Warning(MirrorWarning::kFailing), "");
}

TEST_F(MirrorPull, ALogThatTakesNothingShowsInHealth) {
  logs[0].has_room = false;
  source.Write(1);
  Publish();
  Wait(36);
  EXPECT_TRUE(Warning(MirrorWarning::kFailing).contains("does not accept the records"));
}

TEST_F(MirrorPull, ProgressCountsOnlyOnTheController) {
  Publish();
  mirrors.SetProgress(link.id,
                      {.late = {{"orders", 0, 10, 13}}, .hold = OffsetsHold{-2000, "jobs", 1}});
  EXPECT_TRUE(Warning(MirrorWarning::kLateRecords).contains("orders-0: offsets 10 to 12"));
  EXPECT_EQ(Gather().progress.late.size(), 1U);
  admin::MetricsText metrics;
  CollectMirrors(metrics, mirrors.Summaries(), 0);
  const std::string text = metrics.Take();
  EXPECT_TRUE(text.contains("kronika_mirror_late_records{link=\"old\"} 3\n"));
  EXPECT_TRUE(text.contains("held_seconds{link=\"old\",waits_for=\"jobs-1\"} 2\n"));
  is_controller = false;
  EXPECT_EQ(Warning(MirrorWarning::kLateRecords), "");
}

}  // namespace
}  // namespace kronika::broker::pull_test
