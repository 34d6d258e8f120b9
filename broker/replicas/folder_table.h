// FolderTable: which group has which partition folder, and the removal of folders that were left.
//
// On the shard's loop. A folder belongs to one group at a time: a new partition of an old name
// opens its log when the old folder is out of the way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/scope.h"
#include "wal/log/segment/open_files.h"

namespace kronika::broker {

class FolderTable {
 public:
  using OnFree = std::function<void(const std::string& folder)>;
  FolderTable(Loop& loop, Files& files, wal::OpenFiles& open_files, OnFree on_free)
      : files_(files), open_files_(open_files), on_free_(std::move(on_free)), scope_(loop) {}

  // The group owns the folder from now on, unless another one does.
  void Reserve(const std::string& folder, GroupId group) { owners_.try_emplace(folder, group); }
  // The same, unless the folder is retiring. Returns whether the group may write there.
  bool Acquire(const std::string& folder, GroupId group);
  bool Owns(GroupId group, const std::string& folder) const;
  // Empty: it has none. Walks the whole table.
  std::string FolderOf(GroupId group) const;
  // Nobody acquires the folder until Retire() has freed it.
  void MarkRetiring(const std::string& folder) { retiring_.insert(folder); }
  // Puts the folder aside for removal once `in_use` has expired, and then calls `on_free`.
  void Retire(const std::string& folder, GroupId group, const std::weak_ptr<const void>& in_use);

 private:
  void RetireBy(Instant deadline, const std::string& folder, GroupId group,
                const std::weak_ptr<const void>& in_use);

  Files& files_;
  wal::OpenFiles& open_files_;
  const OnFree on_free_;
  std::map<std::string, GroupId> owners_;  // who writes a folder, or is being removed from it
  std::set<std::string> retiring_;         // folders that their former replica still has to leave
  Scope scope_;
};

}  // namespace kronika::broker
