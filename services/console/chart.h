// Chart: the last hour of some values, put together from the time series of several brokers.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/console/console_query.h"

namespace kronika::web {

class Chart {
 public:
  // For each interval, the oldest first; none: no broker knows it.
  using Line = std::vector<std::optional<double>>;
  enum class Merge : std::uint8_t { kSum, kMax };

  Chart(broker::Interval last, Merge merge) : last_(last), merge_(merge) {}

  // One broker's points. Its newest holds to the end, so a clock that is behind makes no dip.
  void Add(const broker::ConsoleRows& points);
  Line Column(std::size_t column) const;
  // Where the values are the buckets of a histogram with these upper ends, and one for the rest.
  // Linear inside a bucket, as Prometheus's histogram_quantile().
  Line Quantile(double share, std::span<const std::int64_t> bounds) const;

 private:
  const broker::Interval last_;
  const Merge merge_;
  std::vector<std::vector<double>> intervals_{broker::kIntervalsKept};
};

}  // namespace kronika::web
