// See units.h.
#include "cmd/cli/terminal/units.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/text/parse_number.h"
#include "base/text/time_text.h"

namespace kronika::cmd {
namespace {

std::optional<std::int64_t> ParseBytesWithUnit(std::string_view text) {
  constexpr std::pair<std::string_view, double> kSuffixes[] = {
      {"B", 1},     {"kB", 1e3},     {"KB", 1e3},     {"MB", 1e6},     {"GB", 1e9},
      {"TB", 1e12}, {"KiB", 0x1p10}, {"MiB", 0x1p20}, {"GiB", 0x1p30}, {"TiB", 0x1p40}};
  constexpr double kExactMax = 0x1p53;
  const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
  const auto number = ParseWhole<double>(text.substr(0, digits));
  if (!number) return std::nullopt;
  for (const auto& [suffix, bytes] : kSuffixes) {
    if (text.substr(digits) == suffix && *number * bytes < kExactMax)
      return std::llround(*number * bytes);
  }
  return std::nullopt;
}

std::optional<std::int64_t> ParseMillisecondsWithUnit(std::string_view text) {
  if (text.ends_with("ms")) return ParseWhole<std::int64_t>(text.substr(0, text.size() - 2));
  const auto duration = ParseDuration(text);
  return duration ? std::optional(*duration) : std::nullopt;
}

}  // namespace

std::string ExpandUnits(std::string_view name, const std::string& value) {
  constexpr std::pair<std::string_view, std::int64_t> kLengths[] = {
      {"ms", 1}, {"seconds", 1000}, {"minutes", 60'000}, {"hours", 3'600'000}};
  const std::string_view last = name.substr(name.find_last_of(".-") + 1);
  for (const auto& [unit, length] : kLengths) {
    if (last != unit) continue;
    const auto total = ParseMillisecondsWithUnit(value);
    return total && *total % length == 0 ? std::to_string(*total / length) : value;
  }
  if (!name.contains("bytes") && !name.ends_with("throttled.rate") &&
      !name.ends_with("buffer.size"))
    return value;
  const auto bytes = ParseBytesWithUnit(value);
  return bytes ? std::to_string(*bytes) : value;
}

}  // namespace kronika::cmd
