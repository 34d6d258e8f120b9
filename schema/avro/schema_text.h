// The text of an Avro schema as Confluent's registry stores it. That is what Apache Avro's Java
// library prints: no white space, attributes in a fixed order, namespaces only where they change.
// Unlike the specification's Parsing Canonical Form, it keeps documentation, defaults and custom
// properties. Schemas that differ only in spelling have the same text.
//
// Pure.
#pragma once

#include <string>

#include "schema/avro/types.h"

namespace kronika::schema::avro {

enum class TextForm : std::uint8_t {
  kCanonical,
  kSorted,      // with sorted aliases, properties and members of their values
  kNormalized,  // also without empty documentation of types, and with real defaults as such
};

std::string SchemaText(const TypeGraph& graph, TextForm form);
// The canonical text with the types of all references written out. kInvalidArgument beyond 16 MiB
// or 1,000 levels.
Result<std::string> ResolvedSchemaText(const TypeGraph& graph);
// Whether the two have the same text in this form, once their references are written out.
bool HaveSameText(const Type& first, const Type& second, TextForm form);

}  // namespace kronika::schema::avro
