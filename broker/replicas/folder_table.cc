// See folder_table.h.
#include "broker/replicas/folder_table.h"

#include <algorithm>

#include "wal/log/segment/directory.h"

namespace kronika::broker {
namespace {

constexpr Duration kInUsePoll = std::chrono::milliseconds(10);
// A write that waits for room on a full disk would hold up what makes some.
constexpr Duration kInUseMax = std::chrono::seconds(5);
// After that a successor gets the folder as it is, and clears it.
constexpr Duration kRetireRetryMax = std::chrono::minutes(1);
constexpr Duration kRetireRetryPause = std::chrono::seconds(1);

}  // namespace

bool FolderTable::Acquire(const std::string& folder, GroupId group) {
  return !retiring_.contains(folder) && owners_.try_emplace(folder, group).first->second == group;
}

// A group's next replica may come and go while its folder retires. Retiring that again would take
// it from whoever has it by then.
bool FolderTable::Owns(GroupId group, const std::string& folder) const {
  if (retiring_.contains(folder)) return false;
  const auto owner = owners_.find(folder);
  return owner != owners_.end() && owner->second == group;
}

std::string FolderTable::FolderOf(GroupId group) const {
  const auto owned = std::ranges::find_if(
      owners_, [&](const auto& at) { return at.second == group && Owns(group, at.first); });
  return owned == owners_.end() ? "" : owned->first;
}

void FolderTable::Retire(const std::string& folder, GroupId group,
                         const std::weak_ptr<const void>& in_use) {
  MarkRetiring(folder);
  RetireBy(scope_.Now() + kInUseMax, folder, group, in_use);
}

// A file that is just being made would bring the folder back, so what is under way ends first.
void FolderTable::RetireBy(Instant deadline, const std::string& folder, GroupId group,
                           const std::weak_ptr<const void>& in_use) {
  if (!in_use.expired() && scope_.Now() < deadline) {
    scope_.RunAfter(kInUsePoll, [=, this] { RetireBy(deadline, folder, group, in_use); });
    return;
  }
  open_files_.ForgetFolder(folder);
  wal::RetireDirectory(files_, folder, group, scope_.Guard([=, this](const Status& retired) {
    if (!retired && scope_.Now() < deadline + kRetireRetryMax) {
      scope_.RunAfter(kRetireRetryPause, [=, this] { RetireBy(deadline, folder, group, {}); });
      return;
    }
    owners_.erase(folder);
    retiring_.erase(folder);
    on_free_(folder);
  }));
}

}  // namespace kronika::broker
