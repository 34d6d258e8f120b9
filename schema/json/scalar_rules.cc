// See scalar_rules.h.
#include "schema/json/scalar_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace kronika::schema::json {
namespace {

struct BoundNames {
  std::string_view keyword;
  std::string_view rule;
};

struct RangeRule {
  Types types;
  Range Assertions::* range;
  BoundNames min;
  BoundNames max;
};

constexpr RangeRule kRangeRules[] = {
    {kNumber, &Assertions::number, {"minimum", "MINIMUM"}, {"maximum", "MAXIMUM"}},
    {kString, &Assertions::length, {"minLength", "MIN_LENGTH"}, {"maxLength", "MAX_LENGTH"}},
    {kArray, &Assertions::item_count, {"minItems", "MIN_ITEMS"}, {"maxItems", "MAX_ITEMS"}},
    {kObject,
     &Assertions::property_count,
     {"minProperties", "MIN_PROPERTIES"},
     {"maxProperties", "MAX_PROPERTIES"}},
};

std::string TypesText(Types types) {
  if (types == kAllTypes) return "any";
  if (types == 0) return "none";
  if ((types & kFraction) != 0) types |= kInteger;
  std::string text;
  for (const auto& [name, named] : kTypeNames) {
    if ((types & named) != named) continue;
    text.append(text.empty() ? "" : " or ").append(name);
    types &= ~named;
  }
  return text;
}

Findings CheckRange(const ValueSet& writer, const Node& reader, const RangeRule& rule) {
  const Range& allowed = reader.*rule.range;
  const Range unbounded = Assertions{}.*rule.range;
  if (allowed == unbounded) return {};
  const Range sent = writer.RangeOf(rule.range);
  Findings found;
  const auto report = [&](Number Range::* bound, bool excluded) {
    const bool is_min = bound == &Range::min;
    const BoundNames& names = is_min ? rule.min : rule.max;
    const bool added = sent.*bound == unbounded.*bound;
    const char* change = is_min ? "INCREASED" : "DECREASED";
    found.Add(
        {fmt::format("{}{}_{}", excluded ? "EXCLUSIVE_" : "", names.rule, added ? "ADDED" : change),
         reader,
         fmt::format("the reader's schema has the {}{} {}, but the writer's {}",
                     excluded ? "exclusive " : "", names.keyword, allowed.*bound,
                     added ? "has none" : fmt::format("reaches {}", sent.*bound))});
  };
  if (sent.min < allowed.min ||
      (sent.min == allowed.min && allowed.min_excluded && !sent.min_excluded))
    report(&Range::min, allowed.min_excluded);
  if (sent.max > allowed.max ||
      (sent.max == allowed.max && allowed.max_excluded && !sent.max_excluded))
    report(&Range::max, allowed.max_excluded);
  return found;
}

// Decimal fractions such as 0.01 are not exact in binary, so the quotient may be off by a rounding.
bool IsMultiple(Number value, Number divisor) {
  if (std::fmod(value, divisor) == 0) return true;
  const Number quotient = std::abs(value / divisor);
  const Number whole = std::round(quotient);
  return whole >= 1 && whole < 1e9L && std::abs(quotient - whole) < whole * 1e-17L;
}

Findings CheckMultipleOf(const ValueSet& writer, const Node& reader, Number divisor) {
  if (writer.literal() != nullptr && IsMultiple(writer.literal()->number, divisor)) return {};
  if ((writer.types() & kFraction) == 0 && IsMultiple(1, divisor)) return {};
  bool had_one = false;
  for (const Node* node : writer.nodes()) {
    if (node->multiple_of && IsMultiple(*node->multiple_of, divisor)) return {};
    had_one = had_one || node->multiple_of;
  }
  return {had_one ? "MULTIPLE_OF_CHANGED" : "MULTIPLE_OF_ADDED", reader,
          fmt::format(
              "the reader's schema accepts only multiples of {}, but the writer's allows others",
              divisor)};
}

Findings CheckPattern(const ValueSet& writer, const Node& reader, Pattern pattern,
                      Workspace& workspace) {
  const Literal* literal = writer.literal();
  if (literal && workspace.patterns.Matches(pattern, literal->value->text()).value_or(false))
    return {};
  bool had_one = false;
  for (const Node* node : writer.nodes()) {
    if (!node->pattern) continue;
    if (!workspace.budget.Spend(pattern.text.size() / 256) || node->pattern == pattern.text)
      return {};
    had_one = true;
  }
  return {had_one ? "PATTERN_CHANGED" : "PATTERN_ADDED", reader,
          fmt::format("the reader's schema has the pattern {:.100}, but the writer's does not",
                      pattern.text)};
}

Findings CheckLiterals(const ValueSet& writer, const Node& reader) {
  if (const Literal* literal = writer.literal()) {
    if (HasLiteral(reader, *literal)) return {};
    return {"ENUM_ARRAY_NARROWED", reader,
            fmt::format("the reader's schema lacks the value {:.100}", literal->key)};
  }
  const auto lists = [&](const char* key) { return HasLiteral(reader, {.key = key}); };
  Types listed = lists("null") ? kNull : 0;
  if (lists("true") && lists("false")) listed |= kBoolean;
  if ((writer.types() & ~listed) == 0) return {};
  return {
      "ENUM_ADDED", reader,
      "the reader's schema accepts only the values that it lists, but the writer's allows others"};
}

}  // namespace

Findings CheckTypes(const ValueSet& writer, const Node& reader) {
  if ((writer.types() & ~reader.types) == 0) return {};
  return {(writer.types() & reader.types) != 0 ? "TYPE_NARROWED" : "TYPE_CHANGED", reader,
          fmt::format("the type is {} in the reader's schema, but {} in the writer's",
                      TypesText(reader.types), TypesText(writer.types()))};
}

Findings CheckScalars(const ValueSet& writer, const Node& reader, Workspace& workspace) {
  Findings found;
  if (reader.literals) found.Add(CheckLiterals(writer, reader));
  for (const RangeRule& rule : kRangeRules) {
    if ((writer.types() & rule.types) != 0) found.Add(CheckRange(writer, reader, rule));
  }
  if (reader.multiple_of && (writer.types() & kNumber) != 0)
    found.Add(CheckMultipleOf(writer, reader, *reader.multiple_of));
  if (reader.pattern && (writer.types() & kString) != 0)
    found.Add(CheckPattern(writer, reader, {*reader.pattern}, workspace));
  return found;
}

std::string DescribeValues(const ValueSet& values) {
  if (values.literal() != nullptr) return fmt::format("the value {:.100}", values.literal()->key);
  return fmt::format("all values of the type {}", TypesText(values.types()));
}

}  // namespace kronika::schema::json
