// The `needs` lines of a schema: which rights an API demands of its caller.
//
// One thread (a host tool). proto/kafka/README.md is the language.
#pragma once

#include <string>

#include "proto/kmsgc/lines.h"
#include "proto/kmsgc/schema.h"

namespace kronika::kmsgc {

// Both return what is wrong, or an empty text.
std::string ParseNeed(const Line& line, Schema& schema);
std::string ValidateNeeds(const std::string& path, const Schema& schema);

// The response's list that answers the request's list `name`; null: there is none.
const Field* FindAnswers(const Schema& schema, const std::string& name);

}  // namespace kronika::kmsgc
