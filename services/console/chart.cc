// See chart.h.
#include "services/console/chart.h"

#include <algorithm>
#include <numeric>

namespace kronika::web {

void Chart::Add(const broker::ConsoleRows& points) {
  broker::Interval interval = last_ - broker::kIntervalsKept;
  auto next = points.begin();
  for (std::vector<double>& merged : intervals_) {
    ++interval;
    while (next != points.end() && next->from <= interval) ++next;
    if (next == points.begin()) continue;
    const std::vector<double>& values = std::prev(next)->values;
    merged.resize(std::max(merged.size(), values.size()));
    for (std::size_t i = 0; i < values.size(); ++i)
      merged[i] = merge_ == Merge::kSum ? merged[i] + values[i] : std::max(merged[i], values[i]);
  }
}

Chart::Line Chart::Column(std::size_t column) const {
  Line out;
  for (const auto& values : intervals_)
    out.push_back(column < values.size() ? std::optional(values[column]) : std::nullopt);
  return out;
}

Chart::Line Chart::Quantile(double share, std::span<const std::int64_t> bounds) const {
  const auto of = [&](const std::vector<double>& counts) -> std::optional<double> {
    double rank = share * std::accumulate(counts.begin(), counts.end(), 0.0);
    if (rank <= 0 || counts.size() != bounds.size() + 1) return std::nullopt;
    double lower = 0;
    for (std::size_t i = 0; i < bounds.size(); ++i) {
      const auto upper = static_cast<double>(bounds[i]);
      if (rank <= counts[i]) return lower + (upper - lower) * rank / counts[i];
      rank -= counts[i];
      lower = upper;
    }
    return lower;
  };
  Line out;
  for (const auto& counts : intervals_) out.push_back(of(counts));
  return out;
}

}  // namespace kronika::web
