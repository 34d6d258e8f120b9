// AgreedClock: the wall clock to date entries with. What one broker appends while its own clock is
// wrong would else be too old for retention when another one leads.
//
//   own clock, and those of the brokers that are heard ──▶ what most of them agree on
//
// On one loop; pure but for the loop's clocks.
// 1. The own clock counts while it is within kAgreeMs of what most clocks say.
// 2. Where no majority agrees (two brokers of three are heard, and differ) the last agreement goes
//    on by the steady clock.
// 3. A broker that has seen no agreement since its start takes over that of a peer. Without one,
//    its own clock counts.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/loop.h"

namespace kronika::raft {

struct PeerClock {
  std::int64_t offset_ms = 0;  // AgreedClock::OffsetOf its wall clock
  bool confirmed = false;      // by the peer's own AgreedClock
};

class AgreedClock {
 public:
  static constexpr std::int64_t kAgreeMs = 60'000;

  explicit AgreedClock(const Loop& loop) : loop_(loop) {}

  // How far a wall clock that shows `wall_ms` now is ahead of the steady clock here.
  std::int64_t OffsetOf(std::int64_t wall_ms) const;
  // Of the brokers that are heard, now and then.
  void Look(const std::vector<PeerClock>& peers);
  // In place of Look(): takes over the agreement of the main loop, whose steady clock is the same.
  void Follow(std::optional<std::int64_t> agreed_offset_ms) {
    agreed_offset_ms_ = agreed_offset_ms;
  }
  std::optional<std::int64_t> agreed_offset_ms() const { return agreed_offset_ms_; }
  std::int64_t NowMs() const;
  bool has_agreement() const { return agreed_offset_ms_.has_value(); }
  // Whether there is an agreement, and a clock that shows `wall_ms` now is within kAgreeMs of it.
  bool IsConfirmed(std::int64_t wall_ms) const;

 private:
  const Loop& loop_;
  std::optional<std::int64_t> agreed_offset_ms_;
};

}  // namespace kronika::raft
