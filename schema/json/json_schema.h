// JSON Schemas of the drafts 4 to 2020-12 (decision 0075).
//
// A payload is JSON text. Validating or writing one fails with kUnsupported if a part of the schema
// cannot be checked (decision 0102). Reading one needs only well-formed JSON.
//
// Pure; any thread.
#pragma once

#include <memory>

#include "base/result.h"
#include "schema/schema.h"

namespace kronika::schema {

// Parse() for Format::kJson.
Result<std::shared_ptr<const Schema>> ParseJsonSchema(const Source& source);

}  // namespace kronika::schema
