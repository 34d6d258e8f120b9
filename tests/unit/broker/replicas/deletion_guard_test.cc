// Safety rules G1 and C11: each doubt closes the gate, outlasts a restart, and has an end.
#include "broker/replicas/deletion_guard.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker::deletion_guard_test {

using namespace std::chrono_literals;

constexpr std::int64_t kHourMs = 3'600'000;

class DeletionGuardTest : public testing::Test {
 protected:
  DeletionGuardTest() { Restart(); }

  void Restart() {
    auto peers = [this] {
      std::vector<BrokerId> out;
      for (const auto& [peer, answer] : answers_) out.push_back(peer);
      return out;
    };
    auto ask = [this](BrokerId peer, Done<Duration> done) {
      loop_.RunAfter(500ms,
                     [this, peer, done = std::move(done)]() mutable { done(answers_.at(peer)); });
    };
    guard_ = std::make_unique<DeletionGuard>(DeletionGuard::Environment{
        .log = NullLog(),
        .clock = {loop_, kv_, 1h, [this] { return may_store_; }, [this] { return clocks_; }, peers,
                  ask},
        .is_held = [this] { return is_held_; },
        .is_older_copy = [this] { return is_older_copy_; },
        .metadata_age = [this] { return age_; },
        .catch_up = [this](Done<void> done) { questions_.push_back(std::move(done)); }});
  }
  // What the gate allows then.
  std::string After(Duration time) {
    scheduler_.RunFor(time);
    const auto permit = guard_->Check();
    if (!permit) return "nothing";
    return permit->now_ms() ? "all" : "by size";
  }
  void RestartWithClockAhead(std::int64_t ms) {
    After(1min);
    guard_.reset();
    loop_.SetWallClockOffsetMs(ms);
    Restart();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, loop_};
  bool may_store_ = true;
  bool is_held_ = false;
  std::optional<bool> is_older_copy_ = false;
  std::optional<Duration> age_ = 1s;
  std::vector<std::int64_t> clocks_;
  std::map<BrokerId, Result<Duration>> answers_;
  std::vector<Done<void>> questions_;
  std::unique_ptr<DeletionGuard> guard_;
};

TEST_F(DeletionGuardTest, EachDoubtRefusesAtOnceAndIsReportedWhenItLasts) {
  const auto try_with = [this](auto& fact, auto doubtful, Doubt doubt) {
    const auto sound = std::exchange(fact, doubtful);
    EXPECT_EQ(After(0s), "nothing");
    After(5s);
    EXPECT_EQ(guard_->DescribeLastingDoubt(), "");
    After(15s);
    EXPECT_EQ(guard_->lasting_doubt(), doubt);
    fact = sound;
    EXPECT_EQ(After(2s), "all");
    EXPECT_EQ(guard_->lasting_doubt(), Doubt::kNone);
  };
  try_with(is_held_, true, Doubt::kHeld);
  try_with(is_older_copy_, true, Doubt::kOlderCopy);
  try_with(is_older_copy_, std::nullopt, Doubt::kStarting);
  try_with(age_, std::nullopt, Doubt::kMetadata);
  try_with(age_, 4s, Doubt::kMetadata);
}

TEST_F(DeletionGuardTest, OnlyAQuestionThatLeftAfterTheCallConfirms) {
  std::string answers;
  const auto confirm = [&] {
    guard_->Confirm([&](DeletionGate::Answer permit) { answers += permit ? '+' : '-'; });
  };
  const auto answer = [this](const Status& status) { std::exchange(questions_, {}).at(0)(status); };
  for (int i = 0; i < 3; ++i) confirm();
  answer({});
  EXPECT_EQ(answers, "+");
  answer(Fail(ErrorCode::kTimedOut, "no controller"));
  EXPECT_EQ(answers, "+--");
  confirm();
  is_held_ = true;
  answer({});
  EXPECT_EQ(answers, "+---");
}

TEST_F(DeletionGuardTest, AMajorityOfTheClocksHasToAgree) {
  const auto with = [this](std::vector<std::int64_t> clocks) {
    clocks_ = std::move(clocks);
    return After(2s);
  };
  EXPECT_EQ(with({}), "all") << "a single broker";
  EXPECT_EQ(with({500, -700}), "all");
  EXPECT_EQ(with({0, kHourMs}), "all") << "the other one is wrong";
  EXPECT_EQ(with({-kHourMs, -kHourMs}), "by size");
  EXPECT_EQ(with({-kHourMs}), "by size") << "one of two is wrong";
  EXPECT_FALSE(guard_->clock().AnswerPeer());
}

TEST_F(DeletionGuardTest, AJumpPausesForAnHourOfRunningTimeWhoeverVouches) {
  loop_.SetWallClockOffsetMs(2000);
  EXPECT_EQ(After(1min), "all") << "set right by two seconds";
  loop_.SetWallClockOffsetMs(kHourMs);
  EXPECT_EQ(After(0s), "by size");
  EXPECT_EQ(After(30min), "by size");
  EXPECT_TRUE(guard_->DescribeLastingDoubt().contains("jumped by 3598 s"));
  answers_ = {{BrokerId{2}, 0s}};
  Restart();
  EXPECT_EQ(After(29min), "by size");
  EXPECT_EQ(After(3min), "all");
  Restart();
  EXPECT_EQ(After(1s), "all");
}

TEST_F(DeletionGuardTest, AClockThatMovedFarDuringAStopNeedsAPeerOrAnHour) {
  RestartWithClockAhead(20 * kHourMs);
  EXPECT_EQ(After(1s), "all");
  RestartWithClockAhead(50 * kHourMs);
  EXPECT_EQ(After(59min), "by size");
  EXPECT_EQ(After(2min), "all");
  RestartWithClockAhead(40 * kHourMs);
  EXPECT_EQ(After(1s), "by size") << "it went back";
  After(61min);
  answers_ = {{BrokerId{2}, 10min}, {BrokerId{3}, 0s}};
  RestartWithClockAhead(100 * kHourMs);
  EXPECT_EQ(After(1s), "all");
}

TEST_F(DeletionGuardTest, ABrokerWithoutARecordTakesOverThePeersDoubt) {
  may_store_ = false;
  answers_ = {{BrokerId{2}, 10min}, {BrokerId{3}, Fail(ErrorCode::kUnavailable, "no answer")}};
  EXPECT_EQ(After(100ms), "nothing");
  EXPECT_FALSE(guard_->clock().AnswerPeer()) << "it cannot vouch yet";
  EXPECT_EQ(After(9min), "by size");
  EXPECT_EQ(After(2min), "all");
  EXPECT_TRUE(kv_.Scan("")->empty());
}

}  // namespace kronika::broker::deletion_guard_test
