// See node_equality.h.
#include "schema/json/node_equality.h"

#include <algorithm>
#include <set>
#include <vector>

namespace kronika::schema::json {
namespace {

// Absent subschemas are null, so that equal nodes have theirs at the same positions.
std::vector<const Node*> SubschemasOf(const Node& node) {
  std::vector<const Node*> all = {node.other_items,       node.contains,
                                  node.unevaluated_items, node.other_properties,
                                  node.property_names,    node.unevaluated_properties};
  for (const auto* list : {&node.operands, &node.all_of, &node.prefix_items})
    all.insert(all.end(), list->begin(), list->end());
  for (const auto* map : {&node.properties, &node.pattern_properties, &node.dependent_schemas}) {
    for (const auto& [name, child] : *map) all.push_back(child);
  }
  return all;
}

// Counts its work in `steps`.
bool HaveEqualKeywords(const Node& a, const Node& b, std::size_t& steps) {
  const auto same_text = [&](std::string_view x, std::string_view y) {
    steps += 1 + x.size() / 256;
    return x == y;
  };
  const auto same_names = [&](const NamedNodes& x, const NamedNodes& y) {
    constexpr auto kName = &NamedNodes::value_type::first;
    return x.size() == y.size() && std::ranges::equal(x, y, same_text, kName, kName);
  };
  steps += a.required.size() + (a.opaque.size() + a.pattern.value_or("").size()) / 256;
  for (const auto& [name, names] : a.dependent_required) steps += 1 + names.size();
  return a.kind == b.kind && static_cast<const Assertions&>(a) == b &&
         a.operands.size() == b.operands.size() && a.all_of.size() == b.all_of.size() &&
         a.prefix_items.size() == b.prefix_items.size() && same_names(a.properties, b.properties) &&
         same_names(a.pattern_properties, b.pattern_properties) &&
         same_names(a.dependent_schemas, b.dependent_schemas) &&
         a.literals.has_value() == b.literals.has_value() &&
         (!a.literals ||
          std::ranges::equal(*a.literals, *b.literals, same_text, &Literal::key, &Literal::key));
}

}  // namespace

bool NodeEquality::AreEqual(const Node& first, const Node& second) {
  struct Visit {
    NodePair nodes;
    std::size_t parent;  // its index in `visits`
  };
  std::vector<Visit> visits = {{{&first, &second}, 0}};
  std::set<NodePair> seen = {visits[0].nodes};
  for (std::size_t next = 0; next < visits.size(); ++next) {
    const auto [a, b] = visits[next].nodes;
    const auto known = known_.find({a, b});
    if (a == b || (known != known_.end() && known->second)) continue;
    std::size_t steps = 2;
    const bool equal = known == known_.end() && a && b && HaveEqualKeywords(*a, *b, steps);
    if (!budget_.Spend(steps)) return false;
    if (!equal) {
      for (std::size_t i = next; i != 0; i = visits[i].parent) known_[visits[i].nodes] = false;
      known_[visits[0].nodes] = false;
      return false;
    }
    const auto left = SubschemasOf(*a);
    const auto right = SubschemasOf(*b);
    budget_.Spend(left.size() / 2);
    for (std::size_t i = 0; i < left.size(); ++i) {
      if (left[i] != right[i] && seen.emplace(left[i], right[i]).second)
        visits.push_back({{left[i], right[i]}, next});
    }
  }
  for (const Visit& visit : visits) known_[visit.nodes] = true;
  return true;
}

}  // namespace kronika::schema::json
