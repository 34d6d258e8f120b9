// The types of a parsed Avro schema. They form a graph, because a record may contain itself.
//
// Pure. Source: the Apache Avro specification 1.12, "Schema Declaration".
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json_document.h"

namespace kronika::schema::avro {

inline constexpr std::size_t kNameBytesMax = 1024;  // with the namespace
inline constexpr std::size_t kValueDepthMax = 500;  // of records, arrays and maps in a value

enum class Kind : std::uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion
};

std::string_view NameOf(Kind kind);
std::optional<Kind> PrimitiveNamed(std::string_view name);

struct FullName {
  std::string_view space;  // empty: the null namespace
  std::string_view name;

  // `space` applies if `text` has no dot.
  static FullName Of(std::string_view text, std::string_view space);
  std::string ToString() const;
  auto operator<=>(const FullName&) const = default;
};

struct Type;

struct Field {
  std::string_view name;
  const Type* type = nullptr;
  const Json* default_value = nullptr;
  std::vector<std::string_view> aliases = {};
  std::string_view order = "ascending";
  const Json* source = nullptr;
};

// The logical type of that name.
struct Decimal {
  int precision = 0;
  int scale = 0;
  bool operator==(const Decimal&) const = default;
};

// A field whose values take at least one byte.
struct EncodedField {
  Kind kind = Kind::kNull;
  std::uint32_t position = 0;  // in Type::fields
  const Type* type = nullptr;
};

struct Type {
  Kind kind = Kind::kNull;
  bool takes_no_bytes = false;  // null, an empty fixed, and records of only those
  std::uint32_t size = 0;       // of a fixed
  const Type* items = nullptr;  // of an array or a map
  std::vector<const Type*> branches = {};
  std::vector<EncodedField> encoded_fields = {};
  std::vector<std::string_view> symbols = {};
  std::vector<Field> fields = {};
  std::map<std::string_view, std::size_t> positions = {};  // of fields or symbols, by name
  std::optional<std::string_view> default_symbol = {};
  std::string_view logical_type = {};
  std::optional<Decimal> decimal = {};
  FullName name = {};
  std::vector<FullName> aliases = {};
  const Json* source = nullptr;  // the declaration, unless that is only a primitive's name

  bool is_named() const {
    return kind == Kind::kRecord || kind == Kind::kEnum || kind == Kind::kFixed;
  }
  // The full name, or else the kind's name. It identifies a branch of a union.
  std::string Label() const;
  bool HasLabel(std::string_view label) const;
};

// One schema's types. They point into `document`, and to the types of `references`.
struct TypeGraph {
  Json document;
  std::deque<Type> types;
  std::map<FullName, const Type*> named;  // those that this schema defines
  const Type* root = nullptr;
  bool uses_names_early = false;  // before their definitions
  std::vector<std::shared_ptr<const TypeGraph>> references;

  // The direct and indirect references, each once.
  std::vector<const TypeGraph*> AllReferences() const;
};

// Text from a schema or a value, quoted and shortened for a message.
std::string Excerpt(std::string_view text);

// The place of an error in a value. It is built from the inside out, while the calls return.
class ValuePath {
 public:
  void PrependField(std::string_view name);
  void PrependIndex(std::uint64_t index);
  void PrependKey(std::string_view key);
  // kInvalidArgument, as in "field lines[2].price: PROBLEM".
  std::unexpected<Error> Failure(std::string_view problem) const;

 private:
  void Prepend(std::string_view step);

  std::string text_;
  bool shortened_ = false;
};

}  // namespace kronika::schema::avro
