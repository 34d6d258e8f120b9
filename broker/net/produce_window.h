// ProduceWindow: how much one principal may have in unanswered Produce requests, so that it builds
// no queue in front of other principals' records. Journal and replication keep arrival order.
//
// Pure. A round ends when a request is answered that began in it.
// 1. The window shrinks when even the fastest request of a round was delayed, and otherwise grows
//    while it is used up. So a slow network, or one slow partition, does not shrink it.
// 2. Delay is measured against the fastest request of a period. Each period begins with the
//    smallest window, so that no standing queue is taken for the normal time.
// Source: Nichols and Jacobson, "Controlling Queue Delay"; BBR's probing for the round-trip time.
#pragma once

#include <cstddef>

#include "base/loop.h"

namespace kronika::broker::net {

class ProduceWindow {
 public:
  // A request costs brokers about as much as so many more bytes.
  static constexpr std::size_t kRequestOverheadBytes = 12 << 10;
  static constexpr std::size_t kBytesMin = 192 << 10;
  static constexpr Duration kPeriod = std::chrono::seconds(10);

  bool is_full() const { return in_flight_ >= bytes_max_; }
  void Add(std::size_t request_bytes);
  void Remove(std::size_t request_bytes) { in_flight_ -= request_bytes + kRequestOverheadBytes; }
  // Takes the times of a request that was answered. Half the normal time is tolerated, too.
  void Measure(Instant started, Instant answered, Duration delay_max);

 private:
  void BeginPeriod(Instant now);

  std::size_t in_flight_ = 0;
  std::size_t bytes_max_ = kBytesMin;
  bool used_up_ = false;  // in this round
  Instant round_began_;
  Instant period_began_;
  Duration round_fastest_ = Duration::max();
  Duration period_fastest_ = Duration::max();
};

}  // namespace kronika::broker::net
