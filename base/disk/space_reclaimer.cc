#include "base/disk/space_reclaimer.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

namespace kronika {
namespace {

// For reads and opens that were under way at the removal.
constexpr auto kGrace = std::chrono::seconds(1);
constexpr auto kStepPause = std::chrono::milliseconds(4);
constexpr std::int64_t kStepBytesMin = 1 << 20;
constexpr std::int64_t kStepsPerBacklog = 4096;

bool HasAmpleSpace(int descriptor) {
  struct statvfs disk = {};
  return ::fstatvfs(descriptor, &disk) == 0 && disk.f_bavail >= disk.f_blocks / 5;
}

// These only rename a removed file while it is open, so its folder could not be removed.
bool KeepsNamesOfOpenFiles(int descriptor) {
  struct statfs disk = {};
  return ::fstatfs(descriptor, &disk) == 0 &&
         (disk.f_type == FUSE_SUPER_MAGIC || disk.f_type == NFS_SUPER_MAGIC);
}

// A write lease is granted only to a file's sole opener. Breaking one sends SIGIO, which would end
// the process; SIGURG is ignored.
bool IsLastUser(const Descriptor& file) {
  struct stat info = {};
  return ::fstat(file.get(), &info) == 0 && info.st_nlink == 0 &&
         ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

SpaceReclaimer::~SpaceReclaimer() {
  const std::scoped_lock lock(mutex_);
  ending_ = true;
  ended_.notify_all();
}

int SpaceReclaimer::Unlink(int folder, const char* path) {
  struct stat info = {};
  const bool in_steps = ::fstatat(folder, path, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
                        S_ISREG(info.st_mode) && info.st_size >= kFileBytesMin &&
                        files_ < kFilesMax && HasAmpleSpace(folder) &&
                        !KeepsNamesOfOpenFiles(folder);
  Descriptor file(in_steps ? ::openat(folder, path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC) : -1);
  if (::unlinkat(folder, path, 0) != 0) return errno;
  if (!file.valid()) return 0;
  ++files_;
  backlog_bytes_ += info.st_size;
  thread_.Submit(
      [this, file = std::move(file), size = info.st_size, begin = Clock::now() + kGrace]() mutable {
        Shrink(Descriptor(std::move(file)), size, begin);
        backlog_bytes_ -= size;
        --files_;
      });
  return 0;
}

// What is left of the file is freed when it is closed, so errors need no report.
void SpaceReclaimer::Shrink(const Descriptor& file, std::int64_t size, Clock::time_point begin) {
  if (!SleepUntil(begin)) return;
  while (size > 0 && HasAmpleSpace(file.get()) && IsLastUser(file)) {
    const std::int64_t step = std::max(kStepBytesMin, backlog_bytes_ / kStepsPerBacklog);
    const std::int64_t rest =
        std::max<std::int64_t>(size - step, 0) / kStepBytesMin * kStepBytesMin;
    if (::ftruncate(file.get(), rest) != 0) return;
    truncated_bytes_ += std::exchange(size, rest) - rest;
    if (!SleepUntil(Clock::now() + kStepPause)) return;
  }
}

bool SpaceReclaimer::SleepUntil(Clock::time_point time) {
  std::unique_lock lock(mutex_);
  return !ended_.wait_until(lock, time, [this] { return ending_; });
}

}  // namespace kronika
