// NodeEquality: whether two nodes have the same keywords, and so have all their subschemas.
//
// One thread; it lives as long as one comparison, and remembers its answers.
#pragma once

#include <map>
#include <utility>

#include "schema/json/node.h"
#include "schema/json/step_budget.h"

namespace kronika::schema::json {

class NodeEquality {
 public:
  explicit NodeEquality(StepBudget& budget) : budget_(budget) {}

  bool AreEqual(const Node& first, const Node& second);

 private:
  using NodePair = std::pair<const Node*, const Node*>;

  StepBudget& budget_;
  std::map<NodePair, bool> known_;  // only looked up
};

}  // namespace kronika::schema::json
