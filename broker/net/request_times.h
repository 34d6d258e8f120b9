// RequestTimes: how long the requests of all connections took, by API and in five parts.
//
//   read ─queue─▶ started ─local─▶ handled ─remote─▶ answered ─response_queue─▶ due ─send─▶ sent
//
// One loop. Invariants:
// 1. The parts of a request add up to its total.
// 2. A request that ends with its connection is not counted. So only keys that are served get an
//    entry, whatever clients send.
// 3. Only the first request of an API, and the first after Take(), allocates.
// Source: the parts of Kafka's RequestMetrics.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "base/loop.h"

namespace kronika::broker::net {

struct LatencyHistogram {
  // The upper ends of the buckets, each included. One more bucket takes the rest.
  static constexpr std::array<std::int64_t, 17> kBoundsUs = {
      100,     250,     500,     1'000,     2'500,     5'000,     10'000,     25'000,    50'000,
      100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 30'000'000};

  void Add(Duration duration);
  void Add(const LatencyHistogram& other);

  std::array<std::uint64_t, kBoundsUs.size() + 1> counts = {};
  double sum_seconds = 0;  // nanoseconds would overflow: 20,000 consumers wait 292 years in 6 days
};

struct RequestMoments {
  Instant read;      // its last byte came from the socket
  Instant started;   // its handler was called
  Instant handled;   // the handler returned
  Instant answered;  // its outcome was there, perhaps before the handler returned
  Instant due;       // the earlier replies were out of its way
};

inline constexpr std::array<std::string_view, 5> kRequestParts = {"queue", "local", "remote",
                                                                  "response_queue", "send"};

struct ApiTimes {
  LatencyHistogram total;
  std::array<LatencyHistogram, kRequestParts.size()> parts;
};

class RequestTimes {
 public:
  using ByApi = std::map<std::int16_t, ApiTimes>;

  explicit RequestTimes(std::function<Instant()> clock) : clock_(std::move(clock)) {}

  Instant Now() const { return clock_(); }
  // `sent`: the socket has taken the reply's last byte.
  void Add(std::int16_t api_key, const RequestMoments& moments, Instant sent);
  const ByApi& by_api() const { return by_api_; }
  // These two carry the times of a network loop over to the main loop's.
  ByApi Take() { return std::exchange(by_api_, {}); }
  void Add(const ByApi& others);

 private:
  const std::function<Instant()> clock_;
  ByApi by_api_;
};

}  // namespace kronika::broker::net
