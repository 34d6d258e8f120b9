// TurnMeter: how long a loop's turns take, and what ran in a long one.
//
// On the loop's thread; the loop gives it the times. Invariants:
// 1. A short turn costs a few comparisons. The thread's processor time takes a system call, so it
//    is read once in kCpuEvery at most, and a turn's share may be too high by that much.
// 2. Of a turn that did several things, the one that took longest is the cause.
// 3. A turn above kLong is a warning, once in kWarnEvery; one above kNotable is a debug line.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"

namespace kronika {

struct TurnCause {
  std::string_view what;
  Origin origin = {};  // line 0: none
};

// Not always of the same turn.
struct LongestTurn {
  Duration elapsed{};
  Duration cpu{};
};

class TurnMeter {
 public:
  static constexpr Duration kLong = std::chrono::milliseconds(250);
  static constexpr Duration kNotable = std::chrono::milliseconds(50);
  static constexpr Duration kCpuEvery = std::chrono::milliseconds(10);
  static constexpr Duration kWarnEvery = std::chrono::seconds(10);
  static constexpr Duration kWindow = std::chrono::minutes(1);

  // `cpu_time` is that of the loop's thread.
  explicit TurnMeter(std::function<Duration()> cpu_time) : cpu_time_(std::move(cpu_time)) {}
  // `log` outlives the loop's turning.
  void LogTo(Log& log) { log_ = &log; }

  void Begin(Instant now, TurnCause cause);
  // The turn goes on with something else.
  void Name(Instant now, TurnCause cause);
  void End(Instant now);

  // Of the present window and the one before, so that every scraper sees it and none resets it.
  LongestTurn longest() const;
  std::uint64_t long_turns() const { return long_turns_; }

 private:
  void EndPart(Instant now);
  void Remember(Instant now, LongestTurn turn);
  void Tell(Instant now, LongestTurn turn);

  const std::function<Duration()> cpu_time_;
  Log* log_ = &NullLog();
  Instant turn_began_;
  Instant part_began_;
  TurnCause part_;
  TurnCause longest_part_;
  Duration longest_part_took_{};
  Instant cpu_read_at_;
  Duration cpu_read_ = cpu_time_();
  Instant window_ends_{kWindow};
  LongestTurn in_window_;
  LongestTurn in_window_before_;
  std::uint64_t long_turns_ = 0;
  Rarely warned_{kWarnEvery};
};

}  // namespace kronika
