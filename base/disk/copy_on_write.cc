// See copy_on_write.h.
#include "base/disk/copy_on_write.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <optional>

#include "base/descriptor.h"
#include "base/disk/posix_file.h"

namespace kronika {
namespace {

std::optional<int> FlagsIfCopiedOnWrite(int descriptor) {
  struct statfs system = {};
  int flags = 0;
  if (::fstatfs(descriptor, &system) != 0 || system.f_type != BTRFS_SUPER_MAGIC ||
      ::ioctl(descriptor, FS_IOC_GETFLAGS, &flags) != 0 || (flags & FS_NOCOW_FL) != 0)
    return std::nullopt;
  return flags;
}

Status ReplaceWithCopy(int source, const std::filesystem::path& file,
                       const std::filesystem::path& temporary) {
  const auto failed = [&](const char* step) {
    return std::unexpected(ErrnoError(errno, step, temporary));
  };
  struct stat info = {};
  if (::fstat(source, &info) != 0) return failed("stat");
  const Descriptor copy(
      ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, info.st_mode & ALLPERMS));
  if (!copy.valid()) return failed("create");
  KRONIKA_TRY(DisableCopyOnWrite(copy.get()));
  for (off_t at = 0; at < info.st_size;) {
    if (::sendfile(copy.get(), source, &at, static_cast<std::size_t>(info.st_size - at)) <= 0)
      return failed("copy");
  }
  if (::fsync(copy.get()) != 0) return failed("sync");
  if (std::rename(temporary.c_str(), file.c_str()) != 0) return failed("rename");
  return {};
}

}  // namespace

Status DisableCopyOnWrite(int descriptor) {
  const auto flags = FlagsIfCopiedOnWrite(descriptor);
  if (!flags) return {};
  // btrfs refuses the flag while one about compression is set.
  const int plain = *flags & ~(FS_COMPR_FL | FS_NOCOMP_FL);
  for (int next : {plain, plain | FS_NOCOW_FL}) {
    if (::ioctl(descriptor, FS_IOC_SETFLAGS, &next) != 0)
      return std::unexpected(ErrnoError(errno, "disable copy on write", ""));
  }
  return {};
}

Result<bool> RewriteWithoutCopyOnWrite(const std::filesystem::path& file,
                                       const std::filesystem::path& temporary) {
  const Descriptor source(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!source.valid() || !FlagsIfCopiedOnWrite(source.get())) return false;
  ::unlink(temporary.c_str());
  if (Status replaced = ReplaceWithCopy(source.get(), file, temporary); !replaced) {
    ::unlink(temporary.c_str());
    replaced.error().code = ErrorCode::kUnavailable;
    replaced.error().where = file;
    return std::unexpected(std::move(replaced).error());
  }
  const Descriptor folder(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.valid() && ::fsync(folder.get()) == 0) return true;
  return std::unexpected(FailedSync(ErrnoError(errno, "sync directory", file)));
}

}  // namespace kronika
