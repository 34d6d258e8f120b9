// Turns a JSON Schema of any draft from 4 to 2020-12 into nodes, and checks its keywords.
//
// Pure; any thread.
#pragma once

#include <deque>

#include "base/result.h"
#include "schema/json/node.h"
#include "schema/json/ref_resolver.h"
#include "schema/schema.h"

namespace kronika::schema::json {

// The first node is the root.
using Nodes = std::deque<Node>;

Number NumberOf(const Json& number);
// A value's JSON text, the same for equal values.
std::string KeyOf(const Json& value);

// In a new schema, a malformed keyword, a $ref without a target and a $ref that leads back to
// itself fail with kInvalidArgument. In a stored one the keyword is ignored and the $ref is opaque.
Result<Nodes> BuildNodes(Located root, RefResolver& resolver, Origin origin);

}  // namespace kronika::schema::json
