// FolderOwners: which group has which partition folder. All shards of a broker share one, because a
// new topic with an old name usually lies in another shard than its predecessor (SAFETY A9).
//
// Any thread. FolderTable (folder_table.h) is a shard's way to it.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/locked.h"

namespace kronika::broker {

class FolderOwners {
 public:
  // The group owns the folder from now on, unless another one does.
  void Reserve(const std::string& folder, GroupId group);
  // The same, unless the folder is retiring. Returns whether the group may write there.
  bool Acquire(const std::string& folder, GroupId group);
  bool Owns(GroupId group, const std::string& folder);
  // Empty: it has none. Walks the whole table.
  std::string FolderOf(GroupId group);
  // Nobody acquires the folder until it is released.
  void MarkRetiring(const std::string& folder);
  void Release(const std::string& folder);

 private:
  struct Table {
    std::map<std::string, GroupId> owners;  // who writes a folder, or is being removed from it
    std::set<std::string> retiring;         // folders that their former replica still has to leave
  };
  Locked<Table> table_;
};

}  // namespace kronika::broker
