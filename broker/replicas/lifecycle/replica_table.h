// ReplicaTable: a broker's replicas in the order of their group ids, with a cache by topic and
// partition. Requests name thousands of partitions, and each step through a tree is a cache miss.
//
// On the shard's loop. The replicas are owned by their groups.
// 1. The cache holds only replicas that are in the table.
// 2. The owner clears the cache when topics change.
#pragma once

#include <cstddef>
#include <map>
#include <unordered_map>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

class ReplicaMachine;

class ReplicaTable {
 public:
  struct Entry {
    GroupId group;
    ReplicaMachine* machine = nullptr;  // null: not found
  };

  void Add(GroupId group, ReplicaMachine* machine) { by_group_.emplace(group, machine); }
  void Remove(GroupId group) {
    by_group_.erase(group);
    ClearCache();
  }
  ReplicaMachine* Find(GroupId group) const {
    const auto found = by_group_.find(group);
    return found == by_group_.end() ? nullptr : found->second;
  }

  Entry FindCached(const Uuid& topic, std::size_t partition) const {
    const auto found = by_topic_.find(topic);
    if (found == by_topic_.end() || partition >= found->second.size()) return {};
    return found->second[partition];
  }
  // Only for a partition that exists, which bounds the cache.
  Entry FindAndCache(const Uuid& topic, std::size_t partition, GroupId group) {
    std::vector<Entry>& entries = by_topic_[topic];
    if (partition >= entries.size()) entries.resize(partition + 1);
    return entries[partition] = {group, Find(group)};
  }
  void ClearCache() {
    if (!by_topic_.empty()) by_topic_.clear();  // which would sweep all buckets each time
  }

  bool empty() const { return by_group_.empty(); }
  std::size_t size() const { return by_group_.size(); }
  auto begin() const { return by_group_.begin(); }
  auto end() const { return by_group_.end(); }
  auto lower_bound(GroupId group) const { return by_group_.lower_bound(group); }
  auto upper_bound(GroupId group) const { return by_group_.upper_bound(group); }

 private:
  std::map<GroupId, ReplicaMachine*> by_group_;
  std::unordered_map<Uuid, std::vector<Entry>> by_topic_;  // never iterated
};

}  // namespace kronika::broker
