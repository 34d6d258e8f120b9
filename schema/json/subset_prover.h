// SubsetProver: tries to prove that a reader's JSON Schema accepts every value of a writer's.
//
// Under the strict policy it is sound but not complete: it reports whatever it cannot prove. Under
// the lenient policy, writers are taken to send only the properties that they declare, and readers
// to ignore the others, to fill in defaults, and to take any matching alternative of a oneOf.
//
// One thread; one comparison. A goal that comes up again while it is being proved is assumed to
// hold. That is an induction over the depth of values, since a cycle of nodes enters a property or
// an item. If the goal then fails, all that was proved in the meantime is forgotten.
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "schema/json/findings.h"
#include "schema/json/node_equality.h"
#include "schema/json/union_index.h"
#include "schema/json/value_set.h"
#include "schema/schema.h"

namespace kronika::schema::json {

class SubsetProver {
 public:
  explicit SubsetProver(Policy policy) : policy_(policy) {}

  // `reader` may be null. The result means nothing once the budget is exhausted.
  Findings Check(const ValueSet& writer, const Node* reader);
  bool Holds(const ValueSet& writer, const Node* reader) { return Check(writer, reader).empty(); }

  ValueSet ValuesOf(const Node* node) { return ValueSet(workspace_).With(node); }
  bool lenient() const { return policy_ == Policy::kLenient; }
  Workspace& workspace() { return workspace_; }
  // Whether further checks can add anything to `found`.
  bool Continues(const Findings& found) { return workspace_.budget.Spend(1) && !found.full(); }

 private:
  using Goal = std::tuple<const Node*, Types, const Literal*, std::vector<const Node*>>;
  using Results = std::map<Goal, Findings>;  // only looked up

  Findings Prove(const ValueSet& writer, const Node& reader);
  Findings CheckKeywords(const ValueSet& writer, const Node& reader);
  Findings CheckUnion(const ValueSet& writer, const Node& reader);
  Findings CheckOnlyMatch(const ValueSet& writer, const Node& reader, std::size_t match,
                          const std::vector<std::size_t>& candidates);
  Findings CheckNot(const ValueSet& writer, const Node& reader);
  Findings CheckIf(const ValueSet& writer, const Node& reader);
  bool Excludes(const ValueSet& writer, const Node& other);

  const Policy policy_;
  Workspace workspace_;
  NodeEquality equality_{workspace_.budget};
  UnionIndex unions_{workspace_};
  Results results_;
  std::vector<Results::iterator> assumed_;  // the goals that hold or are being proved, oldest first
  std::size_t depth_ = 0;
};

}  // namespace kronika::schema::json
