// Prints a .proto file from its descriptors, so that the text and the FileDescriptorProto of one
// schema get the same text. Comments are dropped, and types have their full names.
//
// Records name their message type by its position, so messages are never reordered, as Google's
// DebugString() would do.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "schema/protobuf/library.h"

namespace kronika::schema {

enum class DeclarationOrder : std::uint8_t {
  kAsWritten,
  // As far as Confluent's text keeps it: plain imports precede public ones, and plain fields
  // precede oneofs and groups. Extensions are grouped by what they extend.
  kGrouped,
  // Imports, enums and services by name; fields, values and ranges by number.
  kSorted,
  // Also an enum's first value, which is its default, and the aliases of a value.
  kFullySorted,
};

// Where the types that maps declare stand among the nested messages; see message_indexes.h.
enum class MapEntries : std::uint8_t {
  // An empty message keeps the place of each that precedes a message, and the maps follow all
  // messages. Where that is impossible, the entry is spelled out, which protoc refuses.
  kPlaceholders,
  kImplied,  // in place only for protoc
  kLast,     // behind all messages, whose indexes change
};

// Confluent's registry keeps only those options of a descriptor that it knows.
enum class PrintedOptions : std::uint8_t { kAll, kKeptByConfluent };

struct PrintStyle {
  DeclarationOrder order = DeclarationOrder::kAsWritten;
  MapEntries entries = MapEntries::kPlaceholders;
  PrintedOptions options = PrintedOptions::kAll;
};

std::string PrintProtoFile(const pb::FileDescriptor& file, PrintStyle style);

}  // namespace kronika::schema
