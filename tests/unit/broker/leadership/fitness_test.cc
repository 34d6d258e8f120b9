// When a broker counts as unfit, and where its leaderships go then.
#include <algorithm>
#include <functional>
#include <vector>

#include "tests/unit/broker/leadership/leader_moves.h"

namespace kronika::broker {
namespace {

TEST_F(LeaderMoves, ASlowBrokerLeadsOnlyWhereNoFitterOneCanUntilItRecovers) {
  for (auto& node : nodes_) node->returns.Start();
  At(1).write_time = milliseconds(1500);
  const auto led = [&] { return std::ranges::count(Leaders(), 1); };
  ASSERT_TRUE(RunUntil([&] { return led() == 0; }, seconds(20)));
  EXPECT_FALSE(RunUntil([&] { return led() > 0; }, seconds(20)));
  ASSERT_EQ(At(3).fitness.Unfit().size(), 1U);
  EXPECT_TRUE(At(3).fitness.Unfit()[0].text.starts_with("broker 1 has a slow disk"));
  At(2).room = At(3).room = raft::DiskRoom::kLow;
  ASSERT_TRUE(RunUntil([&] { return led() == kPartitions; }, seconds(3)));
  At(2).room = At(3).room = raft::DiskRoom::kEnough;
  ASSERT_TRUE(RunUntil([&] { return led() == 0; }, seconds(3)));
  At(1).write_time = milliseconds(3);
  EXPECT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(40)));
}

TEST_F(LeaderMoves, NeitherOneStallNorDisksThatAreAllSlowMakeABrokerUnfit) {
  At(1).write_time = seconds(60);
  EXPECT_TRUE(AllStayFit(seconds(13)));
  At(1).write_time = milliseconds(3);
  EXPECT_TRUE(AllStayFit(seconds(15)));
  for (auto& node : nodes_) node->write_time = milliseconds(430 * node->self.value);
  EXPECT_TRUE(AllStayFit(seconds(30)));
  for (auto& node : nodes_) node->write_time = milliseconds(3);
  EXPECT_TRUE(AllStayFit(seconds(20)));
}

TEST_F(LeaderMoves, ABrokerWithoutTheBucketGivesUpOnlyTieredPartitions) {
  for (auto& node : nodes_) node->returns.Start();
  At(1).SetBucket(BucketAccess::kFails);
  At(2).SetBucket(BucketAccess::kUnknown);
  const std::vector relieved{3, 2, 3, 1, 2, 3};
  ASSERT_TRUE(RunUntil([&] { return Leaders() == relieved; }, seconds(15)));
  EXPECT_FALSE(RunUntil([&] { return Leaders() != relieved; }, seconds(20)));
  At(1).SetBucket(BucketAccess::kWorks);
  EXPECT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(10)));
}

TEST_F(LeaderMoves, AnOutageOfTheStoreMovesNothingThoughOneBrokerSeesItFirstAndLast) {
  At(1).SetBucket(BucketAccess::kFails);
  EXPECT_TRUE(AllStayFit(seconds(6)));
  for (const BucketAccess access : {BucketAccess::kFails, BucketAccess::kWorks}) {
    At(2).SetBucket(access);
    At(3).SetBucket(access);
    EXPECT_TRUE(AllStayFit(seconds(access == BucketAccess::kFails ? 30 : 18)));
  }
}

TEST_F(LeaderMoves, ALeaderThatAloneStaysWithoutTheBucketAfterAnOutageHandsOver) {
  for (auto& node : nodes_) node->SetBucket(BucketAccess::kFails);
  ASSERT_TRUE(AllStayFit(seconds(5)));
  ASSERT_EQ(LeaderOf(kTiered), BrokerId{1});
  At(2).SetBucket(BucketAccess::kWorks);
  EXPECT_TRUE(RunUntil([&] { return LeaderOf(kTiered) == BrokerId{2}; }, seconds(24)));
}

TEST_F(LeaderMoves, ABucketThatRefusesAllUploadsIsTriedOnceByEachReplica) {
  for (int second = 0; second < 60; ++second) {
    for (auto& node : nodes_)
      node->symptoms.bucket_problem = LeaderOf(kTiered) == node->self ? "over quota" : "";
    scheduler_.RunFor(seconds(1));
  }
  std::uint64_t transfers = 0;
  for (auto& node : nodes_)
    transfers += node->transfers.counters().completed[std::to_underlying(TransferReason::kUnfit)];
  EXPECT_EQ(transfers, 2U);
}

TEST_F(LeaderMoves, AWriteThatWaitsForRoomHandsOverAndDoesNotHang) {
  At(1).symptoms.free_bytes = 0;
  ASSERT_TRUE(RunUntil([&] { return std::ranges::count(Leaders(), 1) == 0; }, seconds(2)));
  At(1).symptoms.free_bytes = 8 << 20;
  At(1).symptoms.segment_write_overdue = true;
  At(1).write_time = seconds(1000);
  const auto hangs = [&] { return At(2).fitness.Of(BrokerId{1}).Hangs(); };
  EXPECT_FALSE(RunUntil(hangs, seconds(30)));
  At(1).symptoms.free_bytes = 1 << 30;
  ASSERT_TRUE(RunUntil(hangs, seconds(6)));
  EXPECT_EQ(At(2).fitness.Unfit().size(), 2U) << "the journal and the segments";
  EXPECT_TRUE(At(2).fitness.WhyHanging(BrokerId{1}).starts_with("broker 1 serves no clients"))
      << "commands know a hanging broker by these words";
  At(1).symptoms.segment_write_overdue = false;
  At(1).write_time = milliseconds(3);
  EXPECT_TRUE(RunUntil([&] { return At(2).fitness.Unfit().empty(); }, seconds(6)));
}

// The samples of a broker whose one peer writes quickly.
class JournalSamples : public testing::Test {
 protected:
  // `journals` makes each sample.
  void Run(Duration time, const std::function<std::vector<JournalSample>()>& journals) {
    for (const Instant end = now_ + time; now_ < end; ++writes_) {
      now_ = now_ + FitnessJudge::kPeriod;
      judge_.AddSample({.journals = journals()}, {{BrokerId{2}, {.write_time = milliseconds(3)}}},
                       now_);
    }
  }
  // The shard saw a write of that age, `delay` ago.
  JournalSample Seen(Duration age, Duration delay = {}) const {
    return {.at = now_ + -delay, .write_since = now_ + -(delay + age), .writes = writes_};
  }

  Instant now_ = Instant() + seconds(1);
  std::uint64_t writes_ = 0;
  FitnessJudge judge_;
};

TEST_F(JournalSamples, TheAgeOfAStatusIsNoAgeOfAWrite) {
  Run(seconds(30), [&] { return std::vector{Seen(milliseconds(1), milliseconds(200))}; });
  EXPECT_EQ(judge_.report().write_time, milliseconds(2));
  EXPECT_FALSE(judge_.HasSymptoms());
}

TEST_F(JournalSamples, ASilentShardIsNeitherASlowNorAHangingDisk) {
  Run(seconds(1), [&] { return std::vector{Seen(milliseconds(150))}; });
  const JournalSample last = Seen(milliseconds(150));
  Run(seconds(30), [&] { return std::vector{last}; });
  EXPECT_FALSE(judge_.HasSymptoms());
}

TEST_F(JournalSamples, OneJournalOfSeveralMakesTheBrokerSlowOrHang) {
  Run(seconds(15), [&] { return std::vector{Seen(milliseconds(1)), Seen(milliseconds(400))}; });
  EXPECT_TRUE(judge_.report().reasons.Has(UnfitReason::kSlowDisk));
  EXPECT_EQ(judge_.report().write_time, milliseconds(800));
  Run(seconds(5), [&] { return std::vector{Seen(milliseconds(1)), Seen(seconds(11))}; });
  EXPECT_TRUE(judge_.report().reasons.Has(UnfitReason::kJournalHangs));
}

}  // namespace
}  // namespace kronika::broker
