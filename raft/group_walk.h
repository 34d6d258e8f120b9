// GroupWalk: goes through a manager's groups by id, over as many turns as its owner likes.
//
// On the manager's loop. It keeps only an id, so groups may come and go between two calls: one that
// is added ahead of the walk is visited, one behind it is not.
#pragma once

#include <cstddef>
#include <optional>

#include "raft/group_manager.h"

namespace kronika::raft {

class GroupWalk {
 public:
  static constexpr std::size_t kPerStep = 1'000;

  // `groups` is a GroupManager, or its GroupsById. Null: there is none left.
  Group* Next(auto& groups) {
    Group* next = groups.After(last_);
    if (next) last_ = next->id();
    return next;
  }

  // Calls `visit(Group&)` for up to kPerStep groups. True: none is left.
  bool Step(auto& groups, const auto& visit) {
    for (std::size_t left = kPerStep; left > 0; --left) {
      Group* next = Next(groups);
      if (!next) return true;
      visit(*next);
    }
    return groups.After(last_) == nullptr;
  }

 private:
  std::optional<GroupId> last_;
};

}  // namespace kronika::raft
