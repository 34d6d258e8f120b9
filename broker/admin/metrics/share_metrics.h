// The metrics of share groups, in the partitions that this broker leads. Called on the broker's
// loop, at a scrape.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "broker/model/metrics.h"
#include "broker/share/share_counts.h"
#include "broker/share/share_state.h"

namespace kronika::broker {

void CollectShareCounts(admin::MetricsText& out, const ShareCounts& counts, std::size_t sessions);

// Sums up the lag of each group, a partition at a time.
class ShareLags {
 public:
  static constexpr std::size_t kSeriesMax = 1000;  // the groups with the largest lag

  void Add(const ShareState& state, OffsetRange log);
  void Merge(const ShareLags& other);
  void Collect(admin::MetricsText& out) const;

 private:
  std::map<std::string, std::int64_t, std::less<>> lags_;
};

}  // namespace kronika::broker
