// ClockDoubt: whether this broker's wall clock may decide what is old enough to be deleted.
//
// Pure but for what it remembers; on the broker's loop. A clock that is wrong for a minute would
// delete for good what nobody wanted to lose; records that stay an hour longer harm nobody.
// 1. A majority of the clocks that are heard now, this one included, agree with it.
// 2. For kSettles after it jumped, against the steady clock, it decides nothing, whoever agrees:
//    brokers of one machine jump together.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"

namespace kronika::broker {

class ClockDoubt {
 public:
  static constexpr std::int64_t kAgreeMs = 60'000;
  static constexpr Duration kSettles = std::chrono::hours(1);

  // To be asked before each decision: a jump is seen between two calls. `ahead_ms`: by how much the
  // clocks of other brokers are ahead of this one. Empty: there is no doubt; else the reason, for
  // people.
  std::string Look(Instant now, std::int64_t wall_ms, const std::vector<std::int64_t>& ahead_ms);

 private:
  struct Reading {
    Instant at;
    std::int64_t wall_ms = 0;
  };
  struct Jump {
    Instant at;
    std::int64_t by_ms = 0;
  };
  std::optional<Reading> last_;
  std::optional<Jump> jump_;
};

}  // namespace kronika::broker
