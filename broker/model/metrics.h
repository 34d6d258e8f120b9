// MetricsText: metrics in Prometheus' text format, written when they are asked for. Nothing is kept
// per partition.
//
// One thread at a time. Invariant: the samples of a family follow its Family() call.
// Source: Prometheus, "Exposition formats", text format 0.0.4.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

namespace kronika::broker::admin {

enum class MetricType { kCounter, kGauge, kHistogram };

struct MetricFamily {
  std::string_view name;  // "kronika_..."; counters end in _total
  MetricType type = MetricType::kGauge;
  std::string_view help;
};

struct MetricLabel {
  std::string_view name;
  std::string_view value;
};

struct HistogramValue {
  std::span<const double> bounds;         // the upper ends of the buckets, rising
  std::span<const std::uint64_t> counts;  // of each bucket alone, then of all above the last
  double sum = 0;
};

// Escaped, and without the quotes around it.
void AppendLabelValue(std::string& out, std::string_view text);

class MetricsText {
 public:
  void Family(const MetricFamily& family);
  void Sample(std::initializer_list<MetricLabel> labels, double value);
  void Sample(double value) { Sample({}, value); }
  void Histogram(std::initializer_list<MetricLabel> labels, const HistogramValue& value);
  // Samples of the current family that are in the text format already.
  void Lines(std::string_view lines) { out_ += lines; }
  // A family with one sample.
  void Single(const MetricFamily& family, double value);
  void Gauge(std::string_view name, auto value, std::string_view help) {
    Single({name, MetricType::kGauge, help}, static_cast<double>(value));
  }
  void Counter(std::string_view name, auto value, std::string_view help) {
    Single({name, MetricType::kCounter, help}, static_cast<double>(value));
  }

  std::string Take() { return std::move(out_); }

 private:
  void Line(std::string_view suffix, std::span<const MetricLabel> labels, double value);

  std::string name_;
  std::string out_;
};

}  // namespace kronika::broker::admin
