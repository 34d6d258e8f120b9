// Prints an Avro schema; see schema_text.h.
#include "schema/avro/schema_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include "schema/avro/numbers.h"
#include "schema/json_writer.h"

namespace kronika::schema::avro {
namespace {

using AttributeNames = std::span<const std::string_view>;

// All other attributes are custom properties. The last one is reserved only in an enum.
constexpr std::string_view kTypeAttributes[] = {"type",    "name",    "namespace", "doc",
                                                "fields",  "items",   "values",    "size",
                                                "symbols", "aliases", "default"};
constexpr std::string_view kFieldAttributes[] = {"name",    "type",  "doc",
                                                 "default", "order", "aliases"};
constexpr std::string_view kLogicalTypesOfLong[] = {
    "time-micros",          "timestamp-millis",       "timestamp-micros",
    "timestamp-nanos",      "local-timestamp-millis", "local-timestamp-micros",
    "local-timestamp-nanos"};

bool HasKnownLogicalType(const Type& type) {
  const std::string_view name = type.logical_type;
  if (name == "uuid") return type.kind == Kind::kString || type.size == 16;
  if (name == "duration") return type.size == 12;
  if (name == "big-decimal") return type.kind == Kind::kBytes;
  if (name == "date" || name == "time-millis") return type.kind == Kind::kInt;
  if (std::ranges::contains(kLogicalTypesOfLong, name)) return type.kind == Kind::kLong;
  return type.decimal.has_value();
}

// Java reads a number with a fraction or an exponent as a double, and prints that.
std::string SpellAsDouble(const Json& number) {
  return RealToJson(number.AsDouble().value_or(0));
}

struct TextLimits {
  std::size_t bytes_max = SIZE_MAX;
  std::size_t depth_max = kDepthMax;
};

class SchemaPrinter {
 public:
  // The types in `known` are printed as their names.
  SchemaPrinter(TextForm form, std::set<FullName> known, TextLimits limits)
      : sort_(form != TextForm::kCanonical),
        normalize_(form == TextForm::kNormalized),
        known_(std::move(known)),
        limits_(limits) {}

  // Prints the named types inside `type` only as their names, and returns them.
  std::vector<const Type*> PrintOutline(const Type& type) {
    used_.emplace();
    type.is_named() ? PrintDefinition(type, "", 0) : Print(type, "", 0);
    return std::move(*used_);
  }

  // `space` is the namespace of the enclosing record, and `depth` that of the JSON.
  void Print(const Type& type, std::string_view space, std::size_t depth) {
    too_deep_ |= depth > limits_.depth_max;
    if (exceeded()) return;
    if (type.is_named() && used_) {
      used_->push_back(&type);
      return AppendJsonString(out_, type.Label());
    }
    if (type.is_named()) {
      if (known_.insert(type.name).second) return PrintDefinition(type, space, depth);
      const bool hidden = type.name.space.empty() && known_.contains({space, type.name.name});
      return AppendJsonString(out_, Spell(type.name, space, hidden));
    }
    if (type.kind == Kind::kUnion)
      return PrintList(type.branches, [&](const Type* each) { Print(*each, space, depth + 1); });
    const auto properties = PropertiesOf(type);
    if (type.items == nullptr && properties.empty())
      return AppendJsonString(out_, NameOf(type.kind));
    out_ += fmt::format(R"({{"type":"{}")", NameOf(type.kind));
    if (type.items != nullptr) {
      PrintKey(type.kind == Kind::kArray ? "items" : "values");
      Print(*type.items, space, depth + 1);
    }
    PrintProperties(properties);
    out_ += '}';
  }

  bool exceeded() const { return too_deep_ || out_.size() > limits_.bytes_max; }
  const std::string& text() const { return out_; }

 private:
  using Properties = std::vector<const JsonMember*>;

  // With `explicit_null`, a name of the null namespace gets a leading dot inside another.
  static std::string Spell(const FullName& name, std::string_view space, bool explicit_null) {
    constexpr std::string_view kKeywords[] = {"record", "enum", "fixed", "array", "map", "union"};
    if (name.space.empty() && !space.empty() && explicit_null) return fmt::format(".{}", name.name);
    const bool is_keyword =
        PrimitiveNamed(name.name) || std::ranges::contains(kKeywords, name.name);
    return name.space == space && !is_keyword ? std::string(name.name) : name.ToString();
  }

  void PrintDefinition(const Type& type, std::string_view space, std::size_t depth) {
    const Json& source = *type.source;
    out_ += fmt::format(R"({{"type":"{}")", sort_ ? NameOf(type.kind) : source["type"].text());
    PrintText("name", type.name.name);
    if (type.name.space != space) PrintText("namespace", type.name.space);
    const Json& doc = source["doc"];
    if (doc.is_string() && !(normalize_ && doc.text().empty())) PrintText("doc", doc.text());
    if (type.kind == Kind::kRecord) {
      PrintKey("fields");
      PrintList(type.fields, [&](const Field& each) { PrintField(each, type, depth + 2); });
    } else if (type.kind == Kind::kEnum) {
      PrintKey("symbols");
      PrintList(type.symbols, [&](std::string_view each) { AppendJsonString(out_, each); });
      if (type.default_symbol) PrintText("default", *type.default_symbol);
    } else {
      out_ += fmt::format(R"(,"size":{})", type.size);
    }
    PrintProperties(PropertiesOf(type));
    std::vector<FullName> aliases = type.aliases;
    if (sort_) std::ranges::sort(aliases);
    PrintAliases(aliases, [&](const FullName& each) { return Spell(each, type.name.space, true); });
    out_ += '}';
  }

  void PrintField(const Field& field, const Type& record, std::size_t depth) {
    out_ += R"({"name":)";
    AppendJsonString(out_, field.name);
    PrintKey("type");
    Print(*field.type, record.name.space, depth + 1);
    if (const Json& doc = (*field.source)["doc"]; doc.is_string()) PrintText("doc", doc.text());
    if (field.default_value != nullptr) PrintDefault(*field.type, *field.default_value);
    if (field.order != "ascending") PrintText("order", field.order);
    std::vector<std::string_view> aliases = field.aliases;
    if (sort_) std::ranges::sort(aliases);
    PrintAliases(aliases, std::identity());
    PrintProperties(PropertiesOf(*field.source, kFieldAttributes));
    out_ += '}';
  }

  void PrintDefault(const Type& type, const Json& value) {
    PrintKey("default");
    const bool is_real = type.kind == Kind::kFloat || type.kind == Kind::kDouble;
    const auto real =
        is_real && (normalize_ || value.is_string()) ? ReadReal<double>(value) : std::nullopt;
    if (!real) return PrintValue(value);
    out_ += RealToJson(*real);
  }

  Properties PropertiesOf(const Json& source, AttributeNames reserved) const {
    Properties properties;
    for (const JsonMember& member : source.members()) {
      if (!std::ranges::contains(reserved, std::string_view(member.name)))
        properties.push_back(&member);
    }
    if (sort_) std::ranges::sort(properties, {}, &JsonMember::name);
    return properties;
  }

  Properties PropertiesOf(const Type& type) const {
    if (type.source == nullptr) return {};
    const AttributeNames all(kTypeAttributes);
    Properties properties =
        PropertiesOf(*type.source, type.kind == Kind::kEnum ? all : all.first(all.size() - 1));
    if (!normalize_ || !HasKnownLogicalType(type)) return properties;
    const auto comes_first = [&](const JsonMember* property) {
      if (property->name == "precision") return type.decimal.has_value();
      if (property->name == "scale") return type.decimal && type.decimal->scale != 0;
      return property->name == "logicalType";
    };
    std::ranges::sort(properties, {}, [&](const JsonMember* property) {
      return std::pair(!comes_first(property), std::string_view(property->name));
    });
    return properties;
  }

  void PrintProperties(const Properties& properties) {
    for (const JsonMember* property : properties) {
      PrintKey(property->name);
      PrintValue(property->value);
    }
  }

  void PrintAliases(const auto& aliases, auto spell) {
    if (aliases.empty()) return;
    PrintKey("aliases");
    PrintList(aliases, [&](const auto& alias) { AppendJsonString(out_, spell(alias)); });
  }

  void PrintList(const auto& items, auto print) {
    out_ += '[';
    for (const auto& item : items) {
      if (exceeded()) return;
      if (&item != items.data()) out_ += ',';
      print(item);
    }
    out_ += ']';
  }

  void PrintValue(const Json& value) {
    const Json respelled = RespellReals(value, SpellAsDouble);
    AppendJson(out_, sort_ ? SortMembers(respelled) : respelled);
  }

  void PrintKey(std::string_view name) {
    out_ += ',';
    AppendJsonString(out_, name);
    out_ += ':';
  }

  void PrintText(std::string_view name, std::string_view text) {
    PrintKey(name);
    AppendJsonString(out_, text);
  }

  const bool sort_;
  const bool normalize_;
  std::set<FullName> known_;
  const TextLimits limits_;
  std::optional<std::vector<const Type*>> used_;  // only for an outline
  bool too_deep_ = false;
  std::string out_;
};

}  // namespace

// Confluent names only the top type of each reference, and repeats the definition of any other. If
// those definitions would take the text past a limit, all are named.
std::string SchemaText(const TypeGraph& graph, TextForm form) {
  const std::vector<const TypeGraph*> references = graph.AllReferences();
  std::set<FullName> known;
  for (const TypeGraph* reference : references) {
    if (reference->root->is_named()) known.insert(reference->root->name);
  }
  if (!references.empty()) {
    SchemaPrinter printer(form, known, {.bytes_max = kSchemaBytesMax});
    printer.Print(*graph.root, "", 0);
    if (!printer.exceeded() && CheckJson(printer.text())) return printer.text();
  }
  for (const TypeGraph* reference : references) {
    for (const auto& [name, type] : reference->named) known.insert(name);
  }
  SchemaPrinter printer(form, std::move(known), {});
  printer.Print(*graph.root, "", 0);
  return printer.text();
}

Result<std::string> ResolvedSchemaText(const TypeGraph& graph) {
  constexpr TextLimits kLimits{.bytes_max = std::size_t{16} << 20, .depth_max = 1000};
  SchemaPrinter printer(TextForm::kCanonical, {}, kLimits);
  printer.Print(*graph.root, "", 0);
  if (!printer.exceeded()) return printer.text();
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("with its references written out it exceeds {} MiB or {} levels",
                          kLimits.bytes_max >> 20, kLimits.depth_max));
}

// One named type at a time, so that it ends at the first that differs, and skips shared references.
bool HaveSameText(const Type& first, const Type& second, TextForm form) {
  std::vector<std::pair<const Type*, const Type*>> open = {{&first, &second}};
  std::set<FullName> seen;
  while (!open.empty()) {
    const auto [a, b] = open.back();
    open.pop_back();
    if (a == b || (a->is_named() && !seen.insert(a->name).second)) continue;
    if (a->fields.size() != b->fields.size()) return false;
    SchemaPrinter left(form, {}, {}), right(form, {}, {});
    const auto used_by_a = left.PrintOutline(*a), used_by_b = right.PrintOutline(*b);
    if (left.text() != right.text() || used_by_a.size() != used_by_b.size()) return false;
    for (std::size_t i = 0; i < used_by_a.size(); ++i)
      open.emplace_back(used_by_a[i], used_by_b[i]);
  }
  return true;
}

}  // namespace kronika::schema::avro
