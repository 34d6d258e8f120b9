// See node_builder.h.
#include "schema/json/node_builder.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <unordered_map>

#include "base/text/utf8.h"
#include "schema/json_writer.h"

namespace kronika::schema::json {
namespace {

constexpr std::size_t kNodesMax = 50'000;
// A $ref can lead into a value of `const` or `enum`, whose parts then count again.
constexpr std::size_t kLiteralBytesMax = 4 * kSchemaBytesMax;

Literal LiteralOf(const Json& value) {
  Literal out{.key = KeyOf(value), .type = value.is_bool() ? kBoolean : kNull, .value = &value};
  if (value.is_number()) {
    out.number = NumberOf(value);
    out.type = std::floor(out.number) == out.number ? kInteger : kFraction;
  } else if (value.is_string()) {
    out.number = std::ranges::count_if(value.text(), [](char c) { return (c & 0xc0) != 0x80; });
    out.type = kString;
  } else if (value.is_array() || value.is_object()) {
    out.number = value.items().size() + value.members().size();
    out.type = value.is_array() ? kArray : kObject;
  }
  return out;
}

// The subschemas that apply to the same value as `node`.
std::vector<const Node*> InPlaceChildren(const Node& node) {
  std::vector<const Node*> children = node.all_of;
  for (const Node* operand : node.operands) {
    if (operand != nullptr) children.push_back(operand);
  }
  for (const auto& [name, child] : node.dependent_schemas) children.push_back(child);
  return children;
}

// Returns a node that a validator would enter again and again for one value, or null.
const Node* FindEndlessNode(const Nodes& nodes) {
  std::vector<std::size_t> waits_for(nodes.size());
  std::vector<std::vector<std::size_t>> users(nodes.size());
  std::vector<std::size_t> finite;
  for (const Node& node : nodes) {
    for (const Node* child : InPlaceChildren(node)) {
      users[child->index].push_back(node.index);
      ++waits_for[node.index];
    }
    if (waits_for[node.index] == 0) finite.push_back(node.index);
  }
  for (std::size_t next = 0; next < finite.size(); ++next) {
    for (const std::size_t user : users[finite[next]]) {
      if (--waits_for[user] == 0) finite.push_back(user);
    }
  }
  const auto endless =
      std::ranges::find_if(nodes, [&](const Node& n) { return waits_for[n.index] > 0; });
  return endless == nodes.end() ? nullptr : &*endless;
}

// Fills one node at a time from a queue, so that long chains of $ref need no stack.
class NodeBuilder {
 public:
  NodeBuilder(RefResolver& resolver, Origin origin) : resolver_(resolver), origin_(origin) {}

  Result<Nodes> Build(Located root) {
    NodeFor(root, nullptr, "#");
    for (; !queue_.empty() && problem_.empty(); queue_.pop_front()) {
      std::tie(node_, at_) = queue_.front();
      Fill();
    }
    const Node* endless = origin_ == Origin::kNew ? FindEndlessNode(nodes_) : nullptr;
    if (problem_.empty() && endless != nullptr)
      problem_ = PathOf(*endless) + ": its $ref leads in a circle that enters no property or item";
    if (!problem_.empty()) return Fail(ErrorCode::kInvalidArgument, ToUtf8(problem_));
    return std::move(nodes_);
  }

 private:
  Node& NewNode(const Node* parent, std::string step) {
    if (nodes_.size() > kNodesMax) {
      problem_ = fmt::format("the schema has more than {} subschemas", kNodesMax);
      return nodes_.back();
    }
    Node& node = nodes_.emplace_back();
    node.index = nodes_.size() - 1;
    node.parent = parent;
    node.step = std::move(step);
    return node;
  }

  const Node* NodeFor(Located place, const Node* parent, std::string step) {
    const auto [entry, added] = by_json_.try_emplace(place.json);
    if (added) {
      entry->second = &NewNode(parent, std::move(step));
      queue_.emplace_back(entry->second, place);
    }
    return entry->second;
  }

  const Node* Child(const Json& json, std::string step) {
    return NodeFor(resolver_.Enter(json, *at_.resource), node_, std::move(step));
  }

  void Complain(std::string_view text) {
    if (origin_ == Origin::kNew && problem_.empty())
      problem_ = fmt::format("{}: {}", PathOf(*node_), text);
  }

  // Returns the keyword's value if the schema's draft has the keyword.
  const Json* Find(std::string_view keyword, Draft since = Draft::k4) const {
    return at_.resource->draft >= since ? at_.json->Find(keyword) : nullptr;
  }

  const Json* Expect(std::string_view keyword, Json::Kind kind, Draft since = Draft::k4) {
    const Json* value = Find(keyword, since);
    if (value == nullptr || value->kind() == kind) return value;
    Complain(
        fmt::format("{} must be {}, not {}", keyword, Describe(kind), Describe(value->kind())));
    return nullptr;
  }

  const Node* Subschema(std::string_view keyword, Draft since = Draft::k4) {
    const Json* value = Find(keyword, since);
    return value ? Child(*value, fmt::format("/{}", keyword)) : nullptr;
  }

  std::vector<const Node*> SubschemaList(std::string_view keyword) {
    std::vector<const Node*> list;
    if (const Json* value = Expect(keyword, Json::Kind::kArray)) {
      for (const Json& item : value->items())
        list.push_back(Child(item, fmt::format("/{}/{}", keyword, list.size())));
    }
    return list;
  }

  NamedNodes SubschemaMap(std::string_view keyword) {
    NamedNodes map;
    if (const Json* value = Expect(keyword, Json::Kind::kObject)) {
      for (const auto& [name, member] : value->members())
        map[name] = Child(member, fmt::format("/{}/{:.100}", keyword, name));
    }
    return map;
  }

  std::set<std::string_view> Names(const Json& list, std::string_view keyword) {
    if (!list.is_array() || !std::ranges::all_of(list.items(), &Json::is_string))
      Complain(fmt::format("{} must list the names of properties", keyword));
    std::set<std::string_view> names;
    for (const Json& name : list.items()) names.insert(name.text());
    return names;
  }

  void Fill() {
    if (at_.json->is_bool()) {
      if (!at_.json->is_true()) node_->types = 0;
      return;
    }
    if (!at_.json->is_object()) {
      Complain(fmt::format("a schema must be an object or a boolean, not {}",
                           Describe(at_.json->kind())));
      return;
    }
    node_->draft = at_.resource->draft;
    node_->has_default = Find("default") != nullptr;
    // Before 2019-09, the keywords beside a $ref do not count.
    if (ReadRef("$ref", Draft::k4) && at_.resource->draft < Draft::k2019) return;
    for (const char* keyword : {"$recursiveRef", "$dynamicRef"}) {
      if (ReadRef(keyword, Draft::k2019)) node_->opaque = keyword;
    }
    ReadTypes();
    ReadLiterals();
    ReadNumbers();
    ReadCounts("minLength", "maxLength", node_->length);
    if (const Json* pattern = Expect("pattern", Json::Kind::kString))
      node_->pattern = pattern->text();
    ReadItems();
    ReadProperties();
    ReadDependencies();
    ReadCombinations();
    ReadUnevaluated();
  }

  bool ReadRef(std::string_view keyword, Draft since) {
    const Json* value = Expect(keyword, Json::Kind::kString, since);
    if (value == nullptr) return false;
    const std::string_view ref = value->text();
    if (const auto target = resolver_.Resolve(ref, *at_.resource)) {
      node_->all_of.push_back(NodeFor(*target, nullptr, fmt::format("{:.200}", ref)));
      return true;
    }
    node_->opaque = fmt::format("$ref {}", ref);
    if (ref.contains("://json-schema.org/")) return true;  // every validator has the metaschemas
    Complain(fmt::format("the {} {:.200} has no target{}", keyword, ref,
                         ref.starts_with('#') ? ""
                                              : "; schemas are never fetched, so register it and "
                                                "add a reference with this name"));
    return true;
  }

  void ReadTypes() {
    const Json* value = Find("type");
    if (value == nullptr) return;
    node_->types = 0;
    for (const Json& name : value->is_array() ? value->items() : std::span(value, 1)) {
      const auto* found =
          std::ranges::find(kTypeNames, name.text(), [](auto& e) { return e.first; });
      const bool known = found != std::end(kTypeNames);
      node_->types |= known ? found->second : kAllTypes;
      if (known) continue;
      Complain(fmt::format(
          "the type {:.100} is not null, boolean, number, integer, string, array or object",
          CompactJson(name)));
    }
  }

  void ReadLiterals() {
    if (const Json* list = Expect("enum", Json::Kind::kArray)) {
      auto& literals = node_->literals.emplace();
      for (const Json& item : list->items()) literals.push_back(LiteralOf(item));
      for (const Literal& literal : literals) literal_bytes_ += literal.key.size();
      std::ranges::sort(literals, {}, &Literal::key);
    }
    if (const Json* value = Find("const", Draft::k6)) {
      const Literal only = LiteralOf(*value);
      const bool possible = !node_->literals || std::ranges::binary_search(
                                                    *node_->literals, only.key, {}, &Literal::key);
      node_->literals.emplace(possible ? 1 : 0, only);
      literal_bytes_ += only.key.size();
    }
    if (literal_bytes_ > kLiteralBytesMax)
      problem_ =
          fmt::format("the values of const and enum have more than {} bytes", kLiteralBytesMax);
  }

  void ReadNumbers() {
    // In draft 4 the two exclusive keywords are flags, and later they are bounds.
    const auto read = [&](const char* bound, const char* exclusive, auto narrow) {
      const Json& flag = (*at_.json)[exclusive];
      if (const Json* value = Expect(bound, Json::Kind::kNumber))
        (node_->number.*narrow)(NumberOf(*value), flag.is_true());
      if (const Json* value = flag.is_bool() ? nullptr : Expect(exclusive, Json::Kind::kNumber))
        (node_->number.*narrow)(NumberOf(*value), true);
    };
    read("minimum", "exclusiveMinimum", &Range::RaiseMin);
    read("maximum", "exclusiveMaximum", &Range::LowerMax);
    if (const Json* value = Expect("multipleOf", Json::Kind::kNumber)) {
      if (NumberOf(*value) > 0) {
        node_->multiple_of = NumberOf(*value);
      } else {
        Complain("multipleOf must be greater than 0");
      }
    }
  }

  void ReadCounts(const char* min, const char* max, Range& range) {
    for (const auto& [keyword, bound] : {std::pair(min, &range.min), std::pair(max, &range.max)}) {
      const Json* value = Expect(keyword, Json::Kind::kNumber);
      if (value == nullptr) continue;
      if (const Number count = NumberOf(*value); count >= 0 && std::floor(count) == count) {
        *bound = count;
      } else {
        Complain(fmt::format("{} must be a whole number that is not negative", keyword));
      }
    }
  }

  void ReadItems() {
    if ((*at_.json)["items"].is_array()) {
      node_->prefix_items = SubschemaList("items");
      node_->other_items = Subschema("additionalItems");
    } else {
      if (Find("prefixItems", Draft::k2020)) node_->prefix_items = SubschemaList("prefixItems");
      node_->other_items = Subschema("items");
    }
    ReadCounts("minItems", "maxItems", node_->item_count);
    if (const Json* flag = Expect("uniqueItems", Json::Kind::kBool))
      node_->unique_items = flag->is_true();
    node_->contains = Subschema("contains", Draft::k6);
    if (node_->contains == nullptr) return;
    node_->contains_count.min = 1;
    if (at_.resource->draft >= Draft::k2019)
      ReadCounts("minContains", "maxContains", node_->contains_count);
  }

  void ReadProperties() {
    node_->properties = SubschemaMap("properties");
    node_->pattern_properties = SubschemaMap("patternProperties");
    node_->other_properties = Subschema("additionalProperties");
    node_->property_names = Subschema("propertyNames", Draft::k6);
    ReadCounts("minProperties", "maxProperties", node_->property_count);
    if (const Json* names = Find("required")) node_->required = Names(*names, "required");
  }

  void ReadDependencies() {
    const Draft draft = at_.resource->draft;
    for (const std::string_view keyword :
         {"dependencies", "dependentRequired", "dependentSchemas"}) {
      if (draft < Draft::kUnnamed && (keyword == "dependencies") != (draft < Draft::k2019))
        continue;
      const Json* map = Expect(keyword, Json::Kind::kObject);
      if (map == nullptr) continue;
      for (const auto& [name, value] : map->members()) {
        if (keyword == "dependentRequired" || (keyword == "dependencies" && value.is_array())) {
          node_->dependent_required[name].merge(Names(value, keyword));
        } else {
          node_->dependent_schemas[name] = Child(value, fmt::format("/{}/{:.100}", keyword, name));
        }
      }
    }
  }

  void ReadCombinations() {
    for (const Node* part : SubschemaList("allOf")) node_->all_of.push_back(part);
    const auto add = [&](Node::Kind kind, const char* step, std::vector<const Node*> operands) {
      Node& combination = NewNode(node_, step);
      combination.kind = kind;
      combination.operands = std::move(operands);
      node_->all_of.push_back(&combination);
      if (!combination.is_union()) return;
      for (const Node* operand : combination.operands)
        nodes_[operand->index].alternative_of = &combination;
    };
    if (Find("anyOf")) add(Node::Kind::kAnyOf, "/anyOf", SubschemaList("anyOf"));
    if (Find("oneOf")) add(Node::Kind::kOneOf, "/oneOf", SubschemaList("oneOf"));
    if (const Json* excluded = Find("not")) {
      if (excluded->is_true() || *excluded == Json::Object()) node_->types = 0;
      add(Node::Kind::kNot, "/not", {Subschema("not")});
    }
    if (Find("if", Draft::k7))
      add(Node::Kind::kIf, "/if", {Subschema("if"), Subschema("then"), Subschema("else")});
  }

  // Where no other subschema applies to the value, these mean the same as the older keywords.
  void ReadUnevaluated() {
    const bool alone = InPlaceChildren(*node_).empty();
    if (const Node* rest = Subschema("unevaluatedItems", Draft::k2019);
        rest && !node_->other_items) {
      const bool simple = alone && node_->contains == nullptr;
      (simple ? node_->other_items : node_->unevaluated_items) = rest;
      if (!simple && node_->opaque.empty()) node_->opaque = "unevaluatedItems";
    }
    const Node* rest = Subschema("unevaluatedProperties", Draft::k2019);
    if (rest == nullptr || node_->other_properties != nullptr) return;
    (alone ? node_->other_properties : node_->unevaluated_properties) = rest;
    if (!alone && node_->opaque.empty()) node_->opaque = "unevaluatedProperties";
  }

  RefResolver& resolver_;
  const Origin origin_;
  Nodes nodes_;
  std::unordered_map<const Json*, Node*> by_json_;  // only looked up
  std::deque<std::pair<Node*, Located>> queue_;
  Node* node_ = nullptr;  // the one that is being filled, from at_
  Located at_;
  std::size_t literal_bytes_ = 0;
  std::string problem_;  // the first one
};

}  // namespace

Number NumberOf(const Json& number) {
  return std::strtold(std::string(number.text()).c_str(), nullptr);
}

std::string KeyOf(const Json& value) {
  if (value.is_number()) {
    const Number number = NumberOf(value) + 0;  // the sum has no -0
    // The decimal digits of extreme numbers take long to compute.
    const bool is_extreme =
        std::isnormal(number) ? std::abs(std::ilogb(number)) > 100 : number != 0;
    return is_extreme ? fmt::format("{:a}", number) : fmt::format("{}", number);
  }
  if (!value.is_array() && !value.is_object()) return CompactJson(value);
  std::vector<std::string> parts;
  for (const Json& item : value.items()) parts.push_back(KeyOf(item));
  if (value.is_array()) return fmt::format("[{}]", fmt::join(parts, ","));
  for (const auto& [name, member] : value.members())
    parts.push_back(QuoteJson(name) + ":" + KeyOf(member));
  std::ranges::sort(parts);
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

std::string PathOf(const Node& node) {
  return node.parent ? PathOf(*node.parent) + node.step : node.step;
}

Result<Nodes> BuildNodes(Located root, RefResolver& resolver, Origin origin) {
  return NodeBuilder(resolver, origin).Build(root);
}

}  // namespace kronika::schema::json
