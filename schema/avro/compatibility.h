// Whether one Avro schema can read what another writes. The verdicts and the names of the rules are
// those of Apache Avro's Java class SchemaCompatibility, which Confluent's registry calls.
//
// Pure. Source: the Apache Avro specification 1.12, "Schema Resolution".
#pragma once

#include <vector>

#include "schema/avro/types.h"

namespace kronika::schema::avro {

struct ReaderAndWriter {
  const Type& reader;
  const Type& writer;
};

// The first hundred reasons. kBusy if the comparison exceeds its limits of steps or depth.
Result<std::vector<Incompatibility>> FindIncompatibilities(ReaderAndWriter types);

}  // namespace kronika::schema::avro
