// Comparison: a condition on a field of a record, as in `status = SHIPPED and total >= 100`.
// record_fields.h has the names of fields, and docs/reference/console.md the rules.
//
// Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json_document.h"

namespace kronika::web {

struct Comparison {
  std::string field;
  std::string_view sign;  // =, !=, <, <=, >, >= or ~
  std::string operand;
  bool quoted = false;  // the operand is text, even if it reads as a number or null

  // `values` are those of the field in one record; one that fits is enough. != negates =.
  bool Holds(std::span<const schema::Json* const> values) const;
  // False if the operand is taken as a number or as null.
  bool ComparesText() const;
};

// Empty if the text is not one or more comparisons, joined by "and".
std::vector<Comparison> ParseComparisons(std::string_view text);

}  // namespace kronika::web
