// UnionIndex: finds the alternatives of an anyOf or oneOf that a writer's values may match, without
// comparing them with each. It knows the alternatives by their constants: their own, as in a list
// of countries, or those of a property, as in events with a "type".
//
// One thread; one comparison. It leaves out only alternatives that provably match none of the
// values.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/json/value_set.h"

namespace kronika::schema::json {

class UnionIndex {
 public:
  explicit UnionIndex(Workspace& workspace) : workspace_(workspace) {}

  // Positions among the operands of `reader`, ascending.
  std::vector<std::size_t> Candidates(const ValueSet& writer, const Node& reader);

 private:
  using Positions = std::vector<std::size_t>;
  // The property whose constants tell alternatives apart; none for the value itself.
  using Discriminator = std::optional<std::string_view>;
  struct Table {
    std::map<std::string_view, Positions> by_constant;  // by Literal::key
    Positions without_constants;
  };

  const Table& TableOf(const Node& reader, Discriminator discriminator);

  Workspace& workspace_;
  std::map<std::pair<const Node*, Discriminator>, Table> tables_;  // only looked up
};

}  // namespace kronika::schema::json
