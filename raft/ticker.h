// Ticker: the one timer of a GroupManager. It turns the time that passes into ticks, and notices
// when the process has stood still. On the manager's loop.
//
// 1. A late timer counts as two ticks at most, so that a gap elects nobody (SAFETY B7).
// 2. While it is *slowed*, it fires once for each heartbeat, with all the ticks of that time.
//    Wake-ups are most of what a shard costs whose groups all sleep.
#pragma once

#include <cstdint>
#include <functional>

#include "raft/manager_environment.h"

namespace kronika::raft {

class Ticker {
 public:
  using OnTicks = std::function<void(std::uint64_t ticks, bool stood_still)>;

  Ticker(Loop& loop, const ManagerOptions& options) : loop_(loop), options_(options) {}

  void Start(OnTicks on_ticks);
  void Stop() { loop_.Cancel(timer_); }
  // After Start(), and before Stop(). The next tick of a timer that is no longer slowed is on time.
  void SetSlowed(bool is_slowed);
  bool is_slowed() const { return is_slowed_; }
  // As GroupManager::StoodStill().
  Duration StoodStill() const { return stood_still_ + Standstill(); }

 private:
  void Arm();
  void Fire();
  // Since the last tick.
  Duration Standstill() const;

  Loop& loop_;
  const ManagerOptions& options_;
  OnTicks on_ticks_;
  TimerId timer_;
  Instant last_tick_;
  Duration stood_still_{};  // until the last tick
  bool is_slowed_ = false;
  bool was_slowed_ = false;  // at some time since the last tick
};

}  // namespace kronika::raft
