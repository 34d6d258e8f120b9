// Writes a report (members.h) as JSON. Strings are made valid UTF-8, and an empty optional is null.
//
// Pure; any thread. cmd/kronika/admin/json_reader.h is the counterpart.
#pragma once

#include <string>

#include "base/text/utf8.h"
#include "broker/api/members.h"
#include "proto/kafka/json.h"

namespace kronika::broker::api {

template <class T>
void WriteJson(kafka::JsonText& json, const T& value) {
  if constexpr (Report<T>) {
    auto member = [&json](std::string_view name, const auto& each, std::string_view) {
      json.Key(name);
      WriteJson(json, each);
    };
    json.BeginObject();
    T::Members(member, value);
    json.EndObject();
  } else if constexpr (List<T>) {
    json.BeginArray();
    for (const auto& item : value) WriteJson(json, item);
    json.EndArray();
  } else if constexpr (Optional<T>) {
    value ? WriteJson(json, *value) : json.Null();
  } else if constexpr (Id<T>) {
    json.Value(value.value);
  } else if constexpr (std::same_as<T, std::string>) {
    json.Value(ToUtf8(value));
  } else if constexpr (std::floating_point<T>) {
    value == 0 ? json.Value(0) : json.Value(value);
  } else {
    json.Value(value);
  }
}

template <Report T>
std::string ToJson(const T& report) {
  kafka::JsonText json;
  WriteJson(json, report);
  return json.Take();
}

}  // namespace kronika::broker::api
