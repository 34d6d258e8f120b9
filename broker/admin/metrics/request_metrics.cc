#include "broker/admin/metrics/request_metrics.h"

#include <array>

#include "proto/kafka/api_table.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;
using kafka::ApiKey;
using net::kRequestParts;
using net::LatencyHistogram;

constexpr MetricFamily kTotal{
    "kronika_request_duration_seconds", MetricType::kHistogram,
    "Time from reading a request's last byte to writing its response's last byte."};
constexpr MetricFamily kParts{
    "kronika_request_part_duration_seconds", MetricType::kHistogram,
    "Time that a Produce, Fetch or OffsetCommit request spent in each processing stage."};
constexpr MetricFamily kPartSums{
    "kronika_request_part_seconds_total", MetricType::kCounter,
    "Time that all requests of an API spent in each processing stage."};
constexpr MetricFamily kErrors{
    "kronika_request_errors_total", MetricType::kCounter,
    "Error codes in responses; one for each partition, topic or group that failed."};

constexpr auto kBoundsSeconds = [] {
  std::array<double, LatencyHistogram::kBoundsUs.size()> out = {};
  for (std::size_t i = 0; i < out.size(); ++i)
    out[i] = static_cast<double>(LatencyHistogram::kBoundsUs[i]) / 1e6;
  return out;
}();

admin::HistogramValue ValueOf(const LatencyHistogram& histogram) {
  return {.bounds = kBoundsSeconds, .counts = histogram.counts, .sum = histogram.sum_seconds};
}

std::string_view ApiName(std::int16_t key) {
  return kafka::GetApi(ApiKey{key}).name;
}

// The histograms of an API's parts are 100 series: only the APIs on a record's way get them.
bool HasPartHistograms(ApiKey api) {
  return api == ApiKey::kProduce || api == ApiKey::kFetch || api == ApiKey::kOffsetCommit;
}

}  // namespace

void CollectRequestTimes(admin::MetricsText& out, const net::RequestTimes& times) {
  out.Family(kTotal);
  for (const auto& [key, api] : times.by_api())
    out.Histogram({{"api", ApiName(key)}}, ValueOf(api.total));
  out.Family(kParts);
  for (const auto& [key, api] : times.by_api()) {
    if (!HasPartHistograms(ApiKey{key})) continue;
    for (std::size_t i = 0; i < kRequestParts.size(); ++i)
      out.Histogram({{"api", ApiName(key)}, {"part", kRequestParts[i]}}, ValueOf(api.parts[i]));
  }
  out.Family(kPartSums);
  for (const auto& [key, api] : times.by_api()) {
    for (std::size_t i = 0; i < kRequestParts.size(); ++i)
      out.Sample({{"api", ApiName(key)}, {"part", kRequestParts[i]}}, api.parts[i].sum_seconds);
  }
}

void CollectRequestErrors(admin::MetricsText& out, const ErrorCounts& errors) {
  out.Family(kErrors);
  for (const auto& [key, count] : errors) {
    const auto [api, error] = key;
    out.Sample({{"api", kafka::GetApi(api).name}, {"error", kafka::Name(error)}},
               static_cast<double>(count));
  }
}

}  // namespace kronika::broker
