// Loop: the time, order and background work of one thread: the main loop, a shard or a network
// loop. The real one is runtime/asio_loop.h; tests and the simulator have fake/sim_loop.h.
//
// 1. What belongs to a loop is touched only from that loop, which CheckOnLoop() asserts. Post() is
//    the one call that any thread may make.
// 2. Now() is constant within a turn; thunks posted from one thread run in the order they were
//    posted.
// 3. Nothing run on a loop blocks. Work that may goes to Background(); its `done` runs on the
//    loop, after `work` has run to its end on another thread.
// 4. Timers with equal times fire in the order they were set.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <source_location>
#include <string_view>
#include <utility>

namespace kronika {

using Thunk = std::move_only_function<void()>;
using Duration = std::chrono::nanoseconds;

// A point on the loop's monotonic clock, counted from an arbitrary start.
struct Instant {
  Duration since_start{};
  constexpr auto operator<=>(const Instant&) const = default;
  constexpr Instant operator+(Duration d) const { return {since_start + d}; }
  constexpr Duration operator-(Instant other) const { return since_start - other.since_start; }
};

struct TimerId {
  std::uint64_t value = 0;  // 0 is never a live timer
};

// The line that handed a thunk to the loop, for the log to name if its turn is long.
using Origin = std::source_location;

class Loop {
 public:
  virtual ~Loop() = default;
  virtual Instant Now() const = 0;
  // Milliseconds since 1970. For record times and liveness of people, never for order or safety.
  virtual std::int64_t WallNowMs() const = 0;
  virtual void Post(Thunk thunk, Origin origin = Origin::current()) = 0;
  virtual TimerId RunAt(Instant when, Thunk thunk, Origin origin = Origin::current()) = 0;
  // After Cancel the thunk does not run; cancelling a fired or unknown timer does nothing.
  virtual void Cancel(TimerId id) = 0;
  virtual void Background(Thunk work, Thunk done, Origin origin = Origin::current()) = 0;
  // Says what this turn does from here on, for the log if it is long. `what` outlives the loop.
  virtual void NameTurn(std::string_view what) = 0;
  // After Now(), and at most `period` later. The real loop counts all periods from its start.
  virtual Instant EndOfPeriod(Duration period) const = 0;
  // Whether the caller may use what belongs to this loop: it runs on it, or the loop does not run,
  // as before its start and after its end. Any thread may ask.
  virtual bool IsCurrent() const = 0;

  TimerId RunAfter(Duration delay, Thunk thunk, Origin origin = Origin::current()) {
    return RunAt(Now() + delay, std::move(thunk), origin);
  }
  // For a timer that sets itself again. Those whose periods are multiples of each other then share
  // their wake-ups, which are most of what an idle broker costs. The first run may come early.
  TimerId RunAfterPeriod(Duration period, Thunk thunk, Origin origin = Origin::current()) {
    return RunAt(EndOfPeriod(period), std::move(thunk), origin);
  }
};

// In a test build, ends the process unless `loop.IsCurrent()`. In a release it does nothing.
void CheckOnLoop(const Loop& loop, Origin origin = Origin::current());

}  // namespace kronika
