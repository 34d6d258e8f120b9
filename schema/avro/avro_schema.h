// Avro's implementation of Schema. See docs/decisions/0074-own-avro-code.md for why it is our own.
//
// Pure.
#pragma once

#include <memory>

#include "schema/schema.h"

namespace kronika::schema {

// The references must be Avro schemas. All named types that they define can be used.
Result<std::shared_ptr<const Schema>> ParseAvro(const Source& source);

}  // namespace kronika::schema
