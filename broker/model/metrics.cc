// Prometheus' text format; see metrics.h.
#include "broker/model/metrics.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>
#include <vector>

namespace kronika::broker::admin {
namespace {

std::string_view Name(MetricType type) {
  switch (type) {
    case MetricType::kCounter:
      return "counter";
    case MetricType::kGauge:
      return "gauge";
    case MetricType::kHistogram:
      return "histogram";
  }
  std::unreachable();
}

}  // namespace

void AppendLabelValue(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '\\' || c == '"') out += '\\';
    out += c;
  }
}

void MetricsText::Family(const MetricFamily& family) {
  name_ = family.name;
  fmt::format_to(std::back_inserter(out_), "# HELP {} {}\n# TYPE {} {}\n", family.name, family.help,
                 family.name, Name(family.type));
}

void MetricsText::Sample(std::initializer_list<MetricLabel> labels, double value) {
  Line("", labels, value);
}

void MetricsText::Histogram(std::initializer_list<MetricLabel> labels,
                            const HistogramValue& value) {
  std::vector<MetricLabel> with_bound(labels);
  with_bound.push_back({.name = "le"});
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < value.counts.size(); ++i) {
    const std::string bound = i < value.bounds.size() ? fmt::to_string(value.bounds[i]) : "+Inf";
    with_bound.back().value = bound;
    count += value.counts[i];
    Line("_bucket", with_bound, static_cast<double>(count));
  }
  Line("_sum", labels, value.sum);
  Line("_count", labels, static_cast<double>(count));
}

void MetricsText::Line(std::string_view suffix, std::span<const MetricLabel> labels, double value) {
  out_ += name_;
  out_ += suffix;
  char before = '{';
  for (const auto& label : labels) {
    out_ += before;
    out_ += label.name;
    out_ += "=\"";
    AppendLabelValue(out_, label.value);
    out_ += '"';
    before = ',';
  }
  if (before == ',') out_ += '}';
  fmt::format_to(std::back_inserter(out_), " {}\n", value);
}

void MetricsText::Single(const MetricFamily& family, double value) {
  Family(family);
  Sample(value);
}

}  // namespace kronika::broker::admin
