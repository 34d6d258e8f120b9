// The model of a .kmsg text: messages, their structs and fields, and in which versions each of them
// exists.
//
// One thread (a host tool). The parser makes it, the emitters read it; proto/kafka/README.md is the
// language.
//
// 1. Structs stand before the structs that use them.
// 2. Every version range lies inside its message's served range once Parse() has returned.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace kronika::kmsgc {

// Versions first..last, both included; kOpen as `last` means "and all later ones".
struct Versions {
  static constexpr int kOpen = 32767;
  int first = 0;
  int last = kOpen;

  bool Empty() const { return first > last; }
  bool Covers(const Versions& other) const { return first <= other.first && other.last <= last; }
  Versions Within(const Versions& other) const {
    return {first > other.first ? first : other.first, last < other.last ? last : other.last};
  }
};

enum class Base {
  kBool,
  kI8,
  kI16,
  kU16,
  kI32,
  kU32,
  kI64,
  kF64,
  kUuid,
  kString,
  kBytes,
  kRecords,
  kError,
  kStruct,
};

// How each type is spelled. A struct has its own name in a schema and in C++.
struct BaseNames {
  Base base;
  const char* schema;       // in a .kmsg file
  const char* description;  // in `kmsgc describe`
  const char* layout;       // its Kind in proto/kafka/layout.h
  const char* cpp;          // in a message that owns its bytes
};
inline constexpr BaseNames kBaseNames[] = {
    {Base::kBool, "bool", "bool", "kBool", "bool"},
    {Base::kI8, "i8", "int8", "kInt8", "std::int8_t"},
    {Base::kI16, "i16", "int16", "kInt16", "std::int16_t"},
    {Base::kU16, "u16", "uint16", "kInt16", "std::uint16_t"},
    {Base::kI32, "i32", "int32", "kInt32", "std::int32_t"},
    {Base::kU32, "u32", "uint32", "kInt32", "std::uint32_t"},
    {Base::kI64, "i64", "int64", "kInt64", "std::int64_t"},
    {Base::kF64, "f64", "float64", "kFloat64", "double"},
    {Base::kUuid, "uuid", "uuid", "kUuid", "Uuid"},
    {Base::kString, "string", "string", "kText", "std::string"},
    {Base::kBytes, "bytes", "bytes", "kBytes", "Slice"},
    {Base::kRecords, "records", "records", "kBytes", "Slices"},
    {Base::kError, "error", "int16", "kInt16", "KafkaError"},
    {Base::kStruct, "", "struct", "kStruct", ""},
};

inline const BaseNames& NamesOf(Base base) {
  return *std::ranges::find(kBaseNames, base, &BaseNames::base);
}

// Where a field of an error response takes its value from; see "Error responses" in the README.
struct Echo {
  std::string source;         // the request's field, in the element at hand
  std::string element_field;  // for an array of scalars: the field that takes the element
};

struct Field {
  std::string name;
  std::string comment;
  int line = 0;
  Base base = Base::kI32;
  std::string struct_name;  // of kStruct
  bool array = false;
  Versions versions;
  std::optional<Versions> nullable;  // absent: never null
  std::optional<int> tag;
  std::optional<std::string> default_value;  // as in the text; "null" for null
  bool fixed = false;                        // keeps its old length form in flexible versions
  bool sensitive = false;                    // masked in dumps
  bool top_error = false;
  bool part_error = false;
  bool error_text = false;
  std::optional<std::string> failed_value;  // in an error response
  std::vector<Echo> echoes;
};

struct Struct {
  std::string name;  // empty: the message itself
  std::string comment;
  std::vector<Field> fields;
};

enum class Side { kRequest, kResponse, kPlain };

inline const Field* FindField(const Struct* fields, const std::string& name) {
  if (fields == nullptr) return nullptr;
  for (const Field& field : fields->fields) {
    if (field.name == name) return &field;
  }
  return nullptr;
}

struct Message {
  std::string name;  // for example FetchRequest
  Side side = Side::kPlain;
  std::vector<Struct> structs;
  Struct root;
  // Requests and plain messages are views into the bytes that they were read from; responses own
  // their texts.
  bool views() const { return side != Side::kResponse; }
  const Struct* Find(const std::string& struct_name) const {
    for (const Struct& candidate : structs) {
      if (candidate.name == struct_name) return &candidate;
    }
    return nullptr;
  }
};

// A right that an API needs; see "Rights" in the README.
struct Need {
  int line = 0;
  std::string operation;          // READ
  std::string resource;           // topic
  std::string cluster_operation;  // that will do instead; empty: none
  std::string field;              // of the request: the resource's name, or a list of resources
  std::string element_field;      // the name in an element of that list
  std::string name;  // by which a rule in broker/kafka/rights knows it; then there is no field
};

// One .kmsg file.
struct Schema {
  std::string file;                // its name without folder and ending
  std::string comment;             // the lines above the first statement
  std::string name;                // Fetch
  std::optional<int> key;          // absent: plain messages that belong to no API
  std::optional<int> record_type;  // of a key or value in an internal topic
  Versions serve;
  std::optional<Versions> advertise;
  std::optional<int> flexible_first;
  std::optional<int> response_header;      // a fixed version of the response header
  std::vector<Message> messages;           // request and response, or the one plain message
  std::optional<std::vector<Need>> needs;  // absent: the text does not say
  bool bare_refusal = false;               // a request that is denied as a whole is not echoed
  bool traced = false;                     // what it changes is written to the audit log

  const Message* Find(Side side) const {
    for (const Message& message : messages) {
      if (message.side == side) return &message;
    }
    return nullptr;
  }
};

}  // namespace kronika::kmsgc
