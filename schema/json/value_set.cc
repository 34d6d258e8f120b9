// See value_set.h.
#include "schema/json/value_set.h"

#include <algorithm>
#include <cmath>

namespace kronika::schema::json {
namespace {

// Enough to tell apart the alternatives of a union by a constant in a nested object.
constexpr int kEmptinessDepth = 4;

}  // namespace

std::vector<const Node*> PropertyNodes(const Node& object, std::string_view name, Doubt doubt,
                                       PatternMatcher& patterns) {
  std::vector<const Node*> nodes;
  const auto declared = object.properties.find(name);
  bool is_other = declared == object.properties.end();
  if (!is_other) nodes.push_back(declared->second);
  const bool more = doubt == Doubt::kMoreConstraints;
  for (const auto& [pattern, node] : object.pattern_properties) {
    const std::optional<bool> matches = patterns.Matches({pattern}, name);
    if (matches.value_or(more)) nodes.push_back(node);
    if (matches.value_or(!more)) is_other = false;
  }
  if (is_other && object.other_properties != nullptr) nodes.push_back(object.other_properties);
  return nodes;
}

const Node* ItemNode(const Node& array, std::size_t index) {
  return index < array.prefix_items.size() ? array.prefix_items[index] : array.other_items;
}

bool HasLiteral(const Node& node, const Literal& literal) {
  return !node.literals ||
         std::ranges::binary_search(*node.literals, literal.key, {}, &Literal::key);
}

void ValueSet::Add(const Node* node) {
  std::vector<const Node*> pending = {node};
  while (!pending.empty() && !workspace_->budget.exhausted()) {
    const Node* next = pending.back();
    pending.pop_back();
    if (next == nullptr || Has(next)) continue;
    nodes_.push_back(next);
    types_ &= next->types;
    pending.insert(pending.end(), next->all_of.rbegin(), next->all_of.rend());
  }
}

ValueSet ValueSet::With(const Node* node) const {
  ValueSet out = *this;
  out.Add(node);
  return out;
}

ValueSet ValueSet::With(const Literal& literal) const {
  ValueSet out = OfTypes(literal.type);
  out.literal_ = &literal;
  return out;
}

ValueSet ValueSet::OfTypes(Types types) const {
  ValueSet out = *this;
  out.types_ &= types;
  return out;
}

ValueSet ValueSet::Property(std::string_view name) const {
  ValueSet out = Everything();
  for (const Node* object : nodes_) {
    if (!workspace_->budget.Spend(1 + name.size() / 256)) break;
    for (const Node* node :
         PropertyNodes(*object, name, Doubt::kFewerConstraints, workspace_->patterns))
      out.Add(node);
  }
  return out;
}

ValueSet ValueSet::Item(std::size_t index) const {
  ValueSet out = Everything();
  workspace_->budget.Spend(nodes_.size());
  for (const Node* array : nodes_) out.Add(ItemNode(*array, index));
  return out;
}

bool ValueSet::Has(const Node* node) const {
  workspace_->budget.Spend(1 + nodes_.size() / 64);
  return std::ranges::contains(nodes_, node);
}

Range ValueSet::RangeOf(Range Assertions::* keyword) const {
  if (literal_ != nullptr) return {.min = literal_->number, .max = literal_->number};
  Range range = Assertions{}.*keyword;
  for (const Node* node : nodes_) {
    const Range& own = node->*keyword;
    range.RaiseMin(own.min, own.min_excluded);
    range.LowerMax(own.max, own.max_excluded);
    const auto is_false = [](const Node* rest) { return rest != nullptr && rest->types == 0; };
    if (keyword == &Assertions::item_count && is_false(node->other_items))
      range.LowerMax(node->prefix_items.size(), false);
    if (keyword != &Assertions::property_count) continue;
    range.RaiseMin(node->required.size(), false);
    if (is_false(node->other_properties) && node->pattern_properties.empty())
      range.LowerMax(node->properties.size(), false);
  }
  if (keyword != &Assertions::number || (types_ & kFraction) != 0) return range;
  return {.min = range.min_excluded ? std::floor(range.min) + 1 : std::ceil(range.min),
          .max = range.max_excluded ? std::ceil(range.max) - 1 : std::floor(range.max)};
}

bool ValueSet::Requires(std::string_view property) const {
  workspace_->budget.Spend(nodes_.size() * (1 + property.size() / 256));
  return std::ranges::any_of(nodes_, [&](const Node* n) { return n->required.contains(property); });
}

const Node* ValueSet::OpenUnion() const {
  for (const Node* node : nodes_) {
    if (!node->is_union()) continue;
    if (!workspace_->budget.Spend(1 + nodes_.size() / 16)) break;
    if (std::ranges::find(nodes_, node, &Node::alternative_of) == nodes_.end()) return node;
  }
  return nullptr;
}

std::optional<std::vector<const Literal*>> ValueSet::Literals() const {
  const auto listing = std::ranges::min_element(
      nodes_, {}, [](const Node* n) { return n->literals ? n->literals->size() : SIZE_MAX; });
  if (literal_ == nullptr && (listing == nodes_.end() || !(*listing)->literals))
    return std::nullopt;
  std::vector<const Literal*> found;
  for (const Literal& literal :
       literal_ ? std::span(literal_, 1) : std::span(*(*listing)->literals)) {
    if (!workspace_->budget.Spend(nodes_.size() * (1 + literal.key.size() / 256))) break;
    const auto allows = [&](const Node* node) { return HasLiteral(*node, literal); };
    if ((types_ & literal.type) != 0 && std::ranges::all_of(nodes_, allows))
      found.push_back(&literal);
  }
  return found;
}

ValueSet ValueSet::Narrowed(int depth) const {
  ValueSet out = *this;
  if (types_ == 0 || !workspace_->budget.Spend(1 + nodes_.size())) return out;
  if (const auto literals = Literals()) {
    Types listed = 0;
    for (const Literal* literal : *literals) listed |= literal->type;
    out.types_ &= listed;
  }
  constexpr std::pair<Types, Range Assertions::*> kRanges[] = {
      {kNumber, &Assertions::number},
      {kString, &Assertions::length},
      {kArray, &Assertions::item_count},
      {kObject, &Assertions::property_count}};
  for (const auto& [types, keyword] : kRanges) {
    if ((out.types_ & types) != 0 && out.RangeOf(keyword).empty()) out.types_ &= ~types;
  }
  if (depth == 0) return out;
  if ((out.types_ & kObject) != 0 && !MayHaveObjects(depth)) out.types_ &= ~kObject;
  if (const Node* open = OpenUnion()) {
    Types reached = 0;
    for (const Node* alternative : open->operands) {
      if (workspace_->budget.exhausted()) break;
      reached |= out.With(alternative).Narrowed(depth - 1).types_;
    }
    out.types_ &= reached;
  }
  return out;
}

bool ValueSet::MayHaveObjects(int depth) const {
  for (const Node* node : nodes_) {
    for (const std::string_view name : node->required) {
      if (workspace_->budget.exhausted()) return true;
      if (Property(name).Narrowed(depth - 1).types_ == 0) return false;
    }
  }
  return true;
}

bool ValueSet::IsEmpty() const {
  // Most contradictions are near the top, and deeper searches cost more.
  return Narrowed(1).types_ == 0 || Narrowed(kEmptinessDepth).types_ == 0;
}

}  // namespace kronika::schema::json
