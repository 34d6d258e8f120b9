// See folder_access.h.
#include "broker/disks/folder_access.h"

#include <algorithm>

#include "base/planted.h"

namespace kronika::broker {

FolderAccess::Call::Call(std::shared_ptr<FolderAccess> of, Thunk end)
    : access(std::move(of)), at_end(std::move(end)) {
  ++access->calls_;
}

FolderAccess::Call::~Call() {
  if (at_end) at_end();
  --access->calls_;
}

std::optional<std::string> FolderAccess::NameOf(const std::string& path) const {
  if (path.size() <= folder_.size() || path[folder_.size()] != '/' || !path.starts_with(folder_))
    return std::nullopt;
  return path.substr(folder_.size() + 1);
}

void FolderAccess::WhenThawed(Thunk call) {
  is_frozen_ ? held_.push_back(std::move(call)) : call();
}

void FolderAccess::Thaw() {
  is_frozen_ = false;
  for (Thunk& call : std::exchange(held_, {})) call();
}

std::shared_ptr<FolderAccess::Handle> FolderAccess::AddHandle(std::string path,
                                                              OpenOptions options) {
  const bool is_in_folder = NameOf(path).has_value();
  const auto place = handles_.emplace(handles_.end());
  std::shared_ptr<Handle> handle(
      new Handle{.path = std::make_shared<const std::string>(std::move(path)),
                 .options = options,
                 .has_its_name = is_in_folder},
      [self = shared_from_this(), place](const Handle* closed) mutable {
        const std::unique_ptr<const Handle> owned(closed);
        std::exchange(self, nullptr)->handles_.erase(place);
      });
  *place = handle;
  return handle;
}

FolderAccess::Handles FolderAccess::handles() const {
  return {handles_.begin(), handles_.end()};
}

void FolderAccess::NoteWritten(const std::string& path, std::uint64_t position) {
  if (!changes_ || KRONIKA_PLANTED("move-misses-changes")) return;
  const std::optional<std::string> name = NameOf(path);
  if (!name) {
    is_disturbed_ = true;
    return;
  }
  std::uint64_t& lowest = changes_->try_emplace(*name, position).first->second;
  lowest = std::min(lowest, position);
}

void FolderAccess::NoteRenamed(const std::string& path) {
  NoteWritten(path, 0);
  for (const auto& handle : handles()) {
    if (path == folder_ || *handle->path == path) handle->has_its_name = false;
  }
}

void FolderAccess::BeginTracking() {
  changes_.emplace();
  is_disturbed_ = false;
}

std::weak_ptr<const void> FolderAccess::SwitchTo(DataDirId dir) {
  dir_ = dir;
  return std::exchange(reads_, std::make_shared<bool>());
}

}  // namespace kronika::broker
