// Turns what a client pushed, OpenTelemetry's MetricsData, into lines of Prometheus' text format:
//
//   kafka_client_value{user="alice",client_id="a",client_instance_id="…",name="org.apache.…"} 1.5
//
// Pure and fuzzed; any thread. Invariants:
// 1. Clients choose only labels. The names of the two families are fixed, so no client can pose as
//    the broker, and no attribute replaces a label that says whose series it is.
// 2. Whatever the bytes are, the lines are valid UTF-8 and hold no series twice.
// 3. The message is read as a stream, so memory does not grow with the number of its elements.
// Source: opentelemetry/proto/metrics/v1/metrics.proto; Prometheus' text format 0.0.4.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/result.h"
#include "broker/model/metrics.h"
#include "wal/record_batch.h"

namespace kronika::broker {

inline constexpr std::size_t kPushBytesMax = 1 << 20;
inline constexpr std::size_t kDecompressedPushBytesMax = 4 << 20;

inline constexpr admin::MetricFamily kClientGauges{
    "kafka_client_value", admin::MetricType::kGauge,
    "Last value that a client pushed for the metric in the label name."};
inline constexpr admin::MetricFamily kClientCounters{
    "kafka_client_cumulative_total", admin::MetricType::kCounter,
    "Last value that a client pushed for the cumulative metric in the label name."};

struct PushOrigin {
  std::string user;
  std::string client_id;
  std::string instance_id;
};

struct SeriesLimits {
  std::size_t series = 0;
  std::size_t bytes = 0;  // of the lines
};

struct PushedMetrics {
  std::string gauges;    // lines of kClientGauges
  std::string counters;  // lines of kClientCounters
  std::size_t series = 0;
  std::size_t dropped = 0;  // beyond a limit, repeated, or neither a gauge nor a sum
  bool truncated = false;   // some were beyond a limit

  std::size_t bytes() const { return gauges.size() + counters.size(); }
};

// kInvalidArgument: it decompresses to more than kDecompressedPushBytesMax. kCorruption.
Result<PushedMetrics> DecodePush(Bytes payload, wal::Codec codec, const PushOrigin& origin,
                                 SeriesLimits limits);

// Adds the counters of `previous` that `newest` lacks, as far as the limits allow. Some clients,
// such as franz-go, push a counter only when it has changed.
void KeepOmittedCounters(const PushedMetrics& previous, SeriesLimits limits, PushedMetrics& newest);

}  // namespace kronika::broker
