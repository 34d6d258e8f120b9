// Values in Avro's binary encoding: checking them, and converting them to and from JSON.
//
// The JSON is the specification's JSON encoding, except that a decimal is a number. As in
// Confluent's serializers, the payload of the schema "bytes" has no length before it.
//
// Pure. Errors are kInvalidArgument, and name the field. Source: the Apache Avro specification
// 1.12, "Data Serialization and Deserialization".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "schema/avro/types.h"

namespace kronika::schema::avro {

// Array items that take no bytes, in one payload. A few bytes can announce any number of them.
inline constexpr std::uint64_t kEmptyItemsMax = 1'000'000;

enum class Strings : bool { kAnyBytes, kUtf8 };

// Whether the payload is exactly one value of the type. It allocates nothing unless it fails, and
// its time is proportional to the payload's size.
Status Validate(const Type& type, Bytes payload, Strings strings);

// Fails for a string that is not UTF-8, which JSON cannot hold.
Result<std::string> ToJson(const Type& type, Bytes payload);

// Also accepts a union's value without the name of its branch, for the first branch that takes it
// without rounding; a record without the fields that have defaults; and a decimal in quotes.
Result<std::string> FromJson(const Type& type, std::string_view json);

// Avro's zigzag encoding keeps the sign in the lowest bit.
constexpr std::int64_t FromZigzag(std::uint64_t value) {
  return static_cast<std::int64_t>((value >> 1) ^ (0 - (value & 1)));
}

}  // namespace kronika::schema::avro
