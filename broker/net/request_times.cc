#include "broker/net/request_times.h"

#include <algorithm>

namespace kronika::broker::net {

void LatencyHistogram::Add(Duration duration) {
  // From the front, where most parts of most requests fall.
  std::size_t bucket = 0;
  while (bucket < kBoundsUs.size() && duration > std::chrono::microseconds(kBoundsUs[bucket]))
    ++bucket;
  ++counts[bucket];
  sum_seconds += std::chrono::duration<double>(duration).count();
}

void LatencyHistogram::Add(const LatencyHistogram& other) {
  std::ranges::transform(counts, other.counts, counts.begin(), std::plus());
  sum_seconds += other.sum_seconds;
}

void RequestTimes::Add(const ByApi& others) {
  for (const auto& [api_key, other] : others) {
    ApiTimes& times = by_api_[api_key];
    times.total.Add(other.total);
    for (std::size_t i = 0; i < times.parts.size(); ++i) times.parts[i].Add(other.parts[i]);
  }
}

void RequestTimes::Add(std::int16_t api_key, const RequestMoments& moments, Instant sent) {
  const Instant answered = std::max(moments.handled, moments.answered);
  const std::array<Instant, kRequestParts.size() + 1> borders = {
      moments.read, moments.started, moments.handled, answered, moments.due, sent};
  ApiTimes& times = by_api_[api_key];
  times.total.Add(sent - moments.read);
  for (std::size_t i = 0; i < times.parts.size(); ++i)
    times.parts[i].Add(borders[i + 1] - borders[i]);
}

}  // namespace kronika::broker::net
