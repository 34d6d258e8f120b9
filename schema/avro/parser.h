// Parses the text of an Avro schema.
//
// Pure. It accepts what Apache Avro's Java library accepts, including comments, a repeated,
// identical definition of a name, and a name that is used before its definition. As before Avro
// 1.12, a namespace may contain hyphens. Names and defaults are checked only in new schemas.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "schema/avro/types.h"

namespace kronika::schema::avro {

// kInvalidArgument names the type or field, and the rule.
Result<std::shared_ptr<const TypeGraph>> ParseTypes(
    std::string_view text, std::vector<std::shared_ptr<const TypeGraph>> references, Origin origin);

}  // namespace kronika::schema::avro
