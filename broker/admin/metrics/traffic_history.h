// TrafficHistory: the last hour of what clients wrote and read through this broker, and of how long
// their Produce requests took (decision 0048).
//
// Pure; on the broker's loop. It has the topics that TopicTraffic has, and so its bound.
#pragma once

#include <array>
#include <map>

#include "broker/admin/metrics/time_series.h"
#include "broker/model/topic_traffic.h"
#include "broker/net/request_times.h"

namespace kronika::broker {

class TrafficHistory {
 public:
  // In a second: bytes in, records in, bytes out, records out.
  using Rates = std::array<float, 4>;
  // Requests in a second, by the buckets of LatencyHistogram.
  using Latencies = std::array<float, net::LatencyHistogram::kBoundsUs.size() + 1>;

  // `elapsed` is above 0: since the last call, or since the counters began.
  void Sample(Interval now, Duration elapsed, const TopicTraffic& traffic,
              const net::LatencyHistogram& produce);

  const TimeSeries<Rates>& total() const { return total_; }
  const TimeSeries<Latencies>& latencies() const { return latencies_; }
  // Null: it may be among the topics that are counted together.
  const TimeSeries<Rates>* OfTopic(const Uuid& topic) const;

 private:
  struct Topic {
    TopicTraffic::Counts counted;
    TimeSeries<Rates> rates;
  };

  std::map<Uuid, Topic> topics_;
  TopicTraffic::Counts others_;
  net::LatencyHistogram produce_;
  TimeSeries<Rates> total_;
  TimeSeries<Rates> unused_;  // of a topic without traffic: 0 since the first sample
  TimeSeries<Latencies> latencies_;
};

}  // namespace kronika::broker
