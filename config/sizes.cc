// The text form of sizes in the node file; see options.h.
#include <fmt/format.h>

#include <charconv>

#include "config/options.h"

namespace kronika::config {
namespace {

struct ByteUnit {
  std::string_view name;
  std::uint64_t bytes;
};
constexpr ByteUnit kByteUnits[] = {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}};

}  // namespace

Result<std::uint64_t> ParseSize(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  std::string_view suffix(end, static_cast<std::size_t>(text.data() + text.size() - end));
  std::uint64_t unit_bytes = suffix.empty() || suffix == "B" ? 1 : 0;
  for (const auto& unit : kByteUnits) {
    if (suffix == unit.name || suffix == unit.name.substr(0, 2)) unit_bytes = unit.bytes;
  }
  std::uint64_t bytes = 0;
  if (error != std::errc{} || unit_bytes == 0 ||
      __builtin_mul_overflow(value, unit_bytes, &bytes)) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("'{}' is not a size such as 4096, 64KiB, 64MiB or 1GiB", text));
  }
  return bytes;
}

std::string FormatSize(std::uint64_t bytes) {
  for (const auto& unit : kByteUnits) {
    if (bytes != 0 && bytes % unit.bytes == 0)
      return fmt::format("{}{}", bytes / unit.bytes, unit.name);
  }
  return fmt::format("{}", bytes);
}

}  // namespace kronika::config
