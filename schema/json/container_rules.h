// Compares what JSON Schemas say about the items of arrays and the properties of objects.
//
// An object's content model is open if it accepts any undeclared property, which is the default;
// closed if it accepts none; and otherwise partially open. One thread; part of one comparison.
#pragma once

#include "schema/json/findings.h"
#include "schema/json/value_set.h"

namespace kronika::schema::json {

class SubsetProver;

// `writer` has only arrays, or only objects.
Findings CheckArrays(const ValueSet& writer, const Node& reader, SubsetProver& prover);
Findings CheckObjects(const ValueSet& writer, const Node& reader, SubsetProver& prover);

}  // namespace kronika::schema::json
