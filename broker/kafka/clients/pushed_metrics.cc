// See pushed_metrics.h.
#include "broker/kafka/clients/pushed_metrics.h"

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/text/utf8.h"
#include "wal/compression.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kAttributesMax = 16;  // of a series, with those of its resource
constexpr std::size_t kLabelNameBytesMax = 64;
constexpr std::size_t kLabelValueBytesMax = 255;

// Labels that the broker sets, or that mean something to Prometheus.
constexpr std::array<std::string_view, 8> kReservedLabels = {
    "user", "client_id", "client_instance_id", "name", "job", "instance", "le", "quantile"};

// A field's number and wire type, as they stand in its tag.
constexpr std::uint32_t VarintTag(std::uint32_t number) {
  return number << 3U;
}
constexpr std::uint32_t Fixed64Tag(std::uint32_t number) {
  return number << 3U | 1U;
}
constexpr std::uint32_t BytesTag(std::uint32_t number) {
  return number << 3U | 2U;
}

namespace otlp {
constexpr auto kResourceMetrics = BytesTag(1);                                 // of MetricsData
constexpr auto kResource = BytesTag(1), kScopeMetrics = BytesTag(2);           // of ResourceMetrics
constexpr auto kResourceAttribute = BytesTag(1);                               // of Resource
constexpr auto kMetric = BytesTag(2);                                          // of ScopeMetrics
constexpr auto kName = BytesTag(1), kGauge = BytesTag(5), kSum = BytesTag(7);  // of Metric
constexpr auto kPoint = BytesTag(1);                                           // of Gauge and Sum
constexpr auto kTemporality = VarintTag(2), kMonotonic = VarintTag(3);         // of Sum
constexpr auto kAsDouble = Fixed64Tag(4), kAsInt = Fixed64Tag(6);              // of NumberDataPoint
constexpr auto kPointAttribute = BytesTag(7);
constexpr auto kKey = BytesTag(1), kValue = BytesTag(2);                        // of KeyValue
constexpr auto kText = BytesTag(1), kBool = VarintTag(2), kInt = VarintTag(3);  // of AnyValue
constexpr auto kDouble = Fixed64Tag(4);
constexpr std::uint64_t kCumulative = 2;
}  // namespace otlp

struct OtlpField {
  std::uint32_t tag = 0;
  std::uint64_t number = 0;
  std::string_view bytes = {};
};

// Nothing: the field is malformed. `in` reads `message`.
std::optional<OtlpField> ReadOtlpField(google::protobuf::io::CodedInputStream& in,
                                       std::string_view message) {
  OtlpField field{.tag = in.ReadTag()};
  const std::uint32_t type = field.tag & 7U;
  bool read = false;
  if (type == 0) read = in.ReadVarint64(&field.number);
  if (type == 1) read = in.ReadLittleEndian64(&field.number);
  if (type == 5) read = in.Skip(4);
  if (type == 2 && in.ReadVarint64(&field.number)) {
    const std::string_view rest = message.substr(static_cast<std::size_t>(in.CurrentPosition()));
    field.bytes = rest.substr(0, field.number);
    read = field.number <= rest.size() && in.Skip(static_cast<int>(field.number));
  }
  if (!read || field.tag >> 3U == 0) return std::nullopt;
  return field;
}

std::string LabelNameOf(std::string_view key) {
  std::string name(key.substr(0, kLabelNameBytesMax));
  for (char& c : name) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) c = '_';
  }
  const bool usable = !name.empty() && name[0] >= 'a' &&
                      !std::ranges::contains(kReservedLabels, std::string_view(name));
  return usable ? name : "attribute_" + name;
}

// With the comma in front. Prometheus takes an empty value for a missing label.
std::string LabelText(std::string_view name, std::string_view value) {
  if (value.empty()) return {};
  std::string out = fmt::format(",{}=\"", name);
  admin::AppendLabelValue(out, ToUtf8(value.substr(0, kLabelValueBytesMax)));
  return out + '"';
}

class PushDecoder {
 public:
  PushDecoder(const PushOrigin& origin, SeriesLimits limits)
      : limits_(limits),
        origin_(fmt::format("client_instance_id=\"{}\"{}{}", origin.instance_id,
                            LabelText("user", origin.user),
                            LabelText("client_id", origin.client_id))) {}

  Result<PushedMetrics> Decode(std::string_view message) && {
    ForEach(message, otlp::kResourceMetrics, [&](auto resource) { ReadResource(resource); });
    if (malformed_)
      return Fail(ErrorCode::kCorruption, "the metrics are not OpenTelemetry's MetricsData");
    out_.gauges.shrink_to_fit();
    out_.counters.shrink_to_fit();
    return std::move(out_);
  }

 private:
  using Labels = std::map<std::string, std::string>;  // by name, each as LabelText() gives it

  template <class Visit>
  void ForEachField(std::string_view message, Visit visit) {
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                              static_cast<int>(message.size()));
    while (!malformed_ && std::cmp_less(in.CurrentPosition(), message.size())) {
      const auto field = ReadOtlpField(in, message);
      malformed_ = !field;
      if (field) visit(*field);
    }
  }
  template <class Visit>
  void ForEach(std::string_view message, std::uint32_t tag, Visit visit) {
    ForEachField(message, [&](const OtlpField& field) {
      if (field.tag == tag) visit(field.bytes);
    });
  }
  // The last field with the tag; an empty one if there is none.
  OtlpField Last(std::string_view message, std::uint32_t tag) {
    OtlpField last;
    ForEachField(message, [&](const OtlpField& field) {
      if (field.tag == tag) last = field;
    });
    return last;
  }

  void ReadResource(std::string_view message) {
    Labels labels;
    ForEach(Last(message, otlp::kResource).bytes, otlp::kResourceAttribute,
            [&](auto attribute) { ReadAttribute(attribute, labels); });
    ForEach(message, otlp::kScopeMetrics, [&](auto scope) {
      ForEach(scope, otlp::kMetric, [&](auto metric) { ReadMetric(metric, labels); });
    });
  }

  void ReadAttribute(std::string_view message, Labels& labels) {
    if (labels.size() == kAttributesMax) return;
    std::string value;
    ForEachField(Last(message, otlp::kValue).bytes, [&](const OtlpField& field) {
      if (field.tag == otlp::kText) value = field.bytes.substr(0, kLabelValueBytesMax);
      if (field.tag == otlp::kBool) value = field.number != 0 ? "true" : "false";
      if (field.tag == otlp::kInt) value = std::to_string(static_cast<std::int64_t>(field.number));
      if (field.tag == otlp::kDouble) value = fmt::to_string(std::bit_cast<double>(field.number));
    });
    if (value.empty()) return;
    const std::string name = LabelNameOf(Last(message, otlp::kKey).bytes);
    labels[name] = LabelText(name, value);
  }

  void ReadMetric(std::string_view message, const Labels& of_resource) {
    const std::string_view name = Last(message, otlp::kName).bytes;
    const OtlpField sum = Last(message, otlp::kSum);
    const OtlpField data = sum.tag != 0 ? sum : Last(message, otlp::kGauge);
    if (data.tag == 0 || name.empty()) {
      ++out_.dropped;
      return;
    }
    const bool is_counter = Last(sum.bytes, otlp::kMonotonic).number != 0 &&
                            Last(sum.bytes, otlp::kTemporality).number == otlp::kCumulative;
    ForEach(data.bytes, otlp::kPoint, [&](auto point) {
      // Rejected points count as well, so that a flood of repeats costs little.
      const bool has_room = ++points_ <= 2 * limits_.series && out_.series < limits_.series;
      if (!has_room) out_.truncated = true;
      const bool added = has_room && AddPoint(name, is_counter, point, of_resource);
      ++(added ? out_.series : out_.dropped);
    });
  }

  bool AddPoint(std::string_view name, bool is_counter, std::string_view point, Labels labels) {
    double value = NAN;
    ForEachField(point, [&](const OtlpField& field) {
      if (field.tag == otlp::kAsDouble) value = std::bit_cast<double>(field.number);
      if (field.tag == otlp::kAsInt)
        value = static_cast<double>(static_cast<std::int64_t>(field.number));
      if (field.tag == otlp::kPointAttribute) ReadAttribute(field.bytes, labels);
    });
    if (std::isnan(value)) return false;
    std::string line = fmt::format("{}{{{}{}", (is_counter ? kClientCounters : kClientGauges).name,
                                   origin_, LabelText("name", name));
    for (const auto& [label, text] : labels) line += text;
    const std::size_t hash = std::hash<std::string>{}(line);
    line += fmt::format("}} {}\n", value);
    if (out_.bytes() + line.size() > limits_.bytes) {
      out_.truncated = true;
      return false;
    }
    if (!seen_.insert(hash).second) return false;
    (is_counter ? out_.counters : out_.gauges) += line;
    return true;
  }

  const SeriesLimits limits_;
  const std::string origin_;
  PushedMetrics out_;
  std::set<std::size_t> seen_;  // a hash of each series
  std::size_t points_ = 0;
  bool malformed_ = false;
};

Result<std::string> DecompressPush(Bytes payload, wal::Codec codec) {
  const auto stream = wal::MakeDecompressor(codec, payload, kDecompressedPushBytesMax);
  std::string out;
  std::array<std::byte, 16 << 10> piece;
  for (;;) {
    KRONIKA_ASSIGN(const std::size_t size, stream->Read(piece));
    if (size == 0) return out;
    out += AsText(Bytes(piece).first(size));
  }
}

}  // namespace

Result<PushedMetrics> DecodePush(Bytes payload, wal::Codec codec, const PushOrigin& origin,
                                 SeriesLimits limits) {
  if (codec == wal::Codec::kNone) return PushDecoder(origin, limits).Decode(AsText(payload));
  KRONIKA_ASSIGN(const std::string plain, DecompressPush(payload, codec));
  return PushDecoder(origin, limits).Decode(plain);
}

void KeepOmittedCounters(const PushedMetrics& previous, SeriesLimits limits,
                         PushedMetrics& newest) {
  const auto for_each_line = [](std::string_view lines, const auto& visit) {
    while (!lines.empty()) {
      const std::string_view line = lines.substr(0, lines.find('\n') + 1);
      visit(line, line.substr(0, line.rfind(' ')));
      lines.remove_prefix(line.size());
    }
  };
  std::set<std::string_view> pushed;
  for_each_line(newest.counters, [&](auto, std::string_view series) { pushed.insert(series); });
  std::string kept;
  for_each_line(previous.counters, [&](std::string_view line, std::string_view series) {
    if (pushed.contains(series) || newest.series >= limits.series ||
        newest.bytes() + kept.size() + line.size() > limits.bytes)
      return;
    kept += line;
    ++newest.series;
  });
  newest.counters += kept;
  newest.counters.shrink_to_fit();
}

}  // namespace kronika::broker
