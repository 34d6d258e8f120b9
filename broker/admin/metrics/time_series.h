// TimeSeries: the last hour of one value. Only changes are stored, so what stands still takes one
// point.
//
// Pure; one thread. A value holds from its point until the next one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace kronika::broker {

// Intervals are numbered by the wall clock, so that the series of all brokers can be added up.
using Interval = std::int32_t;
inline constexpr std::int64_t kIntervalMs = 10'000;
inline constexpr Interval kIntervalsKept = 360;

constexpr Interval IntervalAt(std::int64_t wall_ms) {
  return static_cast<Interval>(wall_ms / kIntervalMs);
}

template <class Value>
class TimeSeries {
 public:
  struct Point {
    Interval from = 0;
    Value value;
  };

  // A clock that was set back drops the points that now lie ahead.
  void Set(Interval now, const Value& value) {
    while (!points_.empty() && points_.back().from >= now) points_.pop_back();
    const auto recent = std::ranges::upper_bound(points_, now - kIntervalsKept, {}, &Point::from);
    if (recent != points_.begin()) points_.erase(points_.begin(), recent - 1);
    if (points_.empty() || points_.back().value != value) points_.push_back({now, value});
    if (points_.capacity() > 2 * points_.size()) points_.shrink_to_fit();
  }
  // At most kIntervalsKept + 1, the oldest first.
  const std::vector<Point>& points() const { return points_; }

 private:
  std::vector<Point> points_;
};

}  // namespace kronika::broker
