// See comparison.h.
#include "services/console/comparison.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cmath>
#include <compare>
#include <optional>

#include "base/text/parse_number.h"
#include "config/parts.h"
#include "services/console/form.h"
#include "services/console/record_fields.h"

namespace kronika::web {
namespace {

// The longer ones come first.
constexpr std::string_view kSigns[] = {"==", "!=", "<=", ">=", "=", "<", ">", "~"};
constexpr std::string_view kAnd = " and ";

std::string InLowerCase(std::string text) {
  absl::AsciiStrToLower(&text);
  return text;
}

// The operand is all that follows the sign.
std::optional<Comparison> ParseComparison(std::string_view text) {
  text = config::Trimmed(text);
  const std::size_t field_end = text.find_first_of(" =!<>~\"");
  if (field_end == 0 || field_end == text.npos) return std::nullopt;
  std::string_view rest = config::Trimmed(text.substr(field_end));
  const auto* sign =
      std::ranges::find_if(kSigns, [&](auto each) { return rest.starts_with(each); });
  if (sign == std::end(kSigns)) return std::nullopt;
  rest = config::Trimmed(rest.substr(sign->size()));
  if (rest.empty()) return std::nullopt;
  Comparison out{.field = std::string(text.substr(0, field_end)),
                 .sign = *sign == "==" ? std::string_view("=") : *sign,
                 .operand = std::string(rest)};
  out.quoted =
      rest.size() > 1 && rest.front() == rest.back() && (rest[0] == '"' || rest[0] == '\'');
  if (!out.quoted) return out;
  const auto json = schema::ParseJson(rest);
  out.operand = json ? json->text() : rest.substr(1, rest.size() - 2);
  return out;
}

std::optional<long double> FiniteNumber(std::string_view text) {
  const auto number = ParseWhole<long double>(text);
  return number && std::isfinite(*number) ? number : std::nullopt;
}

// A long double has all 64-bit integers. Longer ones, such as ids, are compared by their digits.
std::partial_ordering OrderOfValue(const schema::Json& value, const Comparison& comparison) {
  const std::string text = FieldText(value);
  const std::string& operand = comparison.operand;
  if (const auto wanted = comparison.quoted ? std::nullopt : FiniteNumber(operand)) {
    const auto number = FiniteNumber(text);
    if (!number) return std::partial_ordering::unordered;
    const auto order = *number <=> *wanted;
    const bool only_digits = std::ranges::all_of(text + operand, &absl::ascii_isdigit);
    if (std::is_neq(order) || !only_digits || text.size() != operand.size()) return order;
  } else if (value.is_null() != (!comparison.quoted && operand == "null")) {
    return std::partial_ordering::unordered;
  }
  return InLowerCase(text) <=> InLowerCase(operand);
}

bool ValueFits(const schema::Json& value, const Comparison& comparison) {
  const std::string_view sign = comparison.sign;
  if (sign == "~") return Filter(comparison.operand).Matches(FieldText(value));
  if (value.is_array()) {
    return std::ranges::any_of(
        value.items(), [&](const schema::Json& item) { return ValueFits(item, comparison); });
  }
  const std::partial_ordering order = OrderOfValue(value, comparison);
  if (std::is_eq(order)) return sign.ends_with('=');
  return (std::is_lt(order) && sign.starts_with('<')) ||
         (std::is_gt(order) && sign.starts_with('>'));
}

}  // namespace

bool Comparison::Holds(std::span<const schema::Json* const> values) const {
  const auto fits = [this](const schema::Json* value) { return ValueFits(*value, *this); };
  const bool found = values.empty() ? sign != "~" && ValueFits(schema::Json(), *this)
                                    : std::ranges::any_of(values, fits);
  return found != (sign == "!=");
}

bool Comparison::ComparesText() const {
  return quoted || sign == "~" || (operand != "null" && !FiniteNumber(operand));
}

std::vector<Comparison> ParseComparisons(std::string_view text) {
  const std::string lower = InLowerCase(std::string(text));
  std::vector<Comparison> out;
  std::size_t begin = 0;
  bool in_quotes = false;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    if (at < text.size()) {
      if (text[at] == '"' && (at == 0 || text[at - 1] != '\\')) in_quotes = !in_quotes;
      // In `name = Tom and Jerry`, the word belongs to the operand.
      if (in_quotes || at < begin || !std::string_view(lower).substr(at).starts_with(kAnd) ||
          !ParseComparison(text.substr(at + kAnd.size())))
        continue;
    }
    auto comparison = ParseComparison(text.substr(begin, at - begin));
    if (!comparison) return {};
    out.push_back(std::move(*comparison));
    begin = at + kAnd.size();
  }
  return out;
}

}  // namespace kronika::web
