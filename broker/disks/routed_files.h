// RoutedFiles: one loop's segment files in several data directories, as if they had one root. A
// call goes to the directory of the folder that its path begins with (placements.h).
//
// On that loop. A broker with one directory has none.
// 1. The folders beside a partition's, such as that of an install, lie with it.
// 2. A call for a folder whose directory is offline fails with kNotFound.
// 3. The root itself lists as the sum of the online directories. Otherwise it is the first one's.
// 4. A call that is recalled while it waits for room is made again, wherever its folder is by then.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/scope.h"
#include "broker/disks/folder_access.h"
#include "broker/disks/placements.h"

namespace kronika::broker {

class RoutedFiles final : public Files {
 public:
  // As DiskMonitor::RecallFrom(), in that directory.
  using Recall = std::function<void(DataDirId, const std::string& folder)>;

  // `dirs` is by directory, with null for one that is offline. They outlive this object.
  RoutedFiles(Loop& loop, std::vector<Files*> dirs, std::shared_ptr<Placements> placements,
              Recall recall)
      : dirs_(std::move(dirs)),
        placements_(std::move(placements)),
        recall_(std::move(recall)),
        scope_(loop) {}

  const std::vector<Files*>& dirs() const { return dirs_; }
  const std::shared_ptr<Placements>& placements() const { return placements_; }
  // From the assignment of a folder until its release.
  void Bind(const std::string& folder, GroupId group);
  void Unbind(const std::string& folder, GroupId group);
  // None: the group is not bound.
  std::optional<DataDirId> DirOf(GroupId group) const;
  std::shared_ptr<FolderAccess> AccessTo(const std::string& folder);
  void RecallWaiting(const std::string& folder) { recall_(AccessTo(folder)->dir(), folder); }

  void Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override;
  void Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override;
  void CreateDir(std::string path, Done<void> done) override;
  void Rename(std::string from, std::string to, Done<void> done) override;
  void Remove(std::string path, Done<void> done) override;
  void PunchHole(std::string path, std::uint64_t bytes, Done<void> done) override;
  void RemoveAll(std::string path, Done<void> done) override;
  void List(std::string path, Done<std::vector<DirEntry>> done) override;
  void SyncDir(std::string path, Done<void> done) override;
  void Space(Done<SpaceInfo> done) override { dirs_.front()->Space(std::move(done)); }
  void SyncParentOf(const std::string& folder, Done<void> done) override;
  void SpaceFor(const std::string& folder, Done<SpaceInfo> done) override;

 private:
  std::shared_ptr<FolderAccess> AccessOfPath(const std::string& path);
  // Has `start(Files&, FolderAccess&, Done<T>)` make a call that renames or removes `renamed`.
  template <class T, class Start>
  void Route(const std::string& path, std::vector<std::string> renamed, Done<T> done, Start start);
  void OpenOrCreate(bool creates, std::string path, OpenOptions options,
                    Done<std::unique_ptr<File>> done);
  void ListRoot(Done<std::vector<DirEntry>> done);

  const std::vector<Files*> dirs_;
  const std::shared_ptr<Placements> placements_;
  const Recall recall_;
  std::map<GroupId, std::string> folders_;
  std::map<std::string, std::weak_ptr<FolderAccess>> accesses_;
  Scope scope_;
};

}  // namespace kronika::broker
