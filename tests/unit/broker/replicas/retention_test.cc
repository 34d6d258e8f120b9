// Retention: a leader lets old records go, and decides nothing by a clock or metadata in doubt.
#include "broker/replicas/retention.h"

#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr std::int64_t kHourMs = 3'600'000;

TEST(ClockDoubt, AMajorityOfTheClocksHasToAgree) {
  ClockDoubt doubt;
  EXPECT_EQ(doubt.Look(Instant{}, 0, {}), "") << "a single broker";
  EXPECT_EQ(doubt.Look(Instant{}, 0, {500, -700}), "");
  EXPECT_EQ(doubt.Look(Instant{}, 0, {0, kHourMs}), "") << "the other one is wrong";
  EXPECT_NE(doubt.Look(Instant{}, 0, {-kHourMs, -kHourMs}), "");
  EXPECT_NE(doubt.Look(Instant{}, 0, {-kHourMs}), "") << "one of two is wrong";
}

TEST(ClockDoubt, AClockThatJumpedDecidesNothingForAnHour) {
  ClockDoubt doubt;
  Instant now{};
  std::int64_t wall_ms = 0;
  const auto after = [&](minutes passed, std::int64_t jump_ms) {
    now = now + passed;
    wall_ms += std::chrono::duration_cast<std::chrono::milliseconds>(passed).count() + jump_ms;
    return doubt.Look(now, wall_ms, {0, 0});
  };
  EXPECT_EQ(after(minutes(5), 0), "");
  EXPECT_EQ(after(minutes(5), 2000), "") << "set right by two seconds";
  EXPECT_EQ(after(minutes(5), kHourMs), "this broker's clock jumped by 3600 s");
  EXPECT_NE(after(minutes(50), 0), "");
  EXPECT_EQ(after(minutes(11), 0), "");
  EXPECT_NE(after(minutes(5), -24 * kHourMs), "");
}

class RetentionTest : public ReplicaTest {
 protected:
  void Start() {
    Lead(1);
    partition_->log().SetSettings({.message_bytes_max = 1 << 20,
                                   .segment_bytes = 1 << 20,
                                   .segment_ms = 1'000'000,
                                   .index_interval_bytes = 4096,
                                   .retention_ms = 1000});
    retention_.emplace(Retention::Environment{
        .loop = loop_,
        .log = NullLog(),
        .check_interval_ms = 10'000,
        .allowed = [this] { return allowed_; },
        .old_metadata = [this] { return old_metadata_; },
        .clocks_ahead_ms = [this] { return clocks_; },
        .first_from = [this](GroupId from) -> std::optional<WalkedReplica> {
          if (from.value > passed_over_) return std::nullopt;
          return WalkedReplica{from, from.value == passed_over_ ? &*partition_ : nullptr};
        }});
  }
  // The followers have whatever was proposed by then.
  void PassACheck() {
    scheduler_.RunFor(seconds(5));
    for (int i = 0; i < 2; ++i) {
      scheduler_.RunFor(seconds(3));
      Acknowledge(kSecond, group_->status().last.value);
    }
  }
  std::int64_t log_start() const { return partition_->Status().log_start_offset; }

  std::optional<Retention> retention_;
  std::size_t passed_over_ = 2 * LogWalk::kPerStep;  // so that a check takes several steps
  bool allowed_ = true;
  std::string old_metadata_;
  std::vector<std::int64_t> clocks_{0, 0};
};

TEST_F(RetentionTest, OldRecordsGoAndTheProducerGoesOn) {
  Start();
  Produce(0);
  Produce(1);
  PassACheck();
  EXPECT_EQ(log_start(), 2);
  EXPECT_EQ(retention_->counters().segments, 1U);
  EXPECT_GT(retention_->counters().bytes, 0U);
  Produce(2);
  EXPECT_EQ(log_start(), 2);
}

TEST_F(RetentionTest, NothingGoesWhileSomethingIsInDoubt) {
  Start();
  Produce(0);
  allowed_ = false;
  PassACheck();
  EXPECT_EQ(log_start(), 0) << "an older broker would bring it back";
  allowed_ = true;
  old_metadata_ = "no controller";
  PassACheck();
  EXPECT_EQ(log_start(), 0);
  old_metadata_.clear();
  clocks_ = {-kHourMs, -kHourMs};
  PassACheck();
  EXPECT_EQ(log_start(), 0);
  clocks_ = {0, 0};
  PassACheck();
  EXPECT_EQ(log_start(), 1);
}

}  // namespace
}  // namespace kronika::broker
