// See produce_window.h.
#include "broker/net/produce_window.h"

#include <algorithm>

namespace kronika::broker::net {

void ProduceWindow::Add(std::size_t request_bytes) {
  in_flight_ += request_bytes + kRequestOverheadBytes;
  used_up_ = used_up_ || is_full();
}

void ProduceWindow::BeginPeriod(Instant now) {
  bytes_max_ = kBytesMin;
  period_began_ = round_began_ = now;
  period_fastest_ = round_fastest_ = Duration::max();
}

void ProduceWindow::Measure(Instant started, Instant answered, Duration delay_max) {
  if (answered - period_began_ > kPeriod) return BeginPeriod(answered);
  round_fastest_ = std::min(round_fastest_, answered - started);
  if (started < round_began_) return;
  period_fastest_ = std::min(period_fastest_, round_fastest_);
  if (round_fastest_ - period_fastest_ > std::max(delay_max, period_fastest_ / 2)) {
    bytes_max_ = std::max(kBytesMin, bytes_max_ / 2);
  } else if (used_up_) {
    bytes_max_ += bytes_max_ / 4;
  }
  used_up_ = false;
  round_began_ = answered;
  round_fastest_ = Duration::max();
}

}  // namespace kronika::broker::net
