// Compares the keywords of JSON Schemas that hold no subschemas: types, enums, bounds and patterns.
// The rules have the names that Confluent's registry reports.
//
// One thread; part of one comparison.
#pragma once

#include <string>
#include <string_view>

#include "schema/json/findings.h"
#include "schema/json/value_set.h"

namespace kronika::schema::json {

Findings CheckTypes(const ValueSet& writer, const Node& reader);

// Enums, numbers, strings, and the sizes of arrays and objects.
Findings CheckScalars(const ValueSet& writer, const Node& reader, Workspace& workspace);

// Such as `the value "red"` or "all values of the type string".
std::string DescribeValues(const ValueSet& values);

}  // namespace kronika::schema::json
