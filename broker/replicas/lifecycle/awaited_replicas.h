// AwaitedReplicas: the recovered replicas whose placing record the metadata image has not reached
// yet. A start applies such records again, and each concerns only the replicas that it made.
//
// On the shard's loop. A replica's incarnation is the index of the record that placed it.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

class AwaitedReplicas {
 public:
  void Add(GroupId group, Incarnation incarnation, bool has_folder) {
    by_record_.emplace(Index{incarnation.value}, group);
    if (has_folder) with_folder_.insert(group);
  }

  // Those whose records are applied by now. They are awaited no more.
  std::vector<GroupId> TakeUpTo(Index applied) {
    std::vector<GroupId> reached;
    while (!by_record_.empty() && by_record_.begin()->first <= applied) {
      reached.push_back(by_record_.extract(by_record_.begin()).mapped());
      with_folder_.erase(reached.back());
    }
    return reached;
  }

  const std::set<GroupId>& with_folder() const { return with_folder_; }

 private:
  std::multimap<Index, GroupId> by_record_;
  std::set<GroupId> with_folder_;
};

}  // namespace kronika::broker
