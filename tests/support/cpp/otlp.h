// Writes OpenTelemetry's MetricsData, as far as tests of client telemetry need it.
#pragma once

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace kronika::otlp_test {

inline std::string Field(int number, std::string_view bytes) {
  std::string out(1, static_cast<char>(number * 8 + 2));
  std::size_t size = bytes.size();
  for (; size >= 128; size /= 128) out += static_cast<char>(size % 128 + 128);
  return out + static_cast<char>(size) + std::string(bytes);
}

inline std::string Attribute(std::string_view key, std::string_view value) {
  return Field(7, Field(1, key) + Field(2, Field(1, value)));
}

inline std::string Point(double value, const std::string& attributes = {}) {
  return Field(1, attributes + '\x21' + LeWriter().Int(std::bit_cast<std::uint64_t>(value)).Take());
}

// Messages that are joined are one message.
inline std::string Metric(std::string_view name, const std::string& data) {
  return Field(1, Field(2, Field(2, Field(1, name) + data)));
}

inline std::string Gauge(std::string_view name, const std::string& points) {
  return Metric(name, Field(5, points));
}

inline std::string CumulativeSum(std::string_view name, const std::string& points) {
  return Metric(name, Field(7, points + "\x10\x02\x18\x01"));
}

}  // namespace kronika::otlp_test
