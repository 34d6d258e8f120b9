// See traffic_history.h.
#include "broker/admin/metrics/traffic_history.h"

namespace kronika::broker {

void TrafficHistory::Sample(Interval now, Duration elapsed, const TopicTraffic& traffic,
                            const net::LatencyHistogram& produce) {
  const float seconds = std::chrono::duration<float>(elapsed).count();
  const auto rate = [seconds](std::uint64_t& before, std::uint64_t count) {
    // The counts of a topic that was deleted and brought back may have begun again.
    const std::uint64_t more = count >= before ? count - before : count;
    before = count;
    return static_cast<float>(more) / seconds;
  };
  Rates sum{};
  const auto take = [&](TopicTraffic::Counts& before, const TopicTraffic::Counts& counts) {
    const Rates rates{rate(before.produced_bytes, counts.produced_bytes),
                      rate(before.produced_records, counts.produced_records),
                      rate(before.fetched_bytes, counts.fetched_bytes),
                      rate(before.fetched_records, counts.fetched_records)};
    for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += rates[i];
    return rates;
  };
  std::erase_if(topics_, [&](const auto& each) { return !traffic.topics().contains(each.first); });
  for (const auto& [id, counts] : traffic.topics()) {
    const auto [topic, is_new] = topics_.try_emplace(id);
    if (is_new) topic->second.rates = unused_;
    topic->second.rates.Set(now, take(topic->second.counted, counts));
  }
  take(others_, traffic.others());
  total_.Set(now, sum);
  unused_.Set(now, {});
  Latencies latencies{};
  for (std::size_t i = 0; i < latencies.size(); ++i)
    latencies[i] = rate(produce_.counts[i], produce.counts[i]);
  latencies_.Set(now, latencies);
}

const TimeSeries<TrafficHistory::Rates>* TrafficHistory::OfTopic(const Uuid& topic) const {
  if (const auto found = topics_.find(topic); found != topics_.end()) return &found->second.rates;
  return topics_.size() < TopicTraffic::kTopicsMax ? &unused_ : nullptr;
}

}  // namespace kronika::broker
