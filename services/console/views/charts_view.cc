// The views of the last hour: traffic of the cluster, a broker or a topic, and a group's lag; see
// views.h.
#include <fmt/format.h>

#include "broker/net/request_times.h"
#include "client/admin/admin.h"
#include "services/console/chart.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

using broker::Interval;

// Gives the newest interval that all brokers have had time to sample.
Interval AddTimeAxis(Json& out) {
  constexpr std::int64_t kSamplingMs = 500;
  const Interval last = broker::IntervalAt(client::WallMilliseconds() - kSamplingMs);
  out.Set("last_ms", last * broker::kIntervalMs);
  out.Set("interval_ms", broker::kIntervalMs);
  return last;
}

Chart ChartOf(const RowsByBroker& answers, Interval last, Chart::Merge merge) {
  Chart out(last, merge);
  for (const auto& [id, points] : answers) out.Add(points);
  return out;
}

// A sum that lacks a broker at first would look like traffic that grew.
void NoteLateStarts(const RowsByBroker& answers, Interval last, Inquiry& inquiry) {
  constexpr Interval kMinute = 60'000 / broker::kIntervalMs;
  const auto start = [last](const broker::ConsoleRows& points) {
    return points.empty() ? last : std::max(points.front().from, last - broker::kIntervalsKept);
  };
  Interval first = last;
  for (const auto& [id, points] : answers) first = std::min(first, start(points));
  for (const auto& [id, points] : answers) {
    if (points.empty() || start(points) <= first + kMinute) continue;
    inquiry.Note(fmt::format(
        "Broker {} started within the last {} min. The charts lack its traffic before that.", id,
        (last - start(points)) / kMinute + 1));
  }
}

}  // namespace

Status ShowTraffic(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  const bool of_topic = !form.topic.empty();
  KRONIKA_TRY(of_topic ? inquiry.DescribeTopic(form.topic) : inquiry.DescribeBrokers());
  if (form.broker && !inquiry.cluster().brokers().contains(static_cast<std::int32_t>(*form.broker)))
    return Fail(ErrorCode::kNotFound, "this broker is down or unknown; see the Cluster view");
  const Interval last = AddTimeAxis(out);
  const QueryKind kind = of_topic ? QueryKind::kTopicTraffic : QueryKind::kTraffic;
  KRONIKA_ASSIGN(const auto rates, inquiry.Query({kind, {form.topic}}, form.broker));
  NoteLateStarts(rates, last, inquiry);
  if (!form.broker && inquiry.visitor().sees_cluster) {
    for (const std::int32_t id : client::ListAbsentBrokers(inquiry.cluster()).fenced)
      inquiry.Note(fmt::format("Broker {} is down. The charts lack its earlier traffic.", id));
  }
  const Chart traffic = ChartOf(rates, last, Chart::Merge::kSum);
  std::size_t column = 0;
  for (const auto* name : {"bytes_in", "records_in", "bytes_out", "records_out"})
    out.Set(name, traffic.Column(column++));
  if (of_topic) return {};
  KRONIKA_ASSIGN(const auto buckets, inquiry.Query({QueryKind::kLatency}, form.broker));
  const Chart latency = ChartOf(buckets, last, Chart::Merge::kSum);
  out.Set("p50_us", latency.Quantile(0.5, broker::net::LatencyHistogram::kBoundsUs));
  out.Set("p99_us", latency.Quantile(0.99, broker::net::LatencyHistogram::kBoundsUs));
  return {};
}

Status ShowLag(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_TRY(inquiry.DescribeBrokers());
  // Every broker is asked: others may have coordinated the group earlier in the hour.
  KRONIKA_ASSIGN(const auto answers, inquiry.Query({QueryKind::kLag, {question.form.group}}));
  const Chart lag = ChartOf(answers, AddTimeAxis(out), Chart::Merge::kMax);
  out.Set("records", lag.Column(0));
  out.Set("seconds", lag.Column(1));
  return {};
}

}  // namespace kronika::web
