#include "base/disk/group_sync.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/disk/read_file.h"

namespace kronika {
namespace {

constexpr std::size_t kSyncfsTargetsMin = 6;
constexpr std::int64_t kSyncfsDirtyKibMax = 32 << 10;

// Empty if it cannot be read.
std::string ReadKernelText(const std::string& path) {
  return ReadFileBytes(path).value_or("");
}

bool DeviceHasWriteCache(dev_t device) {
  const std::string path =
      "/sys/dev/block/" + std::to_string(major(device)) + ":" + std::to_string(minor(device));
  std::string mode = ReadKernelText(path + "/queue/write_cache");
  if (mode.empty()) mode = ReadKernelText(path + "/../queue/write_cache");  // a disk partition
  return mode.starts_with("write back");
}

// Older kernels drop some errors of syncfs, and other file systems may promise less than for fsync.
bool HasReliableSyncfs(int descriptor) {
  utsname kernel = {};
  struct statfs info = {};
  return ::uname(&kernel) == 0 && ::strverscmp(kernel.release, "5.17") >= 0 &&
         ::fstatfs(descriptor, &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC);
}

// syncfs also writes the dirty pages of other files, and the journal would wait behind them.
bool HasFewDirtyPages() {
  constexpr std::string_view kLabel = "\nDirty:";
  const std::string text = ReadKernelText("/proc/meminfo");
  const std::size_t at = text.find(kLabel);
  return at != std::string::npos &&
         std::strtoll(&text[at + kLabel.size()], nullptr, 10) <= kSyncfsDirtyKibMax;
}

}  // namespace

GroupSync::GroupSync(std::shared_ptr<const PosixRoot> root, Syncfs use)
    : root_(std::move(root)), ignores_host_(use == Syncfs::kOnAnyHost) {
  struct stat info = {};
  if (::fstat(root_->descriptor(), &info) != 0) return;
  device_ = info.st_dev;
  has_write_cache_ = ignores_host_ || DeviceHasWriteCache(info.st_dev);
  trusts_syncfs_ = ignores_host_ || HasReliableSyncfs(root_->descriptor());
}

Status GroupSync::SyncOne(const SyncTarget& target) const {
  return target.directory ? root_->SyncDir(*target.directory) : target.file->Sync();
}

void GroupSync::SyncEach(Targets targets) const {
  if (targets.size() > 1) {
    for (const SyncTarget* target : targets)
      if (target->file) target->file->StartWriteBack();
    for (const SyncTarget* target : targets)
      if (target->file) target->file->AwaitWriteBack();
  }
  for (SyncTarget* target : targets) target->status = SyncOne(*target);
}

// False also for what was removed, so that its own sync reports that.
bool GroupSync::IsOnRootDevice(const SyncTarget& target) const {
  struct stat info = {};
  const int result =
      target.directory
          ? ::fstatat(root_->descriptor(), ("./" + *target.directory + "/").c_str(), &info, 0)
          : ::fstat(target.file->descriptor(), &info);
  return result == 0 && info.st_dev == device_ && info.st_nlink > 0;
}

// An error may belong to any file, also to one of a later group. So it ends the use of syncfs.
bool GroupSync::SyncFileSystem() {
  const std::lock_guard lock(mutex_);
  if (!trusts_syncfs_ || !(ignores_host_ || HasFewDirtyPages())) return false;
  trusts_syncfs_ = ::syncfs(root_->descriptor()) == 0;
  return trusts_syncfs_;
}

void GroupSync::SyncTogether(Targets targets) {
  if (!has_write_cache_ || targets.size() < kSyncfsTargetsMin || !SyncFileSystem())
    return SyncEach(targets);
  // One ordinary sync has to follow, of a file if there is one. It flushes what syncfs wrote after
  // its own flush, and fails on a file system that has shut down, where syncfs may report success.
  const auto file = std::ranges::find_if(targets, [](auto* one) { return one->file != nullptr; });
  SyncTarget* const witness = file == targets.end() ? targets.front() : *file;
  witness->status = SyncOne(*witness);
  const bool flushed = witness->status && IsOnRootDevice(*witness);
  for (SyncTarget* target : targets) {
    if (target == witness) continue;
    const bool durable =
        flushed && IsOnRootDevice(*target) &&
        (target->directory ? root_->IsIntact(*target->directory) : target->file->AwaitWriteBack());
    target->status = durable ? Status() : SyncOne(*target);
  }
}

}  // namespace kronika
