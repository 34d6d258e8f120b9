// See schema.h.
#include "schema/schema.h"

#include <utility>

namespace kronika::schema {

std::string_view Name(Format format) {
  switch (format) {
    case Format::kAvro:
      return "AVRO";
    case Format::kProtobuf:
      return "PROTOBUF";
    case Format::kJson:
      return "JSON";
  }
  std::unreachable();
}

std::optional<Format> FormatNamed(std::string_view name) {
  for (const Format format : {Format::kAvro, Format::kProtobuf, Format::kJson}) {
    if (Name(format) == name) return format;
  }
  return std::nullopt;
}

Likeness Schema::LikenessOf(const Schema& stored, Normalization normalization) const {
  const bool same = normalization == Normalization::kNone
                        ? canonical_text() == stored.canonical_text()
                        : NormalizedText() == stored.NormalizedText();
  return same ? Likeness::kIdentical : Likeness::kDifferent;
}

}  // namespace kronika::schema
