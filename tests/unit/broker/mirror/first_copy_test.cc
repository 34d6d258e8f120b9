// How a first copy yields to local producers.
#include "tests/unit/broker/mirror/pull_rig.h"

namespace kronika::broker::pull_test {
namespace {

class MirrorPullBesideProducers : public PullRig {
 protected:
  static constexpr double kRateMin = 65'536;

  MirrorPullBesideProducers() {
    has_producers = true;
    const auto next = std::make_shared<metadata::Image>();
    next->broker_configs.Set({"", "mirror.first.copy.min.bytes.per.second"}, "65536");
    image = next;
    source.Write(20'000);
  }
  // The journal's latency rises steeply once the copy exceeds `rate`.
  void SaturateAt(double rate) {
    write_seconds = [this, rate, counted = std::size_t{0}](double seconds) mutable {
      const std::size_t bytes = source.sent_bytes - std::exchange(counted, source.sent_bytes);
      return static_cast<double>(bytes) / seconds > rate ? 0.01 : 0.001;
    };
  }
  double MeasureRate(int seconds) {
    const std::size_t before = source.sent_bytes;
    Wait(seconds);
    return static_cast<double>(source.sent_bytes - before) / seconds;
  }
};

TEST_F(MirrorPullBesideProducers, AFirstCopySettlesBelowTheRateThatSlowsTheJournal) {
  SaturateAt(4 * kRateMin);
  Publish();
  EXPECT_LT(MeasureRate(1), 1.5 * kRateMin);
  Wait(10);
  const double rate = MeasureRate(10);
  EXPECT_GT(rate, 2 * kRateMin);
  EXPECT_LT(rate, 4 * kRateMin);
  EXPECT_TRUE(Gather().throttled);
}

TEST_F(MirrorPullBesideProducers, AFirstCopyRunsFreelyOnceTheProducersStop) {
  SaturateAt(2 * kRateMin);
  Publish();
  Wait(5);
  EXPECT_LT(position.copied_end, 1000);
  has_producers = false;
  Wait(6);
  EXPECT_EQ(position.copied_end, source.end);
  EXPECT_FALSE(Gather().throttled);
}

TEST_F(MirrorPullBesideProducers, AFirstCopyOutrunsASourceThatIsWrittenFasterThanTheMinimum) {
  SaturateAt(2 * kRateMin);
  Publish();
  for (int step = 0; step < 300; ++step) {
    source.Write(100);
    scheduler.RunFor(std::chrono::milliseconds(100));
    // By then the copy has passed the end that the source had at first.
    if (step == 130) {
      EXPECT_TRUE(Gather().throttled);
    }
  }
  EXPECT_EQ(position.copied_end, source.end);
}

TEST_F(MirrorPullBesideProducers, APartitionThatHasCaughtUpStaysCurrentBesideFirstCopies) {
  SaturateAt(2 * kRateMin);
  position.copied_end = source.end;
  Publish(20);
  for (int step = 0; step < 50; ++step) {
    source.Write(10);
    scheduler.RunFor(std::chrono::milliseconds(100));
    EXPECT_GE(position.copied_end, source.end - 50);
  }
  EXPECT_LT(logs[1].position.copied_end, 1500);
}

TEST_F(MirrorPullBesideProducers, AFirstCopyGetsItsRateBehindBusyPartitionsOfItsSession) {
  source.keeps_session = true;
  source.quiet_partition = {1, source.end};
  position.copied_end = source.end;
  write_seconds = [grown = 0.001](double) mutable { return grown *= 2; };
  Publish(2);
  for (int step = 0; step < 5000; ++step) {
    source.Write(2);
    scheduler.RunFor(std::chrono::milliseconds(1));
  }
  EXPECT_GT(logs[1].position.copied_end, 250);
  EXPECT_GE(position.copied_end, source.end - 200);
}

TEST_F(MirrorPullBesideProducers, IdlePartitionsStayInTheirSessionBesideAFirstCopy) {
  source.keeps_session = true;
  for (int number = 1; number < 200; ++number) logs[number].position.copied_end = source.end;
  SaturateAt(2 * kRateMin);
  Publish(200);
  Wait(2);
  source.new_partitions = 0;
  source.fetches = 0;
  const std::int64_t before = position.copied_end;
  Wait(5);
  EXPECT_GT(position.copied_end, before);
  EXPECT_LE(source.new_partitions, static_cast<std::size_t>(source.fetches));
}

TEST_F(MirrorPullBesideProducers, ManyWrittenFirstCopiesKeepTheRateAndStarveNoOther) {
  source.keeps_session = true;
  position.copied_end = source.end;
  Publish(21);
  for (int step = 0; step < 100; ++step) {
    source.Write(1);
    scheduler.RunFor(std::chrono::milliseconds(10));
    EXPECT_GE(position.copied_end, source.end - 10);
  }
  // Twice the growth of twenty partitions, and the rate.
  std::int64_t copied = 0;
  for (int number = 1; number <= 20; ++number) copied += logs[number].position.copied_end;
  EXPECT_NEAR(static_cast<double>(copied), 4000, 500);
}

TEST_F(MirrorPullBesideProducers, TheLastLaneWithABacklogGetsTheWholeRate) {
  source.brokers = 6;
  source.round_trip = std::chrono::milliseconds(40);
  for (int number = 1; number < 6; ++number) logs[number].position.copied_end = source.end;
  SaturateAt(2 * kRateMin);
  Publish(6);
  Wait(2);
  const std::int64_t before = position.copied_end;
  Wait(10);
  EXPECT_GT(position.copied_end - before, 500);
}

TEST_F(MirrorPullBesideProducers, ANewLeaderContinuesAFirstCopyThatHasJustBegun) {
  SaturateAt(2 * kRateMin);
  Publish();
  Wait(1);
  ASSERT_GT(position.copied_end, 0);
  position.term = Term{102};
  Wait(5);
  EXPECT_LT(position.copied_end, 1000);
}

TEST_F(MirrorPullBesideProducers, AResumedFirstCopyYieldsFromItsFirstFetch) {
  SaturateAt(2 * kRateMin);
  Publish();
  Wait(2);
  link.state = metadata::LinkState::kPaused;
  Publish();
  Wait(1);
  EXPECT_FALSE(Gather().throttled);
  link.state = metadata::LinkState::kActive;
  Publish();
  EXPECT_LT(MeasureRate(1), 3 * kRateMin);
}

TEST_F(MirrorPullBesideProducers, ALinkThatKeepsFailingDoesNotCountAsYielding) {
  SaturateAt(2 * kRateMin);
  Publish();
  Wait(2);
  source.reachable = false;
  Wait(35);
  EXPECT_FALSE(Gather().throttled);
}

TEST_F(MirrorPullBesideProducers, ALargeBatchLeavesNoDebtOnceTheProducersStop) {
  source.unlimited = true;
  logs[0].has_room = false;
  Publish();
  Wait();
  source.Write(1);
  logs[0].has_room = true;
  has_producers = false;
  Wait(5);
  EXPECT_EQ(position.copied_end, source.end);
}

TEST_F(MirrorPullBesideProducers, ALinkWithItsOwnRateDoesNotYield) {
  SaturateAt(2 * kRateMin);
  link.bytes_per_second = 500'000;
  Publish();
  EXPECT_NEAR(MeasureRate(10), 500'000, 25'000);
  EXPECT_FALSE(Gather().throttled);
}

TEST_F(MirrorPullBesideProducers, ANewLeaderOfAMirrorThatHadCaughtUpDoesNotYield) {
  SaturateAt(2 * kRateMin);
  position.copied_at_ms = loop.WallNowMs();
  Publish();
  Wait(3);
  EXPECT_EQ(position.copied_end, source.end);
}

}  // namespace
}  // namespace kronika::broker::pull_test
