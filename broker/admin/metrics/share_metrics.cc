// See share_metrics.h.
#include "broker/admin/metrics/share_metrics.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kronika::broker {
namespace {

constexpr admin::MetricFamily kShareRecords{
    "kronika_share_records_total", admin::MetricType::kCounter,
    "Share group records by delivery event; a record may count more than once."};
constexpr admin::MetricFamily kShareUnfinished{
    "kronika_share_unfinished_records", admin::MetricType::kGauge,
    "Share group records that are locked by a member, delayed, or waiting to be written to a "
    "dead-letter topic."};
constexpr admin::MetricFamily kShareLag{
    "kronika_share_group_lag", admin::MetricType::kGauge,
    "Records that a share group has not finished, in the partitions that this broker leads."};

}  // namespace

void CollectShareCounts(admin::MetricsText& out, const ShareCounts& counts, std::size_t sessions) {
  using Labelled = std::pair<std::string_view, std::int64_t>;
  out.Gauge("kronika_share_sessions", sessions, "Share consumers that this broker serves.");
  out.Family(kShareRecords);
  for (const auto& [event, count] :
       {Labelled{"delivered", counts.delivered}, Labelled{"accepted", counts.accepted},
        Labelled{"released", counts.released}, Labelled{"rejected", counts.rejected},
        Labelled{"lock_expired", counts.lock_expired}, Labelled{"exhausted", counts.exhausted},
        Labelled{"delayed", counts.delayed}, Labelled{"expired", counts.expired},
        Labelled{"filtered", counts.filtered},
        Labelled{"deleted_unfinished", counts.deleted_unfinished}})
    out.Sample({{"event", event}}, static_cast<double>(count));
  out.Family(kShareUnfinished);
  for (const auto& [state, count] :
       {Labelled{"locked", counts.locked}, Labelled{"waiting", counts.waiting},
        Labelled{"dead_letter_due", counts.dead_letters_due}})
    out.Sample({{"state", state}}, static_cast<double>(count));
  out.Gauge("kronika_share_partitions_stopped", counts.stopped_cursors,
            "Share-partitions that have reached the limit of unfinished records.");
  out.Counter("kronika_share_dead_letters_total", counts.dead_letters,
              "Records written to dead-letter topics.");
  out.Counter("kronika_share_dead_letters_without_record_total", counts.dead_letters_without_record,
              "Dead letters whose record was too large to be copied, or compacted away.");
  out.Counter("kronika_share_dead_letter_failures_total", counts.dead_letter_failures,
              "Failed writes to dead-letter topics; they are retried.");
}

void ShareLags::Add(const ShareState& state, OffsetRange log) {
  for (const auto& [group, progress] : state.groups()) lags_[group] += progress.Lag(log);
}

void ShareLags::Merge(const ShareLags& other) {
  for (const auto& [group, lag] : other.lags_) lags_[group] += lag;
}

void ShareLags::Collect(admin::MetricsText& out) const {
  std::vector<std::pair<std::int64_t, std::string_view>> largest;
  largest.reserve(lags_.size());
  for (const auto& [group, lag] : lags_) largest.emplace_back(lag, group);
  std::ranges::sort(largest, std::greater());
  largest.resize(std::min(largest.size(), kSeriesMax));
  out.Family(kShareLag);
  for (const auto& [lag, group] : largest) out.Sample({{"group", group}}, static_cast<double>(lag));
}

}  // namespace kronika::broker
