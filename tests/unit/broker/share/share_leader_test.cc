// What a partition's leader does for a share group: locks, acknowledgements, times, dead letters.
#include "tests/unit/broker/share/share_world.h"

namespace kronika::broker {
namespace {

using enum AckType;
using enum KafkaError;

TEST_F(ShareLeaderTest, AGroupsStartIsCommittedBeforeItsFirstRecord) {
  Produce(3);
  BeginToOpen();
  Produce(2);
  Wait(100);
  ASSERT_EQ(leader_->Find(group_), nullptr);
  Commit();
  FailOver();
  EXPECT_EQ(Fetch(kAnn), "3-4*1");
}

TEST_F(ShareLeaderTest, AnAcceptanceSucceedsOnceItIsCommitted) {
  Open();
  Produce(4);
  EXPECT_EQ(Fetch(kAnn), "0-3*1");
  host_.has_room = false;
  const Outcome accepted = Ack(kAnn, {1, 3});
  Commit();
  EXPECT_EQ(*accepted, std::nullopt);
  host_.has_room = true;
  Wait(10);
  Commit();
  EXPECT_EQ(*accepted, kNone);
  const Outcome lost = Ack(kAnn, {3, 4});
  Wait(10);
  FailOver();
  EXPECT_EQ(*lost, kNotLeaderOrFollower);
  EXPECT_EQ(Fetch(kBob), "0-0*1 3-3*1");
}

TEST_F(ShareLeaderTest, OnlyALaterCommitConfirmsTheLeader) {
  Open();
  Produce(2);
  Fetch(kAnn);
  Ack(kAnn, {0, 1});
  Wait(1);
  const ShareLeader::Mark arrival = leader_->Now();
  Commit();
  EXPECT_FALSE(leader_->CommittedSince(arrival));
  Ack(kAnn, {1, 2});
  Commit();
  EXPECT_TRUE(leader_->CommittedSince(arrival));
}

TEST_F(ShareLeaderTest, ARecordHasOneHolder) {
  Open();
  Produce(6);
  EXPECT_EQ(Fetch(kAnn, 2), "0-1*1");
  EXPECT_EQ(Fetch(kBob, 2), "2-3*1");
  EXPECT_EQ(Fetch(kAnn, 2), "4-5*1");
  EXPECT_EQ(*Ack(kAnn, {0, 3}), kInvalidRecordState);
  leader_->Find(group_)->ReleaseAll(kAnn);
  EXPECT_EQ(Fetch(kAnn), "0-1*2 4-5*2");
}

TEST_F(ShareLeaderTest, ALockEndsUnlessItIsRenewedOrItsRecordAccepted) {
  Open();
  Produce(3);
  Fetch(kAnn);
  Wait(20'000);
  Ack(kAnn, {0, 1});
  EXPECT_EQ(*Ack(kAnn, {1, 2}, kRenew), kNone);
  Wait(10'000);
  EXPECT_EQ(Fetch(kBob), "2-2*2");
  Wait(20'000);
  EXPECT_EQ(Fetch(kBob), "1-1*2");
}

TEST_F(ShareLeaderTest, LateDeliveriesShrinkAndTheLastOneEndsTheRecord) {
  Open();
  Produce(8);
  for (const char* expected : {"0-7*1", "0-7*2", "0-7*3", "0-3*4", "0-0*5", "1-1*5"}) {
    EXPECT_EQ(Fetch(kAnn, 8), expected);
    leader_->Find(group_)->ReleaseAll(kAnn);
  }
  Commit();
  EXPECT_EQ(Lag(), 6);
}

TEST_F(ShareLeaderTest, ADeliveryOfManyBatchesIsHalvedOnce) {
  Open({{"share.delivery.count.limit", "10"}});
  for (int i = 0; i < 16; ++i) Produce(32);
  for (const char* expected : {"0-511*1", "0-511*2", "0-511*3", "0-511*4", "0-511*5", "0-255*6",
                               "0-127*7", "0-63*8", "0-31*9", "0-0*10"}) {
    EXPECT_EQ(Fetch(kAnn, 512), expected);
    leader_->Find(group_)->ReleaseAll(kAnn);
  }
}

TEST_F(ShareLeaderTest, WhatFailedIsHalvedAndComesWithoutOtherRecords) {
  Open();
  Produce(61);
  for (int i = 0; i < 3; ++i) {
    Fetch(kAnn);
    leader_->Find(group_)->ReleaseAll(kAnn);
  }
  Produce(60);
  ShareBudget begun{.records_max = 500, .bytes_max = 1 << 20, .records = 1};
  EXPECT_TRUE(leader_->Find(group_)->Acquire(kAnn, begun).records.ranges.empty());
  EXPECT_EQ(Fetch(kAnn), "0-29*4");
  EXPECT_EQ(Fetch(kAnn), "30-59*4");
  ShareBudget last{.records_max = 500, .bytes_max = 1 << 20};
  leader_->Find(group_)->Acquire(kAnn, last);
  EXPECT_TRUE(last.full()) << "other partitions add nothing";
  EXPECT_EQ(Fetch(kAnn), "61-120*1");
}

TEST_F(ShareLeaderTest, OnlyTheLocksOfOneHolderAreExtended) {
  Open();
  Produce(2);
  Fetch(kAnn, 1);
  Fetch(kBob, 1);
  leader_->Find(group_)->ExtendLocks(kAnn, std::chrono::seconds(10));
  Wait(39'999);
  EXPECT_EQ(Fetch(kBob), "1-1*2");
  Wait(1);
  EXPECT_EQ(Fetch(kBob), "0-0*2");
}

TEST_F(ShareLeaderTest, ADeletedTopicsGroupsRestUntilItComesBack) {
  Open({{"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  Produce(2);
  Fetch(kAnn);
  dead_letters_.is_up = false;
  Ack(kAnn, {0, 1}, kReject);
  WorkOn();
  ASSERT_EQ(broker_.stuck_dead_letters.size(), 1U);
  SetTopicHidden(true);
  EXPECT_TRUE(broker_.stuck_dead_letters.empty());
  EXPECT_EQ(broker_.counts.dead_letters_due + broker_.counts.locked, 0);
  dead_letters_.is_up = true;
  Wait(30'000);
  WorkOn();
  FailOver();
  WorkOn();
  EXPECT_TRUE(dead_letters_.letters.empty());
  SetTopicHidden(false);
  WorkOn();
  EXPECT_EQ(dead_letters_.letters, std::vector<std::string>{"0:-"});
  EXPECT_EQ(Fetch(kAnn), "1-1*1");
}

TEST_F(ShareLeaderTest, AcknowledgementsUnderWayOutliveAShortDeletion) {
  Open({{"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  Produce(3);
  Fetch(kAnn);
  const Outcome accepted = Ack(kAnn, {0, 1});
  Ack(kAnn, {1, 2}, kReject);
  SetTopicHidden(true);
  SetTopicHidden(false);
  EXPECT_EQ(leader_->Find(group_), nullptr);
  WorkOn();
  EXPECT_EQ(*accepted, kNone);
  EXPECT_EQ(dead_letters_.letters, std::vector<std::string>{"1:-"});
  EXPECT_EQ(Fetch(kAnn), "2-2*1");
}

TEST_F(ShareLeaderTest, AStuckRecordHoldsUpNoOther) {
  Open({{"share.partition.max.record.locks", "3"}});
  Produce(1);
  Fetch(kAnn);
  for (std::int64_t next = 1; next < 20; next += 2) {
    Produce(3);
    EXPECT_EQ(Fetch(kBob), std::to_string(next) + "-" + std::to_string(next + 1) + "*1");
    Ack(kBob, {next, next + 2});
  }
}

TEST_F(ShareLeaderTest, BackOffDoublesAlsoOverAFailover) {
  Open(
      {{"kronika.share.retry.backoff.ms", "1000"}, {"kronika.share.retry.backoff.max.ms", "3000"}});
  Produce(1);
  Fetch(kAnn);
  for (const int wait_ms : {1'000, 2'000, 3'000}) {
    Ack(kAnn, {0, 1}, kRelease);
    Commit();
    FailOver();
    Wait(wait_ms - 1);
    EXPECT_EQ(Fetch(kAnn), "");
    Wait(1);
    EXPECT_NE(Fetch(kAnn), "");
  }
}

TEST_F(ShareLeaderTest, AtTheBoundOnlyTheCursorStops) {
  Open({{"kronika.share.unfinished.max", "4"}});
  Produce(10);
  EXPECT_EQ(Fetch(kAnn), "0-3*1");
  Ack(kAnn, {0, 2}, kRelease);
  EXPECT_EQ(Fetch(kAnn), "0-1*2");
  EXPECT_EQ(broker_.counts.stopped_cursors, 1);
  Ack(kAnn, {1, 3});
  EXPECT_EQ(Fetch(kAnn), "4-5*1");
}

TEST_F(ShareLeaderTest, MarkersAndAbortedRecordsEndWithoutAClient) {
  Open({{"share.isolation.level", "read_committed"}});
  const wal::RecordBuilder::Options producer{
      .producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true};
  for (const bool commit : {false, true}) {
    Produce(2, {.value = "v"}, producer);
    host_.Append(
        wal::BuildTransactionMarker({.producer_id = 7, .producer_epoch = 0}, 0, commit, 0));
  }
  host_.aborted = {{7, 0}};
  EXPECT_EQ(Fetch(kAnn), "3-4*1");
  Commit();
  EXPECT_EQ(Lag(), 2);
}

TEST_F(ShareLeaderTest, HeadersDelayExpireAndFilter) {
  host_.offsets.delivery_headers = true;
  Open({{"kronika.share.filter", "for=us"}});
  Wait(5'000);
  const std::int64_t due_ms = loop_.WallNowMs() + 60'000;
  const std::string due = std::to_string(due_ms);
  Produce(1, {.headers = {{"for", "us"}, {wal::kDeliverAtHeader, due}}},
          {.codec = wal::Codec::kZstd});
  Produce(1, {.headers = {{"for", "us"}, {wal::kExpiresAtHeader, "1"}}});
  Produce(1, {.headers = {{"for", "them"}}});
  Produce(1, {.headers = {{"for", "us"}}});
  EXPECT_EQ(Fetch(kAnn), "3-3*1");
  Ack(kAnn, {3, 4});
  Commit();
  EXPECT_EQ(Lag(), 1);
  Wait(static_cast<int>(due_ms - loop_.WallNowMs()) - 1);
  EXPECT_EQ(Fetch(kAnn), "");
  Wait(1);
  EXPECT_EQ(Fetch(kAnn), "0-0*1");
}

TEST_F(ShareLeaderTest, RedeliveriesDoNotKeepTheCursorFromASlowRead) {
  host_.offsets.delivery_headers = true;
  Open({{"share.delivery.count.limit", "100"}});
  Produce(1);
  Fetch(kAnn);
  Ack(kAnn, {0, 1}, kRelease);
  const std::string large(20'000, 'x');
  Produce(1, {.value = large});
  Produce(1, {.value = "v"}, {.codec = wal::Codec::kZstd});
  EXPECT_EQ(Fetch(kAnn), "0-0*2 1-1*1");
  Wait(100);
  Ack(kAnn, {0, 1}, kRelease);
  EXPECT_EQ(Fetch(kAnn), "2-2*1");
  EXPECT_EQ(Fetch(kAnn), "0-0*3");
}

TEST_F(ShareLeaderTest, ADelayHoldsTheCursorAndALifetimeEndsRecords) {
  Open({{"kronika.share.delay.ms", "1000"}, {"kronika.share.ttl.ms", "2000"}});
  Produce(2, {.timestamp = loop_.WallNowMs()});
  Wait(999);
  EXPECT_EQ(Fetch(kAnn), "");
  Wait(1);
  EXPECT_EQ(Fetch(kAnn, 1), "0-0*1");
  Wait(1'000);
  EXPECT_EQ(Fetch(kAnn), "");
  EXPECT_EQ(broker_.counts.expired, 1);
}

TEST_F(ShareLeaderTest, NothingExpiresWhileTheClockIsInDoubt) {
  gate_.trusts_clock = false;
  Open({{"kronika.share.ttl.ms", "1000"}});
  Produce(1, {.timestamp = loop_.WallNowMs() - 5'000});
  EXPECT_EQ(Fetch(kAnn), "0-0*1");
}

TEST_F(ShareLeaderTest, ARecordIsDoneOnlyAfterItsDeadLetter) {
  Open({{"errors.deadletterqueue.copy.record.enable", "true"},
        {"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  const std::string too_large(5'000, 'x');
  Produce(2);
  Produce(1, {.value = too_large});
  Fetch(kAnn);
  dead_letters_.is_up = false;
  Ack(kAnn, {1, 3}, kReject);
  WorkOn();
  EXPECT_EQ(Lag(), 3);
  EXPECT_EQ(broker_.stuck_dead_letters.size(), 1U);
  dead_letters_.is_up = true;
  FailOver();
  WorkOn();
  EXPECT_EQ(dead_letters_.letters, (std::vector<std::string>{"1:v", "2:-"}));
  EXPECT_TRUE(broker_.stuck_dead_letters.empty());
  EXPECT_EQ(Lag(), 1);
}

TEST_F(ShareLeaderTest, AResetEndsLocksOnceAndItsRepetitionNothing) {
  Open();
  Produce(3);
  Fetch(kAnn);
  const Outcome reset = NoOutcome();
  leader_->Reset(group_, {1, 2}, 1, Into(reset));
  EXPECT_EQ(leader_->Find(group_), nullptr);
  Commit();
  EXPECT_EQ(*reset, kNone);
  EXPECT_EQ(Fetch(kBob), "1-2*1");
  leader_->Reset(group_, {1, 2}, 1, Into(reset));
  Commit();
  EXPECT_EQ(Fetch(kAnn), "");
}

TEST_F(ShareLeaderTest, ATransferWaitsBrieflyForAcknowledgements) {
  Open();
  Produce(2);
  Fetch(kAnn, 1);
  EXPECT_FALSE(leader_->PrepareTransfer());
  EXPECT_EQ(Fetch(kBob), "");
  Wait(900);
  EXPECT_TRUE(leader_->PrepareTransfer());
  Wait(600);
  EXPECT_EQ(Fetch(kBob), "1-1*1");
  EXPECT_TRUE(leader_->PrepareTransfer());
  FailOver();
  Fetch(kAnn);
  EXPECT_FALSE(leader_->PrepareTransfer());
  Ack(kAnn, {0, 2});
  Commit();
  EXPECT_TRUE(leader_->PrepareTransfer());
}

TEST_F(ShareLeaderTest, OnlyConfirmedMetadataShowsThatNoDeadLetterIsWanted) {
  Open();
  Produce(1);
  Fetch(kAnn);
  gate_.is_open = false;
  Ack(kAnn, {0, 1}, kReject);
  WorkOn();
  EXPECT_EQ(Lag(), 1);
  gate_.is_open = true;
  gate_.confirm = [this] {
    Configure({{"errors.deadletterqueue.topic.name", "dlq.jobs"}});
    return true;
  };
  WorkOn();
  EXPECT_EQ(dead_letters_.letters, std::vector<std::string>{"0:-"});
}

TEST_F(ShareLeaderTest, ARecordThatAStaleLimitExhaustedIsDeliveredAgain) {
  Open({{"share.delivery.count.limit", "2"}});
  Produce(2);
  gate_.is_open = false;
  Fetch(kAnn);
  Ack(kAnn, {1, 2}, kReject);
  Ack(kAnn, {0, 1}, kRelease);
  EXPECT_EQ(Fetch(kAnn), "0-0*2");
  Ack(kAnn, {0, 1}, kRelease);
  EXPECT_EQ(Fetch(kAnn), "");
  Configure({{"share.delivery.count.limit", "5"}});
  gate_.is_open = true;
  WorkOn();
  EXPECT_EQ(Lag(), 1);
  EXPECT_EQ(Fetch(kAnn), "0-0*3");
}

TEST_F(ShareLeaderTest, AStaleFilterOrTimeToLiveEndsNothing) {
  Open({{"kronika.share.ttl.ms", "1000"}});
  gate_.is_open = false;
  Produce(1, {.timestamp = loop_.WallNowMs() - 5'000});
  Produce(1, {.timestamp = loop_.WallNowMs()});
  EXPECT_EQ(Fetch(kAnn), "1-1*1");
  Configure({{"kronika.share.filter", "kind=other"}});
  Produce(1);
  EXPECT_EQ(Fetch(kAnn), "");
  Configure({});
  WorkOn();
  EXPECT_EQ(Fetch(kAnn), "0-0*1 2-2*1");
}

TEST_F(ShareLeaderTest, ARecordInASilentStoreHoldsUpNoLocalOne) {
  Open();
  Produce(1);
  Fetch(kAnn);
  Ack(kAnn, {0, 1}, kRelease);
  Produce(2);
  host_.offsets.local_start = 1;
  host_.store_is_silent = true;
  EXPECT_EQ(Fetch(kAnn), "");
  Wait(1'000);
  EXPECT_EQ(Fetch(kAnn), "1-2*1");
  host_.store_is_silent = false;
  Wait(1'000);
  EXPECT_EQ(Fetch(kAnn), "0-0*2");
}

TEST_F(ShareLeaderTest, TheCursorPassesALostObjectWhoseRecordsStayUnfinished) {
  Open();
  for (int i = 0; i < 2; ++i) Produce(2);
  host_.offsets.local_start = 4;
  host_.lost = {0, 2};
  EXPECT_EQ(Fetch(kAnn), "2-3*1");
  Ack(kAnn, {2, 4});
  Commit();
  FailOver();
  host_.lost = {};
  EXPECT_EQ(Fetch(kAnn), "0-1*1");
}

TEST_F(ShareLeaderTest, ALetterWhoseRecordIsLostHoldsUpNoOther) {
  Open({{"errors.deadletterqueue.copy.record.enable", "true"},
        {"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  for (int i = 0; i < 2; ++i) Produce(1);
  Fetch(kAnn);
  host_.offsets.local_start = 1;
  host_.lost = {0, 1};
  Ack(kAnn, {0, 2}, kReject);
  WorkOn();
  EXPECT_EQ(dead_letters_.letters, std::vector<std::string>{"1:v"});
  EXPECT_EQ(Lag(), 1);
}

TEST_F(ShareLeaderTest, ASecondOpeningWaitsForTheCommitOfTheFirst) {
  BeginToOpen();
  const Outcome second = NoOutcome();
  leader_->Open(group_, [](ShareOpeningDone) { ADD_FAILURE() << "asked again"; }, Into(second));
  EXPECT_EQ(*second, std::nullopt);
  Commit();
  EXPECT_EQ(*second, kNone);
}

TEST_F(ShareLeaderTest, OnlyTheFirstBatchMayExceedTheByteLimit) {
  Open();
  Produce(1);
  Produce(1);
  ShareBudget budget{.records_max = 500, .bytes_max = 1};
  leader_->Find(group_)->Acquire(kAnn, budget);
  EXPECT_EQ(Fetch(kBob), "1-1*1");
}

TEST_F(ShareLeaderTest, TheAgeOfAnUnreadableRecordIsUnknown) {
  Open();
  Produce(1);
  host_.lost = {0, 1};
  std::optional<LagParts> lag;
  leader_->DescribeLag(group_, [&](LagParts parts) { lag = parts; });
  EXPECT_EQ(lag.value().oldest_age_ms, -1);
}

TEST_F(ShareLeaderTest, AConfirmationAfterTheEndOfTheTermDescribesNothing) {
  Thunk confirm;
  host_.delay_confirmation = [&](Thunk end) { confirm = std::move(end); };
  KafkaError error = kNone;
  leader_->Describe(group_, false, [&](const ShareProgress& progress) { error = progress.error; });
  FailOver();
  confirm();
  EXPECT_EQ(error, kNotLeaderOrFollower);
}

TEST_F(ShareLeaderTest, AnOpeningWaitsForTheCommitOfAReset) {
  Open();
  leader_->Reset(group_, {1, 2}, 0, [](KafkaError) {});
  const Outcome opened = NoOutcome();
  leader_->Open(group_, [](ShareOpeningDone) {}, Into(opened));
  Commit();
  EXPECT_EQ(*opened, kNone);
}

TEST_F(ShareLeaderTest, AWaitingFetchIsWokenOnlyForRecords) {
  struct Waiter final : ShareWaiter {
    void Wake() override { woken = true; }
    bool woken = false;
  } waiter;
  Open();
  Produce(2);
  Fetch(kAnn);
  leader_->Find(group_)->Join(waiter);
  Ack(kAnn, {0, 1});
  EXPECT_FALSE(waiter.woken);
  Ack(kAnn, {1, 2}, kRelease);
  EXPECT_TRUE(waiter.woken);
}

}  // namespace
}  // namespace kronika::broker
