// Reads a report of the admin API (broker/api/members.h) from JSON.
//
// Pure; any thread. Members that it does not know are ignored, since later releases add some.
#pragma once

#include <string>

#include "base/text/parse_number.h"
#include "broker/api/members.h"
#include "schema/json_document.h"

namespace kronika::cmd {

// False: a value is not of its member's type, or a member that is not optional is missing.
template <class T>
bool ReadJson(const schema::Json& json, T& out) {
  namespace api = broker::api;
  const auto assign = [&out](const auto& parsed) {
    if (parsed) out = *parsed;
    return parsed.has_value();
  };
  if constexpr (api::Report<T>) {
    bool valid = json.is_object();
    auto member = [&](std::string_view name, auto& value, std::string_view) {
      valid = valid && ReadJson(json[name], value);
    };
    T::Members(member, out);
    return valid;
  } else if constexpr (api::List<T>) {
    for (const schema::Json& item : json.items()) {
      if (!ReadJson(item, out.emplace_back())) return false;
    }
    return json.is_array();
  } else if constexpr (api::Optional<T>) {
    return json.is_null() || ReadJson(json, out.emplace());
  } else if constexpr (api::Id<T>) {
    return ReadJson(json, out.value);
  } else if constexpr (std::same_as<T, bool>) {
    out = json.is_true();
    return json.is_bool();
  } else if constexpr (std::integral<T>) {
    return json.is_number() && assign(ParseWhole<T>(json.text()));
  } else if constexpr (std::floating_point<T>) {
    return assign(json.AsDouble());
  } else if constexpr (std::same_as<T, Uuid>) {
    return json.is_string() && assign(Uuid::Parse(json.text()));
  } else {
    out = json.text();
    return json.is_string();
  }
}

}  // namespace kronika::cmd
