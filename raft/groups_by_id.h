// GroupsById: owns a manager's groups. Walks go in order of id; the lookup that every message needs
// goes through a hash table, which is never iterated. On the manager's loop.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <unordered_map>

#include "raft/group/group.h"
#include "raft/group/prefetch_groups.h"

namespace kronika::raft {

class GroupsById {
 public:
  static constexpr std::size_t kPrefetchedMax = 128;

  void Add(const std::shared_ptr<Group>& group) {
    ordered_.emplace(group->id(), group);
    hashed_.emplace(group->id(), group.get());
    inactive_.insert(group->id());
  }
  void Remove(GroupId id) {
    hashed_.erase(id);
    inactive_.erase(id);
    ordered_.erase(id);
  }
  // `group` may have been removed, and another one added under its id.
  void OnActive(const Group& group) {
    if (Find(group.id()) == &group) inactive_.erase(group.id());
  }
  bool has_inactive() const { return !inactive_.empty(); }
  Group* Find(GroupId id) const {
    const auto found = hashed_.find(id);
    return found == hashed_.end() ? nullptr : found->second;
  }
  // The one with the least id above `id`, or of all; null behind the last.
  Group* After(std::optional<GroupId> id) const {
    const auto next = id ? ordered_.upper_bound(*id) : ordered_.begin();
    return next == ordered_.end() ? nullptr : next->second.get();
  }
  // As PrefetchGroups, for the first of `ids` that are here. More would push those out again.
  template <class Ids>
  void Prefetch(const Ids& ids) const {
    std::array<Group*, kPrefetchedMax> groups{};
    std::size_t count = 0;
    for (const GroupId id : ids) {
      if (Group* group = Find(id)) groups[count++] = group;
      if (count == groups.size()) break;
    }
    PrefetchGroups(std::span(groups).first(count));
  }

  std::size_t size() const { return ordered_.size(); }
  auto begin() const { return ordered_.begin(); }
  auto end() const { return ordered_.end(); }

 private:
  std::map<GroupId, std::shared_ptr<Group>> ordered_;
  std::unordered_map<GroupId, Group*> hashed_;
  std::set<GroupId> inactive_;
};

}  // namespace kronika::raft
