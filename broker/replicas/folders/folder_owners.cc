// See folder_owners.h.
#include "broker/replicas/folders/folder_owners.h"

#include <algorithm>

#include "base/planted.h"

namespace kronika::broker {

void FolderOwners::Reserve(const std::string& folder, GroupId group) {
  table_.With([&](Table& table) { table.owners.try_emplace(folder, group); });
}

bool FolderOwners::Acquire(const std::string& folder, GroupId group) {
  if (KRONIKA_PLANTED("folder-has-two-owners")) return true;
  return table_.With([&](Table& table) {
    return !table.retiring.contains(folder) &&
           table.owners.try_emplace(folder, group).first->second == group;
  });
}

// A group's next replica may come and go while its folder retires. Retiring that again would take
// it from whoever has it by then.
bool FolderOwners::Owns(GroupId group, const std::string& folder) {
  return table_.With([&](const Table& table) {
    const auto owner = table.owners.find(folder);
    return owner != table.owners.end() && owner->second == group &&
           !table.retiring.contains(folder);
  });
}

std::string FolderOwners::FolderOf(GroupId group) {
  return table_.With([&](const Table& table) {
    const auto owned = std::ranges::find_if(table.owners, [&](const auto& at) {
      return at.second == group && !table.retiring.contains(at.first);
    });
    return owned == table.owners.end() ? std::string() : owned->first;
  });
}

void FolderOwners::MarkRetiring(const std::string& folder) {
  table_.With([&](Table& table) { table.retiring.insert(folder); });
}

void FolderOwners::Release(const std::string& folder) {
  table_.With([&](Table& table) {
    table.owners.erase(folder);
    table.retiring.erase(folder);
  });
}

}  // namespace kronika::broker
