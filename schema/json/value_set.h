// ValueSet: the JSON values that meet all of some nodes. It stands for what a writer may send at
// one place of a record.
//
// Every answer errs towards a larger set, so that no incompatibility is missed.
// One thread; it lives within one comparison.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "schema/json/node.h"
#include "schema/json/pattern_matcher.h"
#include "schema/json/step_budget.h"

namespace kronika::schema::json {

// What all sets of one comparison share.
struct Workspace {
  StepBudget budget;
  PatternMatcher patterns{budget};
};

// What to assume of a pattern that cannot be run.
enum class Doubt : std::uint8_t { kFewerConstraints, kMoreConstraints };

// The subschemas of `object` that apply to its property `name`.
std::vector<const Node*> PropertyNodes(const Node& object, std::string_view name, Doubt doubt,
                                       PatternMatcher& patterns);

const Node* ItemNode(const Node& array, std::size_t index);
bool HasLiteral(const Node& node, const Literal& literal);

class ValueSet {
 public:
  // All values.
  explicit ValueSet(Workspace& workspace) : workspace_(&workspace) {}

  ValueSet Everything() const { return ValueSet(*workspace_); }
  // These return the intersection. `node` may be null.
  ValueSet With(const Node* node) const;
  ValueSet With(const Literal& literal) const;
  ValueSet OfTypes(Types types) const;

  // The values of one property of its objects, and of one item of its arrays.
  ValueSet Property(std::string_view name) const;
  ValueSet Item(std::size_t index) const;

  // With all nodes of their `all_of`.
  const std::vector<const Node*>& nodes() const { return nodes_; }
  Types types() const { return types_; }
  // Null unless the set was narrowed to one value.
  const Literal* literal() const { return literal_; }

  bool Has(const Node* node) const;
  // The range of its numbers, or of the sizes of its strings, arrays or objects.
  Range RangeOf(Range Assertions::* keyword) const;
  bool Requires(std::string_view property) const;
  // A union of which no alternative has been chosen, or null.
  const Node* OpenUnion() const;
  // Its values, if an enum lists them.
  std::optional<std::vector<const Literal*>> Literals() const;

  // Drops the types of which the set provably has no value. It looks `depth` levels into required
  // properties and the alternatives of unions.
  ValueSet Narrowed(int depth) const;
  bool IsEmpty() const;

 private:
  void Add(const Node* node);
  bool MayHaveObjects(int depth) const;

  Workspace* workspace_;
  std::vector<const Node*> nodes_;
  Types types_ = kAllTypes;
  const Literal* literal_ = nullptr;
};

}  // namespace kronika::schema::json
