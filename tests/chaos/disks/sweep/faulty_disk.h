// The disks under one broker of the sweep: it traces each file call below a data directory, and
// fails those that the case names. preload.cc brings the calls here, from any thread.
//
// The environment variable DISK_SWEEP names the case's folder, which holds:
//
//   data/   the first data directory
//   second/ the second one, if there is one; it counts as another file system
//   fault   "call place errno nth milliseconds", read at the start; without it nothing fails.
//           The call "kill" ends the process before its nth change or sync, armed or not
//   armed   while it exists, the nth such call in that place fails; then, for that many
//           milliseconds, so does every such call in the same part (places.h)
//   fired   made at the first failure
//   trace   a line for each call, with tabs: call, place, errno or 0, path, and for a change of
//           names that was made, what lost_names.py needs to undo it
//   kept/   links to files that were removed or replaced, if the fault is of a directory's sync
//
// Calls below the data directories run one at a time, so that the trace has their true order.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "tests/chaos/disks/sweep/dirty_pages.h"

namespace kronika::sweep {

// A system call with its arguments bound. It returns -1 and sets errno if it fails.
using RealCall = std::function<ssize_t()>;

class FaultyDisk {
 public:
  explicit FaultyDisk(std::string folder);

  // The path relative to the first data directory, or none if the file is in neither.
  std::optional<std::string> Locate(int descriptor) const;
  std::optional<std::string> Locate(int directory, const char* path) const;

  // Each of these makes the real call or fails in its place. Paths are those of Locate.
  ssize_t Call(std::string_view call, const std::string& path, const RealCall& real);
  ssize_t Open(const std::string& path, int flags, const RealCall& real);
  ssize_t MakeDirectory(const std::string& path, const RealCall& real);
  ssize_t Remove(const std::string& path, const RealCall& real);
  ssize_t Rename(const std::string& from, const std::string& to, const RealCall& real);
  // `real` writes that many of the `size` bytes. A write that is to fail is first cut short, and
  // the one that continues it gets the error.
  ssize_t Write(int descriptor, const std::string& path, off_t position, std::size_t size,
                const std::function<ssize_t(std::size_t)>& real);
  ssize_t Sync(int descriptor, const std::string& path, const RealCall& real);
  // One that does not wait leaves its error for the file's next sync; one that waits takes it.
  ssize_t SyncRange(int descriptor, const std::string& path, bool waits, const RealCall& real);
  ssize_t SyncFileSystem(const std::string& path, const RealCall& real);

  const std::string& folder() const { return folder_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Fault {
    std::string call;
    std::string place;
    int error = 0;
    int nth = 0;
    int milliseconds = 0;
  };
  struct ShortWrite {
    int descriptor = -1;
    off_t end = 0;
  };

  std::optional<std::string> Relative(const std::string& absolute) const;
  std::string Absolute(const std::string& path) const { return root_ + "/" + path; }
  bool Exists(const std::string& path) const;
  DirtyPages& PagesOf(const std::string& path);
  // The errno with which this call has to fail, or 0.
  int Decide(std::string_view call, const std::string& path);
  // Fails with `error`, or else makes the real call. `change` is traced if that succeeds.
  ssize_t Run(std::string_view call, const std::string& path, int error, const RealCall& real,
              const std::string& change = "");
  // The name in kept/ of a new link to the file, or "-".
  std::string Keep(const std::string& path);

  const std::string folder_;
  const std::string root_ = folder_ + "/data";
  const std::string second_root_ = folder_ + "/second";
  Fault fault_;
  int trace_ = -1;
  std::mutex mutex_;  // guards what follows
  int calls_seen_ = 0;
  std::optional<Clock::time_point> fault_ends_;
  std::optional<ShortWrite> short_write_;
  DirtyPages first_pages_;
  DirtyPages second_pages_;
};

}  // namespace kronika::sweep
