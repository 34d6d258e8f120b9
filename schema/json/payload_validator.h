// PayloadValidator: checks JSON values against a JSON Schema, with Valijson (decision 0102).
//
// Schemas and payloads come from clients, so the time and the depth of a validation are bounded.
//
// Immutable; any thread.
#pragma once

#include <cstddef>
#include <memory>

#include "base/result.h"
#include "schema/json/node_builder.h"

namespace kronika::schema::json {

class PayloadValidator {
 public:
  // Fails with kUnsupported, and names the place, if a part of the schema would go unchecked.
  // The validator keeps no pointer into `nodes`.
  static Result<PayloadValidator> Compile(const Nodes& nodes);

  // `text_bytes` is the size of the value's text. Fails with kInvalidArgument, and names the field.
  Status Validate(const Json& value, std::size_t text_bytes) const;

  // An estimate of its memory.
  std::size_t bytes() const;

 private:
  struct Program;

  explicit PayloadValidator(std::shared_ptr<const Program> program)
      : program_(std::move(program)) {}

  std::shared_ptr<const Program> program_;
};

}  // namespace kronika::schema::json
