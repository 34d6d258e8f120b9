// Writes JSON text. Strings are escaped as Jackson escapes them, because Confluent's registry
// derives a schema's GUID from that text.
//
// Pure; any thread. The output is always UTF-8: a byte that is not becomes a question mark.
#pragma once

#include <string>
#include <string_view>

#include "schema/json_document.h"

namespace kronika::schema {

// Appends `text` in quotes.
void AppendJsonString(std::string& out, std::string_view text);
// Appends `json` without white space.
void AppendJson(std::string& out, const Json& json);

std::string QuoteJson(std::string_view text);
std::string CompactJson(const Json& json);
// One member or item a line, indented by two spaces; no line feed at the end.
std::string IndentedJson(const Json& json);

// A copy in which the members of every object are sorted by name.
Json SortMembers(const Json& json);
// A copy in which `spell` has given new digits to every number with a fraction or an exponent.
Json RespellReals(const Json& json, std::string (*spell)(const Json& number));

}  // namespace kronika::schema
