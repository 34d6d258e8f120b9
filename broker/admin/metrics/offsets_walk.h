// OffsetsWalk: visits the committed offsets of each consumer group that is coordinated here, in
// steps.
//
// On the broker's loop. If coordinators come or go between two steps, groups may be left out or
// visited twice.
#pragma once

#include <string>
#include <vector>

#include "broker/coordinator/group/report.h"

namespace kronika::broker {

class OffsetsWalk {
 public:
  // True: all were visited. If `visit(group, offsets)` returns false the step ends, and the next
  // one begins with that group.
  template <class Visit>
  bool Step(const std::vector<Coordinated>& all, Visit visit) {
    for (; coordinator_ < all.size(); ++coordinator_, group_.clear()) {
      const GroupMap::AllOffsets& groups = all[coordinator_].map->offsets();
      for (auto each = groups.lower_bound(group_); each != groups.end(); ++each) {
        if (visit(each->first, each->second)) continue;
        group_ = each->first;
        return false;
      }
    }
    return true;
  }

 private:
  std::size_t coordinator_ = 0;
  std::string group_;
};

}  // namespace kronika::broker
