// GroupsById: owns a manager's groups. Walks go in order of id; the lookup that every message needs
// goes through a hash table, which is never iterated. On the manager's loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "raft/group/group.h"
#include "raft/group/prefetch_groups.h"

namespace kronika::raft {

class GroupsById {
 public:
  void Add(const std::shared_ptr<Group>& group) {
    ordered_.emplace(group->id(), group);
    hashed_.emplace(group->id(), group.get());
  }
  void Remove(GroupId id) {
    hashed_.erase(id);
    ordered_.erase(id);
  }
  Group* Find(GroupId id) const {
    const auto found = hashed_.find(id);
    return found == hashed_.end() ? nullptr : found->second;
  }
  // The one with the least id above `id`, or of all; null behind the last.
  Group* After(std::optional<GroupId> id) const {
    const auto next = id ? ordered_.upper_bound(*id) : ordered_.begin();
    return next == ordered_.end() ? nullptr : next->second.get();
  }
  // As PrefetchGroups, for those of `ids` that are here.
  template <class Ids>
  void Prefetch(const Ids& ids) const {
    std::vector<Group*> groups;
    groups.reserve(ids.size());
    for (const GroupId id : ids) {
      if (Group* group = Find(id)) groups.push_back(group);
    }
    PrefetchGroups(groups);
  }

  std::size_t size() const { return ordered_.size(); }
  auto begin() const { return ordered_.begin(); }
  auto end() const { return ordered_.end(); }

 private:
  std::map<GroupId, std::shared_ptr<Group>> ordered_;
  std::unordered_map<GroupId, Group*> hashed_;
};

}  // namespace kronika::raft
