// Mirrors whose partitions lie on several shards, behind mailboxes that delay.
#include "tests/unit/broker/mirror/pull_rig.h"

namespace kronika::broker::pull_test {
namespace {

using std::chrono::milliseconds;

// The main shard has no partition, and the four others share them.
class ShardedPull : public PullRig {
 protected:
  ShardedPull() : PullRig(5, milliseconds(3)) {}

  void RunUntil(const std::function<bool()>& condition) {
    const Instant end = loop.Now() + std::chrono::seconds(20);
    while (!condition()) ASSERT_TRUE(loop.Now() < end && scheduler.Step());
  }
  std::int64_t CopiedRecords() const {
    std::int64_t out = 0;
    for (const auto& [number, each] : logs) out += each.position.copied_end;
    return out;
  }
};

TEST_F(ShardedPull, OneFetchServesAllShardsAndReportsCoverThem) {
  source.Write(3);
  Publish(40);
  for (const int number : {0, 1, 2, 3}) logs[number].uncommitted = 1;
  Wait(2);
  EXPECT_EQ(CopiedRecords(), 120);
  EXPECT_EQ(Gather().lag_records, 4);
  EXPECT_EQ(mirrors.Summaries().at(0).totals.lag_records, 4);
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, 120);
  source.fetches = 0;
  Wait();
  EXPECT_LE(source.fetches, 41);
}

TEST_F(ShardedPull, TheRateHoldsForAllShardsTogether) {
  link.bytes_per_second = 40'000;
  source.Write(200);
  Publish(4);
  Wait(10);
  EXPECT_LE(CopiedRecords(), 430);
  EXPECT_GE(CopiedRecords(), 320) << "each fetch loses a round trip to the shards, 3 of 25 ms";
  for (const auto& [number, each] : logs) EXPECT_GT(each.position.copied_end, 50) << number;
}

TEST_F(ShardedPull, TheMemoryHoldsForAllShardsTogetherAlsoDuringOffers) {
  source.Write(5);
  logs[0].has_room = false;
  Publish(50);
  Wait(2);
  EXPECT_EQ(CopiedRecords(), 49 * 5);
  for (auto& [number, each] : logs) each.has_room = false;
  source.sent_bytes = 0;
  source.Write(100);
  Wait(2);
  EXPECT_LE(source.sent_bytes, kMemoryBytes);
}

// The log fails the test if it is offered batches of another term, or for another end.
TEST_F(ShardedPull, M1AResponseNeverReachesTheCopyOfALaterTerm) {
  CopyTen();
  source.round_trip = milliseconds(400);
  source.Write(5);
  const std::size_t sent = source.sent_bytes;
  RunUntil([&] { return source.sent_bytes > sent; });
  position = {.term = Term{102}, .copied_end = 8, .source_epoch = 5};
  Wait(5);
  EXPECT_EQ(position.copied_end, 15);
  EXPECT_EQ(mirrors.Summaries().at(0).copied_records, 17);
}

TEST_F(ShardedPull, M1TheKeyOfARetiredCopyDoesNotFindItsSuccessor) {
  CopyTen();
  const CopyKey first{.partition = {topic.id, 0}, .serial = 1};
  ShardMirrors& shard = shards[map.Of(first.partition)].mirrors;
  EXPECT_NE(shard.FindCopy(first), nullptr);
  position.term = Term{102};
  Wait();
  EXPECT_EQ(shard.FindCopy(first), nullptr);
  EXPECT_NE(shard.FindCopy({first.partition, 2}), nullptr);
}

TEST_F(ShardedPull, M2EveryShardStopsWhenTheTailIsReplaced) {
  source.Write(10);
  Publish(8);
  Wait(2);
  delay_max = milliseconds(300);
  source.located.clear();
  source.end = 8;
  source.Write(5, 'x');
  Wait(20);
  EXPECT_EQ(CopiedRecords(), 80);
  EXPECT_EQ(mirrors.Summaries().at(0).totals.stopped.count, 8);
}

TEST_F(ShardedPull, M4AShardEndsItsOwnMirrorsAndDoesNotWaitForTheOthers) {
  topic.mirror->state = metadata::MirrorState::kFailedOver;
  placed_here = true;
  Publish(8);
  Wait();
  for (int number = 0; number < 8; ++number) EXPECT_TRUE(logs[number].position.ended) << number;
  EXPECT_FALSE(scheduler.Step());
}

TEST_F(ShardedPull, NoCopyIsLostToPausesAndLeaderChangesBetweenMessages) {
  constexpr std::size_t kPartitions = 12;
  source.brokers = 3;
  delay_max = milliseconds(30);
  for (int round = 0; round < 200; ++round) {
    source.Write(1);
    link.state = rng.Chance(0.3) ? metadata::LinkState::kPaused : metadata::LinkState::kActive;
    Publish(kPartitions);
    ++logs[static_cast<std::int32_t>(rng.Below(kPartitions))].position.term.value;
    source.reachable = rng.Chance(0.9);
    scheduler.RunFor(milliseconds(rng.Below(300)));
  }
  source.reachable = false;
  link.state = metadata::LinkState::kPaused;
  Publish(kPartitions);
  Wait(35);
  EXPECT_EQ(Warning(MirrorWarning::kFailing), "");
  source.reachable = true;
  link.state = metadata::LinkState::kActive;
  Publish(kPartitions);
  Wait(30);
  EXPECT_EQ(CopiedRecords(), 200 * kPartitions);
}

TEST(CopySteps, TheCopiesOfAShardThatDoesNotAnswerAreDescribedAgain) {
  using Phase = PartitionCopy::Phase;
  const PartitionCopy::State fetching{.phase = Phase::kFetch};
  std::vector<Result<std::vector<CopyAnswer>>> answers;
  answers.emplace_back(Fail(ErrorCode::kTimedOut, "no answer"));
  answers.emplace_back(std::vector<CopyAnswer>{{{.phase = Phase::kOffer}, {}}, {}});
  const auto stepped = JoinCopyAnswers({{.shard = 3, .state = fetching},
                                        {.shard = 1, .state = fetching},
                                        {.shard = 3, .state = fetching}},
                                       {1, 3}, std::move(answers));
  EXPECT_EQ(stepped.at(0).copy.state.phase, Phase::kOffer);
  EXPECT_EQ(stepped.at(1).copy.state.phase, Phase::kDescribe);
  EXPECT_EQ(stepped.at(2).copy.state.phase, Phase::kOver);
}

}  // namespace
}  // namespace kronika::broker::pull_test
