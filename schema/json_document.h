// Json: a JSON document whose members keep their order and whose numbers keep their digits.
//
// Pure; any thread. Source: RFC 8259.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"
#include "schema/schema.h"

namespace kronika::schema {

struct JsonMember;

// An accessor that is called on another kind of value returns nothing, false or an empty range.
class Json {
 public:
  enum class Kind : std::uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };

  // Not inline, because JsonMember is still incomplete here.
  Json();  // null
  Json(const Json& other);
  Json(Json&& other) noexcept;
  Json& operator=(const Json& other);
  Json& operator=(Json&& other) noexcept;
  ~Json();

  static Json Bool(bool value);
  static Json Integer(std::int64_t value);
  static Json Number(std::string digits);  // must be a JSON number
  static Json String(std::string text);
  static Json Array();
  static Json Array(std::vector<Json> items);
  static Json Object();
  static Json Object(std::vector<JsonMember> members);  // their names must be unique

  Kind kind() const { return static_cast<Kind>(value_.index()); }
  bool is_null() const { return kind() == Kind::kNull; }
  bool is_bool() const { return kind() == Kind::kBool; }
  bool is_number() const { return kind() == Kind::kNumber; }
  bool is_string() const { return kind() == Kind::kString; }
  bool is_array() const { return kind() == Kind::kArray; }
  bool is_object() const { return kind() == Kind::kObject; }

  bool is_true() const;
  // A string's text, or a number's digits.
  std::string_view text() const;
  // Only for a number that fits and has neither fraction nor exponent.
  std::optional<std::int64_t> AsInteger() const;
  std::optional<double> AsDouble() const;
  std::span<const Json> items() const;
  std::span<const JsonMember> members() const;

  // These search the members one by one. The operator returns null for a missing member.
  const Json* Find(std::string_view name) const;
  const Json& operator[](std::string_view name) const;

  // Replaces or appends a member of an object.
  Json& Set(std::string_view name, Json value);
  // Appends an item to an array.
  Json& Append(Json item);

  // Compares the order of members and the digits of numbers, too: 1 is not 1.0.
  bool operator==(const Json& other) const;

 private:
  struct Digits {
    std::string text;
    bool operator==(const Digits&) const = default;
  };
  // In the order of Kind.
  std::variant<std::monostate, bool, Digits, std::string, std::vector<Json>,
               std::vector<JsonMember>>
      value_;
};

struct JsonMember {
  std::string name;
  Json value;
  bool operator==(const JsonMember&) const = default;
};

// "a string", "an object" and so on, for error messages.
std::string_view Describe(Json::Kind kind);

struct JsonLimits {
  std::size_t bytes_max = kSchemaBytesMax;
  std::size_t depth_max = kDepthMax;  // of nested arrays and objects
  bool allow_comments = false;
};

// Accepts a byte order mark. Of members with the same name, the first gives the position and the
// last the value. Fails with kInvalidArgument, and names the line and column or the limit.
Result<Json> ParseJson(std::string_view text, const JsonLimits& limits = {});
// The same checks, without building a document.
Status CheckJson(std::string_view text, const JsonLimits& limits = {});

}  // namespace kronika::schema
