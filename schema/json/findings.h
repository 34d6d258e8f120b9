// Findings: the first reasons why a reader's node may refuse a writer's value. None means that it
// accepts them all.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "schema/json/node.h"

namespace kronika::schema::json {

struct Finding {
  std::string rule;
  const Node* where = nullptr;
  std::string description;
};

class Findings {
 public:
  static constexpr std::size_t kCountMax = 20;

  Findings() = default;
  Findings(std::string rule, const Node& where, std::string description)
      : list_{std::make_shared<const Finding>(
            Finding{std::move(rule), &where, std::move(description)})} {}

  void Add(const Findings& more) {
    for (const auto& finding : more.list_) {
      const auto is_same = [&](const auto& known) {
        return known->where == finding->where && known->description == finding->description;
      };
      if (!full() && std::ranges::none_of(list_, is_same)) list_.push_back(finding);
    }
  }

  bool empty() const { return list_.empty(); }
  bool full() const { return list_.size() == kCountMax; }
  const std::vector<std::shared_ptr<const Finding>>& list() const { return list_; }

 private:
  std::vector<std::shared_ptr<const Finding>> list_;  // shared, because results are remembered
};

}  // namespace kronika::schema::json
