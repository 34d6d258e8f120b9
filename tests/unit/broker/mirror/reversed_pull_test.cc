// Since when a reversed partition lags, which decides whether it may have missed tombstones.
#include "tests/unit/broker/mirror/pull_rig.h"

namespace kronika::broker::pull_test {
namespace {

// A compacted log that ends at offset 10 follows its former mirror.
class ReversedPull : public PullRig {
 protected:
  // The ages are in seconds. As MirrorWriter does, the log dates its lag by its last batch.
  void Reverse(int age_of_last_batch, std::optional<int> age_of_switch) {
    Wait(100);
    const auto before = [this](int seconds) { return loop.WallNowMs() - (1000LL * seconds); };
    topic.configs = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "10000"}};
    topic.mirror->begins_at = {10};
    topic.mirror->switched_at_ms = age_of_switch ? before(*age_of_switch) : -1;
    position.copied_end = 10;
    position.copied_at_ms = position.behind_since_ms = before(age_of_last_batch);
    source.end = 10;
  }
  bool StopsAtACompactedOffset() {
    ++source.end;
    source.Write(1);
    Publish();
    Wait();
    EXPECT_NE(position.copied_end == source.end, position.stop == MirrorStop::kTombstonesMissed);
    return position.stop == MirrorStop::kTombstonesMissed;
  }
};

TEST_F(ReversedPull, M3AQuietLogLagsOnlySinceTheSwitch) {
  Reverse(60, 5);
  EXPECT_FALSE(StopsAtACompactedOffset());
}

TEST_F(ReversedPull, M3ALateAbortMarkerHidesNoLag) {
  Reverse(1, 60);
  EXPECT_TRUE(StopsAtACompactedOffset());
}

TEST_F(ReversedPull, M3TheLastBatchStandsInForAnUnknownSwitch) {
  Reverse(60, std::nullopt);
  EXPECT_TRUE(StopsAtACompactedOffset());
}

TEST_F(ReversedPull, M3TheNextLeaderLearnsTheLagSinceTheSwitch) {
  Reverse(1, 60);
  link.bytes_per_second = 10'000;
  source.Write(200);
  Publish();
  Wait();
  ASSERT_GT(position.copied_end, 10);
  EXPECT_GE(loop.WallNowMs() - position.behind_since_ms, 60'000);
}

}  // namespace
}  // namespace kronika::broker::pull_test
