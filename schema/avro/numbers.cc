// Floating-point numbers and decimals; see numbers.h.
#include "schema/avro/numbers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <ranges>

#include "base/text/parse_number.h"
#include "schema/decimal_digits.h"

namespace kronika::schema::avro {
namespace {

// Puts the point before the last `scale` digits.
std::string WithPoint(std::string digits, std::size_t scale) {
  if (digits.size() <= scale) digits.insert(0, scale + 1 - digits.size(), '0');
  if (scale > 0) digits.insert(digits.size() - scale, 1, '.');
  return digits;
}

unsigned ByteValue(char c) {
  return static_cast<unsigned char>(c);
}

void Negate(std::string& bytes) {
  unsigned carry = 1;
  for (char& byte : std::views::reverse(bytes)) {
    carry += ByteValue(byte) ^ 0xFFU;
    byte = static_cast<char>(carry);
    carry >>= 8;
  }
}

}  // namespace

template <std::floating_point Real>
std::string RealToJson(Real value) {
  if (std::isnan(value)) return "\"NaN\"";
  if (std::isinf(value)) return value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  std::array<char, 32> buffer{};
  char* const end =
      std::to_chars(buffer.begin(), buffer.end(), value, std::chars_format::scientific).ptr;
  auto [negative, digits, exponent] = *SplitNumber(std::string_view(buffer.data(), end));
  const std::string sign = negative ? "-" : "";
  const std::int64_t magnitude = exponent + std::ssize(digits) - 1;
  if (magnitude < -3 || magnitude >= 7) {
    if (digits.size() == 1) digits += '0';
    return fmt::format("{}{}E{}", sign, WithPoint(digits, digits.size() - 1), magnitude);
  }
  for (; exponent >= 0; --exponent) digits += '0';
  return sign + WithPoint(digits, static_cast<std::size_t>(-exponent));
}

template <std::floating_point Real>
std::optional<Real> ReadReal(const Json& json) {
  using Limits = std::numeric_limits<Real>;
  if (json.text() == "NaN") return Limits::quiet_NaN();
  if (json.text() == "Infinity") return Limits::infinity();
  if (json.text() == "-Infinity") return -Limits::infinity();
  const auto value = ParseWhole<Real>(json.text());
  return value && std::isfinite(*value) ? value : std::nullopt;
}

template <std::floating_point Real>
bool KeepsDigits(const Json& json) {
  const auto value = ReadReal<Real>(json);
  if (!value || !json.is_number()) return value.has_value();
  const auto given = SplitNumber(json.text());
  std::array<char, 800> buffer{};  // a double has up to 767 significant digits
  const auto prints_alike = [&](auto... precision) {
    const auto [end, error] = std::to_chars(buffer.begin(), buffer.end(), *value,
                                            std::chars_format::scientific, precision...);
    return error == std::errc() && SplitNumber(std::string_view(buffer.data(), end)) == given;
  };
  if (!given) return false;
  // The zeros at the end of a whole number count.
  if (json.text().find_first_of(".eE") == std::string_view::npos)
    return prints_alike(static_cast<int>(json.text().size()));
  return prints_alike() || prints_alike(static_cast<int>(given->digits.size()) - 1);
}

template bool KeepsDigits<float>(const Json&);
template bool KeepsDigits<double>(const Json&);
template std::string RealToJson(float);
template std::string RealToJson(double);
template std::optional<float> ReadReal(const Json&);
template std::optional<double> ReadReal(const Json&);

bool IsDecimal(const Type& type) {
  return (type.kind == Kind::kBytes || type.kind == Kind::kFixed) &&
         (type.logical_type == "decimal" || type.logical_type == "big-decimal");
}

std::optional<std::string> DecimalToJson(std::string_view bytes, Decimal decimal) {
  constexpr std::size_t kBytesMax = 128;  // enough for kDecimalDigitsMax
  if (bytes.empty() || bytes.size() > kBytesMax) return std::nullopt;
  const bool negative = ByteValue(bytes[0]) >= 0x80;
  std::string magnitude(bytes), digits;
  if (negative) Negate(magnitude);
  while (!magnitude.erase(0, magnitude.find_first_not_of('\0')).empty()) {
    if (std::ssize(digits) == decimal.precision) return std::nullopt;
    unsigned remainder = 0;
    for (char& byte : magnitude) {
      remainder = remainder << 8 | ByteValue(byte);
      byte = static_cast<char>(remainder / 10);
      remainder %= 10;
    }
    digits += static_cast<char>('0' + remainder);
  }
  std::ranges::reverse(digits);
  return (negative ? "-" : "") + WithPoint(digits, static_cast<std::size_t>(decimal.scale));
}

std::optional<std::string> DecimalFromJson(std::string_view number, Decimal decimal) {
  auto split = SplitNumber(number);
  if (!split) return std::nullopt;
  const std::int64_t zeros = split->exponent + decimal.scale;
  if (zeros < 0 || std::ssize(split->digits) + zeros > decimal.precision) return std::nullopt;
  split->digits.append(static_cast<std::size_t>(zeros), '0');
  std::string bytes(split->digits.size() / 2 + 2, '\0');
  for (const char digit : split->digits) {
    auto carry = static_cast<unsigned>(digit - '0');
    for (char& byte : std::views::reverse(bytes)) {
      carry += ByteValue(byte) * 10;
      byte = static_cast<char>(carry);
      carry >>= 8;
    }
  }
  if (split->negative) Negate(bytes);
  const auto extends_sign = [&] { return ByteValue(bytes[0]) == (bytes[1] & 0x80 ? 0xFFU : 0U); };
  while (bytes.size() > 1 && extends_sign()) bytes.erase(0, 1);
  return bytes;
}

}  // namespace kronika::schema::avro
