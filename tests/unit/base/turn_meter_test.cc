// The longest turn, and what the log says of a long one.
#include "base/runtime/turn_meter.h"

#include <gtest/gtest.h>

#include "base/precise_clock.h"
#include "tests/unit/base/world.h"

namespace kronika::turn_meter_test {
namespace {

using std::chrono::milliseconds;

struct Said final : Log {
  bool Enabled(LogLevel) const override { return true; }
  void Write(LogLevel level, std::string text) override {
    (level == LogLevel::kWarn ? warnings : others).push_back(std::move(text));
  }
  std::vector<std::string> warnings;
  std::vector<std::string> others;
};

class Turns : public testing::Test {
 protected:
  Turns() { meter_.LogTo(log_); }
  void Wait(Duration time) { now_ = now_ + time; }
  void Work(Duration time) {
    Wait(time);
    cpu_ += time;
  }
  void Turn(Duration time) {
    meter_.Begin(now_, {"something"});
    Work(time);
    meter_.End(now_);
  }

  Said log_;
  Instant now_;
  Duration cpu_{};
  int cpu_readings_ = 0;
  TurnMeter meter_{[this] {
    ++cpu_readings_;
    return cpu_;
  }};
};

TEST_F(Turns, ALongOneIsBlamedOnItsLongestPart) {
  meter_.Begin(now_, {"a socket"});
  Work(milliseconds(5));
  meter_.Name(now_, {"Metadata"});
  Work(milliseconds(100));
  Wait(milliseconds(200));
  meter_.Name(now_, {"Produce"});
  Work(milliseconds(15));
  meter_.End(now_);
  EXPECT_EQ(log_.warnings,
            std::vector<std::string>{
                "an event loop iteration took 320 ms (120 ms of CPU time) and delayed other work; "
                "300 ms went to Metadata; slow iterations since the last report: 1"});
  EXPECT_EQ(meter_.longest().elapsed, milliseconds(320));
  EXPECT_EQ(meter_.longest().cpu, milliseconds(120));
}

TEST_F(Turns, AllLongOnesAreCountedAndFewAreWarnedOf) {
  Turn(TurnMeter::kNotable);
  EXPECT_TRUE(log_.others.empty());
  Turn(TurnMeter::kLong);
  EXPECT_EQ(log_.others.size(), 1U);
  for (int i = 0; i < 3; ++i) Turn(milliseconds(251));
  Wait(TurnMeter::kWarnEvery);
  Turn(milliseconds(251));
  EXPECT_EQ(meter_.long_turns(), 4U);
  ASSERT_EQ(log_.warnings.size(), 2U);
  EXPECT_TRUE(log_.warnings[1].ends_with("report: 3")) << log_.warnings[1];
}

TEST_F(Turns, TheLongestIsKeptForOneWindowAtLeastAndTwoAtMost) {
  Turn(milliseconds(40));
  Wait(TurnMeter::kWindow);
  Turn(milliseconds(1));
  EXPECT_EQ(meter_.longest().elapsed, milliseconds(40));
  Wait(TurnMeter::kWindow);
  Turn(milliseconds(2));
  EXPECT_EQ(meter_.longest().elapsed, milliseconds(2));
}

TEST_F(Turns, ShortOnesShareAReadingOfTheProcessorTime) {
  cpu_readings_ = 0;
  for (int i = 0; i < 1000; ++i) Turn(std::chrono::microseconds(100));
  EXPECT_EQ(cpu_readings_, 10);
}

TEST(TurnsOfTheRealLoop, ATimerIsNamedByTheLineThatSetIt) {
  Said log;
  AsioWorld world;
  world.asio().turns().LogTo(log);
  bool ran = false;
  const auto work = [&ran] {
    const Instant until = PreciseNow() + TurnMeter::kLong;
    while (PreciseNow() <= until) {
    }
    ran = true;
  };
  const int line = __LINE__ + 1;
  world.loop().RunAfter(milliseconds(1), work);
  ASSERT_TRUE(world.RunUntil([&] { return ran; }));
  ASSERT_EQ(log.warnings.size(), 1U);
  const auto cause = fmt::format("a timer set at turn_meter_test.cc:{};", line);
  EXPECT_TRUE(log.warnings[0].contains(cause)) << log.warnings[0];
}

}  // namespace
}  // namespace kronika::turn_meter_test
