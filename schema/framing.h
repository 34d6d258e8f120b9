// How a record's key or value names its schema, in Confluent's wire format:
//
//   prefix:  0, the id as 4 big-endian bytes   or   1, the GUID as 16 bytes
//
// The prefix stands before the payload, or in a record header. Protobuf's message indexes follow
// the prefix, wherever it is. If a header is repeated, the last one counts.
//
// Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/buffer.h"
#include "base/result.h"

namespace kronika::schema {

inline constexpr std::string_view kKeySchemaIdHeader = "__key_schema_id";
inline constexpr std::string_view kValueSchemaIdHeader = "__value_schema_id";

using Guid = std::array<std::uint8_t, 16>;
using SchemaId = std::variant<std::int32_t, Guid>;

// As in 0f8fad5b-d9cb-469f-a165-70867728950e.
std::string FormatGuid(const Guid& guid);
std::optional<Guid> ParseGuid(std::string_view text);
// "id 7", or "GUID 0f8fad5b-...".
std::string Describe(const SchemaId& id);

// Points into the record.
struct Framed {
  SchemaId id;
  Bytes header_rest;  // what follows the prefix in the header
  Bytes body;         // the key or value, without a prefix

  // The payload that Schema's functions take. It is copied to `scratch` only if it has two parts.
  Bytes Payload(std::string& scratch) const;
};

// `data` is a key or a value, and `header` the value of its schema id header, if the record has
// one. Fails with kInvalidArgument if there is no prefix.
Result<Framed> Unframe(Bytes data, std::optional<Bytes> header = std::nullopt);

// The prefix, followed by the payload.
std::string Frame(const SchemaId& id, std::string_view payload);

}  // namespace kronika::schema
