// Node: one schema or subschema of a JSON Schema, in a form that is the same for all drafts.
//
// A value is valid if it meets the node's own keywords and all nodes of `all_of`. A $ref is one of
// those, and so is each anyOf, oneOf, not and if, as a node of its own kind. Annotations such as
// title and format are left out. Nodes may form cycles.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json_document.h"

namespace kronika::schema::json {

// The last two are for a schema without a known $schema, whose keywords may be of any draft.
enum class Draft : std::uint8_t { k4, k6, k7, k2019, k2020, kUnnamed, kUnknown };

// A set of kinds of values. The type "number" is kInteger and kFraction.
using Types = std::uint8_t;
inline constexpr Types kNull = 1;
inline constexpr Types kBoolean = 2;
inline constexpr Types kInteger = 4;
inline constexpr Types kFraction = 8;
inline constexpr Types kString = 16;
inline constexpr Types kArray = 32;
inline constexpr Types kObject = 64;
inline constexpr Types kNumber = kInteger | kFraction;
inline constexpr Types kAllTypes = 127;

inline constexpr std::pair<std::string_view, Types> kTypeNames[] = {
    {"null", kNull},     {"boolean", kBoolean}, {"number", kNumber}, {"integer", kInteger},
    {"string", kString}, {"array", kArray},     {"object", kObject}};

// Holds every 64-bit integer exactly.
using Number = long double;
inline constexpr Number kUnbounded = std::numeric_limits<Number>::infinity();

struct Range {
  Number min = -kUnbounded;
  Number max = kUnbounded;
  bool min_excluded = false;
  bool max_excluded = false;

  void RaiseMin(Number to, bool excluded) {
    if (to < min) return;
    min_excluded = excluded || (to == min && min_excluded);
    min = to;
  }
  void LowerMax(Number to, bool excluded) {
    if (to > max) return;
    max_excluded = excluded || (to == max && max_excluded);
    max = to;
  }
  bool empty() const { return min > max || (min == max && (min_excluded || max_excluded)); }
  bool operator==(const Range&) const = default;
};

// One value of an enum or a const.
struct Literal {
  std::string key;  // its JSON text, the same for equal values
  Types type = 0;
  const Json* value = nullptr;
  Number number = 0;  // a number's value, a string's length, or the count of items or members
};

// The keywords that hold no subschemas.
struct Assertions {
  Types types = kAllTypes;
  Range number;
  Range length = {.min = 0};
  Range item_count = {.min = 0};
  Range property_count = {.min = 0};
  Range contains_count = {.min = 0};
  std::optional<Number> multiple_of;
  std::optional<std::string_view> pattern;
  bool unique_items = false;
  std::set<std::string_view> required;
  std::map<std::string_view, std::set<std::string_view>> dependent_required;
  // A keyword whose effect is not worked out. Only an equal node is known to meet it.
  std::string opaque;

  bool operator==(const Assertions&) const = default;
};

struct Node;
using NamedNodes = std::map<std::string_view, const Node*>;

// Its views and pointers to Json refer to the schema's documents. A null node accepts everything.
struct Node : Assertions {
  enum class Kind : std::uint8_t { kPlain, kAnyOf, kOneOf, kNot, kIf };

  Kind kind = Kind::kPlain;
  std::vector<const Node*> operands;     // of the other kinds; for kIf: if, then, else
  const Node* alternative_of = nullptr;  // the union that has it as an operand
  std::vector<const Node*> all_of;
  std::optional<std::vector<Literal>> literals;  // sorted by key

  std::vector<const Node*> prefix_items;
  const Node* other_items = nullptr;
  const Node* contains = nullptr;
  const Node* unevaluated_items = nullptr;

  NamedNodes properties;
  NamedNodes pattern_properties;
  NamedNodes dependent_schemas;
  const Node* other_properties = nullptr;
  const Node* property_names = nullptr;
  const Node* unevaluated_properties = nullptr;

  Draft draft = Draft::kUnnamed;
  bool has_default = false;
  std::size_t index = 0;  // among the nodes of its schema
  // Its place, for messages: the path of `parent`, then `step`.
  const Node* parent = nullptr;
  std::string step;

  bool is_union() const { return kind == Kind::kAnyOf || kind == Kind::kOneOf; }
};

// Such as "#/properties/id". Long names are cut.
std::string PathOf(const Node& node);

}  // namespace kronika::schema::json
