// The keywords for which Valijson's answer would be wrong or take unbounded time: it compares
// numbers as doubles, and the items of an array each with each.
//
// Pure; any thread.
#pragma once

#include <cstddef>

#include "schema/decimal_digits.h"
#include "schema/json/node.h"

namespace kronika::schema::json {

// Whether comparing doubles with this bound gives the right answer for every whole number.
bool SuitsDoubles(Number bound);
bool IsInRange(const Json& number, const Range& range);

// The digits with which a schema has written the number.
DecimalDigits DigitsOf(Number number);
// In decimal arithmetic, so 19.99 is a multiple of 0.01. `divisor` is a positive DigitsOf().
bool IsMultipleOf(const Json& number, const DecimalDigits& divisor);

// Adds the size of what it has compared to `bytes`.
bool HasUniqueItems(const Json& array, std::size_t& bytes);

}  // namespace kronika::schema::json
