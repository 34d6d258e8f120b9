// Json's accessors; see json_document.h.
#include "schema/json_document.h"

#include <utility>

#include "base/check.h"
#include "base/text/parse_number.h"

namespace kronika::schema {

Json::Json() = default;
Json::Json(const Json& other) = default;
Json::Json(Json&& other) noexcept = default;
Json& Json::operator=(const Json& other) = default;
Json& Json::operator=(Json&& other) noexcept = default;
Json::~Json() = default;

Json Json::Bool(bool value) {
  Json json;
  json.value_.emplace<bool>(value);
  return json;
}

Json Json::Integer(std::int64_t value) {
  return Number(std::to_string(value));
}

Json Json::Number(std::string digits) {
  Json json;
  json.value_.emplace<Digits>(Digits{std::move(digits)});
  return json;
}

Json Json::String(std::string text) {
  Json json;
  json.value_.emplace<std::string>(std::move(text));
  return json;
}

Json Json::Array() {
  return Array({});
}

Json Json::Array(std::vector<Json> items) {
  Json json;
  json.value_.emplace<std::vector<Json>>(std::move(items));
  return json;
}

Json Json::Object() {
  return Object({});
}

Json Json::Object(std::vector<JsonMember> members) {
  Json json;
  json.value_.emplace<std::vector<JsonMember>>(std::move(members));
  return json;
}

bool Json::is_true() const {
  const bool* value = std::get_if<bool>(&value_);
  return value != nullptr && *value;
}

std::string_view Json::text() const {
  if (const auto* text = std::get_if<std::string>(&value_)) return *text;
  if (const auto* digits = std::get_if<Digits>(&value_)) return digits->text;
  return {};
}

std::optional<std::int64_t> Json::AsInteger() const {
  return is_number() ? ParseWhole<std::int64_t>(text()) : std::nullopt;
}

std::optional<double> Json::AsDouble() const {
  return is_number() ? ParseWhole<double>(text()) : std::nullopt;
}

std::span<const Json> Json::items() const {
  const auto* items = std::get_if<std::vector<Json>>(&value_);
  return items != nullptr ? std::span(*items) : std::span<const Json>();
}

std::span<const JsonMember> Json::members() const {
  const auto* members = std::get_if<std::vector<JsonMember>>(&value_);
  return members != nullptr ? std::span(*members) : std::span<const JsonMember>();
}

const Json* Json::Find(std::string_view name) const {
  for (const JsonMember& member : members()) {
    if (member.name == name) return &member.value;
  }
  return nullptr;
}

const Json& Json::operator[](std::string_view name) const {
  static const Json kMissing;
  const Json* found = Find(name);
  return found != nullptr ? *found : kMissing;
}

Json& Json::Set(std::string_view name, Json value) {
  auto* members = std::get_if<std::vector<JsonMember>>(&value_);
  KRONIKA_CHECK(members != nullptr, "only an object has members");
  for (JsonMember& member : *members) {
    if (member.name != name) continue;
    member.value = std::move(value);
    return *this;
  }
  members->push_back({std::string(name), std::move(value)});
  return *this;
}

Json& Json::Append(Json item) {
  auto* items = std::get_if<std::vector<Json>>(&value_);
  KRONIKA_CHECK(items != nullptr, "only an array has items");
  items->push_back(std::move(item));
  return *this;
}

bool Json::operator==(const Json& other) const {
  return value_ == other.value_;
}

std::string_view Describe(Json::Kind kind) {
  switch (kind) {
    case Json::Kind::kNull:
      return "null";
    case Json::Kind::kBool:
      return "a boolean";
    case Json::Kind::kNumber:
      return "a number";
    case Json::Kind::kString:
      return "a string";
    case Json::Kind::kArray:
      return "an array";
    case Json::Kind::kObject:
      return "an object";
  }
  std::unreachable();
}

}  // namespace kronika::schema
