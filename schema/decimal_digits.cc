// See decimal_digits.h.
#include "schema/decimal_digits.h"

#include "base/text/parse_number.h"

namespace kronika::schema {

std::optional<DecimalDigits> SplitNumber(std::string_view number) {
  DecimalDigits out{.negative = number.starts_with('-'), .digits = {}};
  if (out.negative) number.remove_prefix(1);
  if (const std::size_t e = number.find_first_of("eE"); e != number.npos) {
    const auto exponent = ParseWhole<std::int32_t>(number.substr(e + 1 + (number[e + 1] == '+')));
    if (!exponent) return std::nullopt;
    out.exponent = *exponent;
    number = number.substr(0, e);
  }
  out.digits = number;
  if (const std::size_t point = number.find('.'); point != number.npos) {
    out.exponent -= static_cast<std::int64_t>(number.size() - point - 1);
    out.digits.erase(point, 1);
  }
  for (; out.digits.ends_with('0'); ++out.exponent) out.digits.pop_back();
  out.digits.erase(0, out.digits.find_first_not_of('0'));
  if (out.digits.empty()) out.exponent = 0;
  return out;
}

}  // namespace kronika::schema
