// From a schema's JSON to its types; see parser.h. A name that is used early is parsed at that
// place, so the recursion is bounded by the depth of the canonical text.
#include "schema/avro/parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

#include "base/text/split.h"
#include "schema/avro/defaults.h"
#include "schema/avro/numbers.h"

namespace kronika::schema::avro {
namespace {

// Like Java, this allows letters outside ASCII.
bool IsIdentifier(std::string_view text, std::string_view also_allowed = "") {
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
  };
  return !text.empty() && is_letter(text[0]) && std::ranges::all_of(text, [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || also_allowed.contains(c);
  });
}

bool IsNamespace(std::string_view text) {
  if (text.starts_with('.') || text.ends_with('.') || text.contains("..")) return false;
  return text.empty() || std::ranges::all_of(SplitAt(text, '.'), [](std::string_view part) {
           return IsIdentifier(part, "-");
         });
}

// An invalid logical type is ignored, as the specification requires. `type` is bytes or a fixed.
std::optional<Decimal> DecimalOf(const Type& type) {
  if (type.logical_type != "decimal") return std::nullopt;
  const Json* const given_scale = type.source->Find("scale");
  const std::int64_t precision = (*type.source)["precision"].AsInteger().value_or(0);
  const std::int64_t scale = given_scale != nullptr ? given_scale->AsInteger().value_or(-1) : 0;
  if (precision < 1 || precision > kDecimalDigitsMax || scale < 0 || scale > precision)
    return std::nullopt;
  const double digits_of_fixed = std::log10(2) * (8.0 * type.size - 1);
  if (type.kind == Kind::kFixed && static_cast<double>(precision) > digits_of_fixed)
    return std::nullopt;
  return Decimal{.precision = static_cast<int>(precision), .scale = static_cast<int>(scale)};
}

// `space` is the namespace of the enclosing record.
FullName DeclaredName(const Json& json, std::string_view space) {
  if (json["namespace"].is_string()) space = json["namespace"].text();
  return FullName::Of(json["name"].text(), space);
}

struct Declaration {
  const Json* json = nullptr;
  std::string_view space;
};

// The first declaration of each name in a type.
void ListDeclarations(const Json& json, std::string_view space,
                      std::map<FullName, Declaration>& out) {
  for (const Json& branch : json.items()) ListDeclarations(branch, space, out);
  const std::string_view kind = json["type"].text();
  if (kind == "array" || kind == "map")
    ListDeclarations(json[kind == "array" ? "items" : "values"], space, out);
  const bool is_record = kind == "record" || kind == "error";
  if (!is_record && kind != "enum" && kind != "fixed") return;
  const FullName name = DeclaredName(json, space);
  out.emplace(name, Declaration{&json, space});
  if (!is_record) return;
  for (const Json& field : json["fields"].items()) ListDeclarations(field["type"], name.space, out);
}

bool SameDefinition(const Type& a, const Type& b);

// Named types are compared where they are defined.
bool SameUse(const Type* a, const Type* b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->is_named() ? b->is_named() && a->name == b->name : SameDefinition(*a, *b);
}

bool SameField(const Field& a, const Field& b) {
  const bool same_default = a.default_value != nullptr && b.default_value != nullptr
                                ? *a.default_value == *b.default_value
                                : a.default_value == b.default_value;
  return a.name == b.name && a.order == b.order && same_default && SameUse(a.type, b.type);
}

bool SameDefinition(const Type& a, const Type& b) {
  return a.kind == b.kind && a.size == b.size && a.symbols == b.symbols &&
         SameUse(a.items, b.items) && std::ranges::equal(a.branches, b.branches, SameUse) &&
         std::ranges::equal(a.fields, b.fields, SameField) && a.logical_type == b.logical_type &&
         a.decimal == b.decimal;
}

class TypeParser {
 public:
  TypeParser(TypeGraph& graph, Origin origin) : graph_(graph), strict_(origin == Origin::kNew) {}

  Status ImportReferences() {
    for (const TypeGraph* reference : graph_.AllReferences()) {
      for (const auto& [name, type] : reference->named) {
        const auto [known, added] = visible_.emplace(name, type);
        if (added || !strict_ || SameDefinition(*known->second, *type)) continue;
        return Invalid(fmt::format(
            "the references contain two different definitions of {}; refer to one version of it",
            name.ToString()));
      }
    }
    return {};
  }

  // `space` is the namespace of the enclosing record.
  Result<const Type*> ParseType(const Json& json, std::string_view space) {
    if (json.is_string()) return Find(json.text(), space);
    if (depth_ >= kDepthMax) {
      return Invalid(fmt::format(
          "with each type defined where it is first used, the schema has more than {} levels",
          kDepthMax));
    }
    const std::size_t outer = depth_;
    const std::string_view kind = json["type"].text();
    depth_ += kind == "record" || kind == "error" ? 3 : 1;
    auto type = ParseDeclaration(json, space);
    depth_ = outer;
    return type;
  }

 private:
  // What is being parsed, for errors.
  struct Place {
    const Type* type = nullptr;
    std::string_view field = {};
  };

  Result<const Type*> ParseDeclaration(const Json& json, std::string_view space) {
    if (json.is_array()) return ParseUnion(json, space);
    if (!json.is_object()) {
      return Invalid(fmt::format("a type must be a name, an object or an array, not {}{}",
                                 Describe(json.kind()),
                                 json.is_null() ? "; write \"null\" in quotes" : ""));
    }
    if (!json["type"].is_string()) return Invalid("a type needs the attribute \"type\", a string");
    const std::string_view name = json["type"].text();
    if (name == "record" || name == "error") return ParseNamed(Kind::kRecord, json, space);
    if (name == "enum") return ParseNamed(Kind::kEnum, json, space);
    if (name == "fixed") return ParseNamed(Kind::kFixed, json, space);
    if (name == "array") return ParseCollection(Kind::kArray, json, space);
    if (name == "map") return ParseCollection(Kind::kMap, json, space);
    const auto primitive = PrimitiveNamed(name);
    if (!primitive) return Find(name, space);
    Type& type = Add(*primitive, &json);
    if (type.kind == Kind::kBytes) type.decimal = DecimalOf(type);
    return &type;
  }

  std::unexpected<Error> Invalid(std::string problem) const {
    if (place_.type != nullptr && place_.field.empty()) {
      problem = fmt::format("{} {}: {}", NameOf(place_.type->kind), place_.type->Label(), problem);
    } else if (place_.type != nullptr) {
      problem = fmt::format("field {}.{}: {}", place_.type->Label(), place_.field, problem);
    }
    return Fail(ErrorCode::kInvalidArgument, std::move(problem));
  }

  Type& Add(Kind kind, const Json* source) {
    return graph_.types.emplace_back(
        Type{.kind = kind,
             .takes_no_bytes = kind == Kind::kNull,
             .logical_type = source != nullptr ? (*source)["logicalType"].text() : "",
             .source = source});
  }

  Result<const Type*> Find(std::string_view name, std::string_view space) {
    if (const auto kind = PrimitiveNamed(name)) {
      const Type*& primitive = primitives_[std::to_underlying(*kind)];
      if (primitive == nullptr) primitive = &Add(*kind, nullptr);
      return primitive;
    }
    for (const std::string_view candidate : {space, std::string_view()}) {
      const auto found = visible_.find(FullName::Of(name, candidate));
      if (found != visible_.end()) return found->second;
    }
    if (declarations_.empty()) ListDeclarations(graph_.document, "", declarations_);
    if (const auto later = declarations_.find(FullName::Of(name, space));
        later != declarations_.end()) {
      graph_.uses_names_early = true;
      return ParseType(*later->second.json, later->second.space);
    }
    if (std::ranges::contains(
            std::array<std::string_view, 5>{"record", "enum", "fixed", "array", "map"}, name)) {
      return Invalid(fmt::format(
          R"(the type "{0}" must be declared in an object of its own: "type": {{"type": "{0}", ...}})",
          name));
    }
    return Invalid(fmt::format("unknown type {}; define it, or add a reference to its schema",
                               Excerpt(FullName::Of(name, space).ToString())));
  }

  Result<const Type*> ParseUnion(const Json& json, std::string_view space) {
    Type& type = Add(Kind::kUnion, nullptr);
    std::set<FullName> labels;
    for (const Json& item : json.items()) {
      if (item.is_array()) return Invalid("a union must not directly contain another union");
      KRONIKA_ASSIGN(const Type* const branch, ParseType(item, space));
      const FullName label = branch->is_named() ? branch->name : FullName{{}, NameOf(branch->kind)};
      if (!labels.insert(label).second)
        return Invalid(fmt::format("the union contains {} twice", branch->Label()));
      type.branches.push_back(branch);
    }
    return &type;
  }

  Result<const Type*> ParseCollection(Kind kind, const Json& json, std::string_view space) {
    const std::string_view attribute = kind == Kind::kArray ? "items" : "values";
    const Json* const items = json.Find(attribute);
    if (items == nullptr)
      return Invalid(fmt::format("the {} needs the attribute \"{}\"", NameOf(kind), attribute));
    Type& type = Add(kind, &json);
    KRONIKA_ASSIGN(type.items, ParseType(*items, space));
    return &type;
  }

  Status CheckName(const FullName& name, std::string_view what) const {
    if (name.space.size() + name.name.size() > kNameBytesMax) {
      return Invalid(fmt::format("the {} {} is longer than {} bytes", what,
                                 Excerpt(name.ToString()), kNameBytesMax));
    }
    if (!strict_ || (IsIdentifier(name.name) && IsNamespace(name.space))) return {};
    return Invalid(fmt::format(
        "invalid {} {}: a name begins with a letter or '_', and contains only those and digits",
        what, Excerpt(name.ToString())));
  }

  // Each only once.
  Result<std::vector<std::string_view>> ParseAliases(const Json& json) const {
    std::vector<std::string_view> aliases;
    const Json* const list = json.Find("aliases");
    if (list == nullptr) return aliases;
    if (!list->is_array() || !std::ranges::all_of(list->items(), &Json::is_string))
      return Invalid("\"aliases\" must be an array of strings");
    std::set<std::string_view> seen;
    for (const Json& alias : list->items()) {
      if (seen.insert(alias.text()).second) aliases.push_back(alias.text());
    }
    return aliases;
  }

  Status ParseNames(Type& type, std::string_view space) {
    const Json& json = *type.source;
    if (!json["name"].is_string())
      return Invalid(fmt::format("the {} needs the attribute \"name\"", NameOf(type.kind)));
    type.name = DeclaredName(json, space);
    KRONIKA_TRY(CheckName(type.name, "type name"));
    place_ = {.type = &type};
    if (type.name.space.empty() && PrimitiveNamed(type.name.name))
      return Invalid("a type must not have the name of a primitive type");
    KRONIKA_ASSIGN(const auto aliases, ParseAliases(json));
    std::set<FullName> seen;
    for (const std::string_view text : aliases) {
      const FullName alias = FullName::Of(text, type.name.space);
      if (seen.insert(alias).second) type.aliases.push_back(alias);
    }
    return {};
  }

  Result<const Type*> ParseNamed(Kind kind, const Json& json, std::string_view space) {
    if (const auto known = visible_.find(DeclaredName(json, space));
        known != visible_.end() && known->second->source == &json)
      return known->second;  // it was used early
    const Place outer = place_;
    Type& type = Add(kind, &json);
    KRONIKA_TRY(ParseNames(type, space));
    if (std::ranges::contains(open_, type.name))
      return Invalid("it is defined again inside itself");
    const Type* const first = visible_.emplace(type.name, &type).first->second;
    open_.push_back(type.name);
    KRONIKA_TRY(kind == Kind::kRecord ? ParseFields(type)
                : kind == Kind::kEnum ? ParseSymbols(type)
                                      : ParseSize(type));
    open_.pop_back();
    if (first == &type) {
      graph_.named.emplace(type.name, &type);
    } else if (!SameDefinition(*first, type)) {
      return Invalid("this name already has a different definition");
    }
    place_ = outer;
    return first;
  }

  Status ParseFields(Type& record) {
    const Json& fields = (*record.source)["fields"];
    if (!fields.is_array()) return Invalid("a record needs the attribute \"fields\", an array");
    for (const Json& json : fields.items()) {
      KRONIKA_ASSIGN(Field field, ParseField(json, record.name.space));
      const auto position = static_cast<std::uint32_t>(record.fields.size());
      if (!record.positions.emplace(field.name, position).second)
        return Invalid("the record has two fields of this name");
      if (!field.type->takes_no_bytes)
        record.encoded_fields.push_back({field.type->kind, position, field.type});
      record.fields.push_back(std::move(field));
      place_.field = {};
    }
    record.takes_no_bytes = record.encoded_fields.empty();
    return {};
  }

  Result<Field> ParseField(const Json& json, std::string_view space) {
    if (!json["name"].is_string()) return Invalid("each field needs the attribute \"name\"");
    Field field{
        .name = json["name"].text(), .default_value = json.Find("default"), .source = &json};
    KRONIKA_TRY(CheckName({{}, field.name}, "field name"));
    place_.field = field.name;
    const Json* const type = json.Find("type");
    if (type == nullptr) return Invalid("a field needs the attribute \"type\"");
    KRONIKA_ASSIGN(field.type, ParseType(*type, space));
    KRONIKA_ASSIGN(field.aliases, ParseAliases(json));
    const Json* const order = json.Find("order");
    if (order == nullptr) return field;
    for (const std::string_view known : {"ascending", "descending", "ignore"}) {
      field.order = known;
      if (std::ranges::equal(order->text(), known, {}, [](char c) { return c | 0x20; }))
        return field;
    }
    return Invalid("\"order\" must be ascending, descending or ignore");
  }

  Status ParseSymbols(Type& type) const {
    const Json& symbols = (*type.source)["symbols"];
    if (!symbols.is_array() || !std::ranges::all_of(symbols.items(), &Json::is_string))
      return Invalid("an enum needs the attribute \"symbols\", an array of strings");
    for (const Json& symbol : symbols.items()) {
      KRONIKA_TRY(CheckName({{}, symbol.text()}, "symbol"));
      if (!type.positions.emplace(symbol.text(), type.symbols.size()).second)
        return Invalid(fmt::format("the symbol {} is listed twice", Excerpt(symbol.text())));
      type.symbols.push_back(symbol.text());
    }
    const Json& fallback = (*type.source)["default"];
    if (!fallback.is_string()) return {};
    if (type.positions.contains(fallback.text())) type.default_symbol = fallback.text();
    if (type.default_symbol || !strict_) return {};
    return Invalid(fmt::format("the default {} is not a symbol", Excerpt(fallback.text())));
  }

  Status ParseSize(Type& type) const {
    const std::int64_t size = (*type.source)["size"].AsInteger().value_or(-1);
    if (size < 0 || !std::in_range<std::int32_t>(size))
      return Invalid("a fixed needs the attribute \"size\", a whole number of bytes");
    type.size = static_cast<std::uint32_t>(size);
    type.takes_no_bytes = size == 0;
    type.decimal = DecimalOf(type);
    return {};
  }

  TypeGraph& graph_;
  const bool strict_;
  std::map<FullName, const Type*> visible_;
  std::map<FullName, Declaration> declarations_;  // listed when a name is not visible
  std::vector<FullName> open_;                    // the definitions that enclose the current one
  std::size_t depth_ = 0;                         // of arrays and objects around the current type
  std::array<const Type*, std::to_underlying(Kind::kString) + 1> primitives_{};
  Place place_;
};

}  // namespace

Result<std::shared_ptr<const TypeGraph>> ParseTypes(
    std::string_view text, std::vector<std::shared_ptr<const TypeGraph>> references,
    Origin origin) {
  auto graph = std::make_shared<TypeGraph>();
  graph->references = std::move(references);
  KRONIKA_ASSIGN(graph->document, ParseJson(text, {.allow_comments = true}));
  TypeParser parser(*graph, origin);
  KRONIKA_TRY(parser.ImportReferences());
  KRONIKA_ASSIGN(graph->root, parser.ParseType(graph->document, ""));
  if (origin == Origin::kNew) KRONIKA_TRY(CheckDefaults(*graph));
  return graph;
}

}  // namespace kronika::schema::avro
