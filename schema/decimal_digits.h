// DecimalDigits: the exact value of a JSON number, which a double would round.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kronika::schema {

// The value is `digits` times ten to the power of `exponent`.
struct DecimalDigits {
  bool negative = false;
  std::string digits;  // without leading or trailing zeros, so empty for zero
  std::int64_t exponent = 0;

  bool operator==(const DecimalDigits&) const = default;
};

// `number` is a JSON number. Nothing if its exponent has more than 32 bits.
std::optional<DecimalDigits> SplitNumber(std::string_view number);

}  // namespace kronika::schema
