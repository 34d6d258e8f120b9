// Names of Avro types, and places in values; see types.h.
#include "schema/avro/types.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "schema/json_writer.h"

namespace kronika::schema::avro {
namespace {

constexpr std::array<std::string_view, 14> kKindNames = {
    "null",   "boolean", "int",  "long",  "float", "double", "bytes",
    "string", "record",  "enum", "fixed", "array", "map",    "union"};

}  // namespace

std::string_view NameOf(Kind kind) {
  return kKindNames[std::to_underlying(kind)];
}

std::optional<Kind> PrimitiveNamed(std::string_view name) {
  for (std::uint8_t kind = 0; kind <= std::to_underlying(Kind::kString); ++kind) {
    if (kKindNames[kind] == name) return static_cast<Kind>(kind);
  }
  return std::nullopt;
}

FullName FullName::Of(std::string_view text, std::string_view space) {
  const std::size_t dot = text.rfind('.');
  if (dot == text.npos) return {.space = space, .name = text};
  return {.space = text.substr(0, dot), .name = text.substr(dot + 1)};
}

std::string FullName::ToString() const {
  return space.empty() ? std::string(name) : fmt::format("{}.{}", space, name);
}

std::string Type::Label() const {
  return is_named() ? name.ToString() : std::string(NameOf(kind));
}

bool Type::HasLabel(std::string_view label) const {
  return is_named() ? FullName::Of(label, "") == name : label == NameOf(kind);
}

std::vector<const TypeGraph*> TypeGraph::AllReferences() const {
  std::vector<const TypeGraph*> all;
  const auto add_references_of = [&](const TypeGraph& graph) {
    for (const auto& reference : graph.references) {
      if (!std::ranges::contains(all, reference.get())) all.push_back(reference.get());
    }
  };
  add_references_of(*this);
  for (std::size_t i = 0; i < all.size(); ++i) add_references_of(*all[i]);
  return all;
}

std::string Excerpt(std::string_view text) {
  constexpr std::size_t kBytesMax = 100;
  return QuoteJson(text.substr(0, kBytesMax)) + (text.size() > kBytesMax ? "..." : "");
}

void ValuePath::PrependField(std::string_view name) {
  Prepend(fmt::format(".{}", name));
}

void ValuePath::PrependIndex(std::uint64_t index) {
  Prepend(fmt::format("[{}]", index));
}

void ValuePath::PrependKey(std::string_view key) {
  Prepend(fmt::format("[{}]", Excerpt(key)));
}

void ValuePath::Prepend(std::string_view step) {
  constexpr std::size_t kBytesMax = 200;
  shortened_ = text_.size() > kBytesMax;
  if (!shortened_) text_.insert(0, step);
}

std::unexpected<Error> ValuePath::Failure(std::string_view problem) const {
  if (text_.empty()) return Fail(ErrorCode::kInvalidArgument, std::string(problem));
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("field {}{}: {}", shortened_ ? "..." : "",
                          std::string_view(text_).substr(text_.starts_with('.') ? 1 : 0), problem));
}

}  // namespace kronika::schema::avro
