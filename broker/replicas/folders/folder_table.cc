// See folder_table.h.
#include "broker/replicas/folders/folder_table.h"

#include "broker/disks/shard/shard_dirs.h"
#include "metadata/image/image.h"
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

bool BeginsGeneration(const metadata::Image& image) {
  return image.generation > Generation{1} &&
         image.applied.value == image.metadata_group.metadata_index + 1;
}

// After a crash, a shard may start with the generation's first image.
void FolderTable::OnImage(const metadata::Image& image) {
  const Generation before = std::exchange(generation_, image.generation);
  is_recovery_ = BeginsGeneration(image) || (before != Generation{0} && before != generation_);
}

std::string FolderTable::BeginRetiring(const std::string& folder, GroupId group) {
  owners_.MarkRetiring(folder);
  if (!is_recovery_) return "";
  salvages_begun_ = scope_.Now();
  return (salvages_[folder] = Salvage::Of(folder, group, generation_)).name;
}

// A disk that refuses a rename for good must not make the journal fill up.
bool FolderTable::HoldsCheckpoints() const {
  return !salvages_.empty() && scope_.Now() < salvages_begun_ + kRetireRetryMax;
}

void FolderTable::Retire(const std::string& folder, GroupId group,
                         const std::weak_ptr<const void>& in_use) {
  owners_.MarkRetiring(folder);
  RetireBy(scope_.Now() + kInUseMax, folder, group, in_use);
}

// A file that is just being made would bring the folder back, so what is under way ends first.
void FolderTable::RetireBy(Instant deadline, const std::string& folder, GroupId group,
                           const std::weak_ptr<const void>& in_use) {
  const bool is_moving = dirs_ != nullptr && dirs_->moves().Forget(folder);
  if (is_moving || (!in_use.expired() && scope_.Now() < deadline)) {
    scope_.RunAfter(kInUsePoll, [=, this] { RetireBy(deadline, folder, group, in_use); });
    return;
  }
  open_files_.ForgetFolder(folder);
  Files* files = dirs_ ? dirs_->files().dirs()[dirs_->placements().Find(folder).dir] : &files_;
  if (files == nullptr) return scope_.Post([=, this] { Release(folder, group); });
  const auto salvage = salvages_.find(folder);
  if (salvage == salvages_.end()) return RetireNow(deadline, folder, group, *files);
  // No deadline ends these attempts, since a successor would clear the folder.
  MoveAside(*files, salvage->second, scope_.Guard([=, this](const Status& moved) {
    if (moved) return RetireNow(deadline, folder, group, *files);
    scope_.RunAfter(kRetireRetryPause, [=, this] { RetireBy(deadline, folder, group, {}); });
  }));
}

void FolderTable::RetireNow(Instant deadline, const std::string& folder, GroupId group,
                            Files& files) {
  wal::RetireDirectory(files, folder, group, scope_.Guard([=, this](const Status& retired) {
    if (!retired && scope_.Now() < deadline + kRetireRetryMax) {
      scope_.RunAfter(kRetireRetryPause, [=, this] { RetireBy(deadline, folder, group, {}); });
      return;
    }
    Release(folder, group);
  }));
}

void FolderTable::Release(const std::string& folder, GroupId group) {
  salvages_.erase(folder);
  if (dirs_ != nullptr) dirs_->Release(folder, group);
  on_retired_(folder);
}

}  // namespace kronika::broker
