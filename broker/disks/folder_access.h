// FolderAccess: all that one loop is doing in one partition folder: its calls under way and its
// open files. A move learns from it what has changed, holds the calls for a moment, and then points
// them to another directory (folder_move.h).
//
// On that loop. It exists while a call, an open file or a move refers to it. Paths are below the
// root, and include those of the folders beside this one, such as that of an install.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/disk/disk_monitor.h"
#include "base/disk/files.h"
#include "base/loop.h"
#include "broker/model/data_dir.h"

namespace kronika::broker {

template <class T>
bool WasRecalled(const Result<T>& result) {
  return !result && DiskMonitor::IsRecalled(result.error());
}

// By the name of a file, the lowest position at which it has changed.
using FolderChanges = std::map<std::string, std::uint64_t>;

class FolderAccess : public std::enable_shared_from_this<FolderAccess> {
 public:
  // A file that is open, or is being opened.
  struct Handle {
    std::shared_ptr<const std::string> path;
    OpenOptions options;
    std::unique_ptr<File> file = nullptr;
    bool was_written = false;
    bool has_its_name = true;  // false: the path may lead to another file by now, or to none
  };
  using Handles = std::vector<std::shared_ptr<Handle>>;

  FolderAccess(std::string folder, DataDirId dir) : folder_(std::move(folder)), dir_(dir) {}

  DataDirId dir() const { return dir_; }

  // These are for the calls. All but reads begin in WhenThawed(), and complete through Track().
  void WhenThawed(Thunk call);
  // `at_end` runs before `done`, and also if the completion is dropped, but not for a call that was
  // recalled.
  template <class T>
  Done<T> Track(Thunk at_end, Done<T> done);
  // A read keeps it until it completes.
  std::shared_ptr<const void> ReadToken() const { return reads_; }
  std::shared_ptr<Handle> AddHandle(std::string path, OpenOptions options);
  void NoteWritten(const std::string& path, std::uint64_t position);
  // Before and after the path is renamed, replaced or removed.
  void NoteRenamed(const std::string& path);

  // The rest is for the move.
  void BeginTracking();
  void EndTracking() { changes_.reset(); }
  FolderChanges TakeChanges() { return std::exchange(*changes_, {}); }
  // Since BeginTracking() more has changed than the folder's files, or a call has failed.
  bool is_disturbed() const { return is_disturbed_; }
  void Freeze() { is_frozen_ = true; }
  void Thaw();
  // They never complete. For the end of the process.
  void DropHeldCalls() { std::exchange(held_, {}); }
  bool is_frozen() const { return is_frozen_; }
  bool is_quiet() const { return calls_ == 0; }
  Handles handles() const;
  // The caller has replaced the handles' files. The result expires with the last earlier read.
  std::weak_ptr<const void> SwitchTo(DataDirId dir);

 private:
  struct Call {
    Call(std::shared_ptr<FolderAccess> access, Thunk at_end);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    const std::shared_ptr<FolderAccess> access;
    Thunk at_end;
  };

  // None: it is no file of this folder.
  std::optional<std::string> NameOf(const std::string& path) const;

  const std::string folder_;
  DataDirId dir_;
  std::list<std::weak_ptr<Handle>> handles_;
  std::shared_ptr<const void> reads_ = std::make_shared<bool>();
  std::size_t calls_ = 0;
  std::optional<FolderChanges> changes_;
  bool is_disturbed_ = false;
  bool is_frozen_ = false;
  std::vector<Thunk> held_;
};

template <class T>
Done<T> FolderAccess::Track(Thunk at_end, Done<T> done) {
  return [call = std::make_unique<Call>(shared_from_this(), std::move(at_end)),
          done = std::move(done)](Result<T> result) mutable {
    if (!result && result.error().code == ErrorCode::kIo) call->access->is_disturbed_ = true;
    if (WasRecalled(result)) call->at_end = nullptr;
    call.reset();
    done(std::move(result));
  };
}

}  // namespace kronika::broker
