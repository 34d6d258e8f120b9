// FirstCopyThrottle decides how fast a broker may run first copies beside the cluster's own
// producers (docs/decisions/0076). It watches the journal's latency, which those producers wait for
// whether this broker is their leader or a follower. The *baseline* is that latency at the minimum
// rate.
//
// Pure: the caller supplies the time and the samples.
// 1. There is a limit only while producers write to this broker.
// 2. It begins at the minimum, grows while it is used, and is cut when the latency is well above
//    the baseline.
#pragma once

#include <cstdint>
#include <optional>

#include "base/loop.h"

namespace kronika::broker {

struct LocalLoad {
  bool has_producers = false;  // mirrors and internal topics do not count
  // Sums over all writes of all shards' journals so far.
  double write_seconds = 0;
  double write_seconds_squared = 0;
};

class FirstCopyThrottle {
 public:
  static constexpr Duration kWindow = std::chrono::milliseconds(200);

  // `copied_bytes` is a running total. Call it about once per kWindow, or more often.
  void Update(Instant now, const LocalLoad& load, std::uint64_t copied_bytes,
              std::uint64_t rate_min);
  // In bytes per second. Empty while there is no limit.
  std::optional<std::uint64_t> rate() const;

 private:
  struct Sample {
    Instant at;
    LocalLoad load;
    std::uint64_t copied_bytes = 0;
  };

  void Adjust(const Sample& from, const Sample& to, double rate_min);

  std::optional<Sample> window_start_;  // empty while there is no limit
  double rate_ = 0;
  double baseline_seconds_ = 0;
  int baseline_windows_ = 0;
};

}  // namespace kronika::broker
