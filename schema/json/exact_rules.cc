// See exact_rules.h.
#include "schema/json/exact_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "schema/json/node_builder.h"

namespace kronika::schema::json {

bool SuitsDoubles(Number bound) {
  return std::isinf(bound) || std::abs(bound) < 0x1p53L;
}

bool IsInRange(const Json& number, const Range& range) {
  Range point = range;
  const Number value = NumberOf(number);
  point.RaiseMin(value, false);
  point.LowerMax(value, false);
  return !point.empty();
}

DecimalDigits DigitsOf(Number number) {
  return SplitNumber(fmt::format("{}", number)).value_or(DecimalDigits{});
}

bool IsMultipleOf(const Json& number, const DecimalDigits& divisor) {
  // Enough zeros to supply every factor 2 or 5 of a divisor with the 36 digits of a long double.
  constexpr std::int64_t kZerosMax = 128;
  auto value = SplitNumber(number.text());
  if (value && value->digits.empty()) return true;
  if (!value || value->exponent < divisor.exponent) return false;
  const std::int64_t zeros = std::min(value->exponent - divisor.exponent, kZerosMax);
  value->digits.append(static_cast<std::size_t>(zeros), '0');
  __uint128_t modulus = 0;
  for (const char digit : divisor.digits)
    modulus = modulus * 10 + static_cast<unsigned>(digit - '0');
  if (modulus == 0) return false;
  __uint128_t remainder = 0;
  for (const char digit : value->digits)
    remainder = (remainder * 10 + static_cast<unsigned>(digit - '0')) % modulus;
  return remainder == 0;
}

bool HasUniqueItems(const Json& array, std::size_t& bytes) {
  std::vector<std::string> keys;
  keys.reserve(array.items().size());
  for (const Json& item : array.items()) bytes += keys.emplace_back(KeyOf(item)).size() + 1;
  std::ranges::sort(keys);
  return std::ranges::adjacent_find(keys) == keys.end();
}

}  // namespace kronika::schema::json
