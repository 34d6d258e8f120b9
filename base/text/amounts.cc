// See amounts.h.
#include "base/text/amounts.h"

#include <fmt/format.h>

#include <cstdlib>

namespace kronika {

std::string WithUnit(const std::string& bytes) {
  std::string out = bytes + "B";
  double size = std::strtod(bytes.c_str(), nullptr);
  for (const char* unit : {"KiB", "MiB", "GiB", "TiB"}) {
    size /= 1024;
    if (size >= 1) out = fmt::format("{:.1f}{}", size, unit);
  }
  return out;
}

std::string RoundedTime(std::int64_t seconds) {
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 7200) return std::to_string((seconds + 30) / 60) + " min";
  return std::to_string((seconds / 1800 + 1) / 2) + " h";
}

std::string JoinNumbers(const std::vector<std::int32_t>& numbers) {
  std::string out;
  for (const auto number : numbers) out += (out.empty() ? "" : ",") + std::to_string(number);
  return out;
}

}  // namespace kronika
