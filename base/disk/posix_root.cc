// The names below a root folder, by system calls relative to its descriptor.
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/disk/copy_on_write.h"
#include "base/disk/posix_file.h"

namespace kronika {
namespace {

constexpr mode_t kFileMode = 0640;
constexpr mode_t kFolderMode = 0750;

std::string ParentOf(const std::string& path) {
  const auto slash = path.rfind('/');
  return slash == path.npos ? std::string() : path.substr(0, slash);
}

const char* OrDot(const std::string& path) {
  return path.empty() ? "." : path.c_str();
}

std::unexpected<Error> Failed(std::string text, const std::string& path) {
  return std::unexpected(ErrnoError(errno, std::move(text), path));
}

struct OwnedDescriptor {
  int value = -1;
  ~OwnedDescriptor() {
    if (value >= 0) ::close(value);
  }
};

}  // namespace

Result<std::unique_ptr<PosixRoot>> PosixRoot::Make(const std::string& path,
                                                   std::shared_ptr<SpaceReclaimer> reclaimer,
                                                   std::shared_ptr<RootSyncs> root_syncs) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return std::unexpected(ErrnoError(error.value(), "create directory", path));
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return Failed("open directory", path);
  return std::unique_ptr<PosixRoot>(
      new PosixRoot(descriptor, std::move(reclaimer), std::move(root_syncs)));
}

PosixRoot::~PosixRoot() {
  ::close(descriptor_);
}

Result<std::shared_ptr<PosixFile>> PosixRoot::OpenWith(const std::string& path, OpenOptions options,
                                                       int flags) const {
  flags |= O_RDWR | O_CLOEXEC;
  const int first = flags | (options.direct ? O_DIRECT : 0);
  int descriptor = ::openat(descriptor_, path.c_str(), first, kFileMode);
  // Some file systems have no O_DIRECT: the page cache serves instead, under the same alignment
  // rules. The refused call may have made the file already.
  if (descriptor < 0 && errno == EINVAL && options.direct) {
    descriptor = ::openat(descriptor_, path.c_str(), flags & ~O_EXCL, kFileMode);
  }
  if (descriptor < 0) return Failed((flags & O_CREAT) != 0 ? "create" : "open", path);
  // Files that are created for direct I/O are the journal's, which are overwritten.
  if (options.direct && (flags & O_CREAT) != 0)
    IgnoreError(DisableCopyOnWrite(descriptor), "the next start tries again, and warns");
  struct stat info = {};
  if ((flags & O_CREAT) == 0 && ::fstat(descriptor, &info) != 0) {
    auto failed = Failed("stat", path);
    ::close(descriptor);
    return failed;
  }
  return std::make_shared<PosixFile>(descriptor, path, options,
                                     static_cast<std::uint64_t>(info.st_size), buffers_);
}

Result<std::shared_ptr<PosixFile>> PosixRoot::Open(const std::string& path,
                                                   OpenOptions options) const {
  return OpenWith(path, options, 0);
}

Result<std::shared_ptr<PosixFile>> PosixRoot::Create(const std::string& path,
                                                     OpenOptions options) const {
  if (path.empty()) return Fail(ErrorCode::kAlreadyExists, "the root is a directory");
  auto file = OpenWith(path, options, O_CREAT | O_EXCL);
  if (file || file.error().code != ErrorCode::kNotFound) return file;
  KRONIKA_TRY(CreateDir(ParentOf(path)));
  return OpenWith(path, options, O_CREAT | O_EXCL);
}

Status PosixRoot::CreateDir(const std::string& path) const {
  for (std::size_t at = 0; at < path.size();) {
    at = std::min(path.find('/', at + 1), path.size());
    const std::string part = path.substr(0, at);
    if (::mkdirat(descriptor_, part.c_str(), kFolderMode) == 0) continue;
    if (errno != EEXIST) return Failed("create directory", part);
    struct stat info = {};
    if (::fstatat(descriptor_, part.c_str(), &info, 0) != 0) return Failed("stat", part);
    if (!S_ISDIR(info.st_mode)) {
      return Fail(ErrorCode::kAlreadyExists, "the path exists and is not a directory", part);
    }
  }
  return {};
}

Status PosixRoot::Rename(const std::string& from, const std::string& to) const {
  struct stat info = {};
  if (::fstatat(descriptor_, from.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
    return Failed("rename", from);
  }
  if (from == to) return {};
  const bool folder = S_ISDIR(info.st_mode);
  if (folder && to.starts_with(from + "/")) {
    return Fail(ErrorCode::kInvalidArgument, "cannot move a directory into itself", to);
  }
  if (folder) {
    // Not atomic against a creation of the same name by somebody else; the names below a root have
    // one owner.
    struct stat taken = {};
    if (::fstatat(descriptor_, to.c_str(), &taken, AT_SYMLINK_NOFOLLOW) == 0) {
      return Fail(ErrorCode::kAlreadyExists, "the destination already exists", to);
    }
  }
  if (::renameat(descriptor_, from.c_str(), descriptor_, to.c_str()) != 0) {
    return Failed("rename", from + " -> " + to);
  }
  return {};
}

int PosixRoot::Unlink(const std::string& path) const {
  if (reclaimer_) return reclaimer_->Unlink(descriptor_, path.c_str());
  return ::unlinkat(descriptor_, path.c_str(), 0) == 0 ? 0 : errno;
}

Status PosixRoot::Remove(const std::string& path) const {
  if (const int error = Unlink(path)) return std::unexpected(ErrnoError(error, "remove", path));
  return {};
}

Status PosixRoot::RemoveAll(const std::string& path) const {
  if (path.empty()) return Fail(ErrorCode::kInvalidArgument, "cannot remove the root directory");
  const int error = Unlink(path);
  if (error == 0 || error == ENOENT || error == ENOTDIR) return {};
  if (error != EISDIR) return std::unexpected(ErrnoError(error, "remove", path));
  KRONIKA_ASSIGN(auto entries, List(path));
  for (const auto& entry : entries) KRONIKA_TRY(RemoveAll(path + "/" + entry.name));
  if (::unlinkat(descriptor_, path.c_str(), AT_REMOVEDIR) != 0 && errno != ENOENT) {
    return Failed("remove directory", path);
  }
  return {};
}

Result<std::vector<DirEntry>> PosixRoot::List(const std::string& path) const {
  const int descriptor = ::openat(descriptor_, OrDot(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return Failed("list", path);
  DIR* folder = ::fdopendir(descriptor);
  if (folder == nullptr) {
    auto failed = Failed("list", path);
    ::close(descriptor);
    return failed;
  }
  std::vector<DirEntry> out;
  int error = 0;
  while (error == 0) {
    errno = 0;
    const dirent* entry = ::readdir(folder);
    error = entry == nullptr ? errno : 0;
    if (entry == nullptr) break;
    DirEntry next{.name = entry->d_name};
    if (next.name == "." || next.name == "..") continue;
    struct stat info = {};
    if (::fstatat(descriptor, entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno != ENOENT) error = errno;  // whoever was removed since is not listed
      continue;
    }
    next.is_directory = S_ISDIR(info.st_mode);
    next.size = next.is_directory ? 0 : static_cast<std::uint64_t>(info.st_size);
    out.push_back(std::move(next));
  }
  ::closedir(folder);
  // A part of the names would pass for all of them.
  if (error != 0) return std::unexpected(ErrnoError(error, "list", path));
  std::ranges::sort(out, {}, &DirEntry::name);
  return out;
}

Status PosixRoot::SyncDir(const std::string& path) const {
  OwnedDescriptor folder{::openat(descriptor_, OrDot(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (folder.value < 0) return Failed("sync directory", path);
  const auto sync = [&]() -> Status {
    if (::fsync(folder.value) == 0) return {};
    return std::unexpected(FailedSync(ErrnoError(errno, "sync directory", path)));
  };
  if (!path.empty() || !root_syncs_) return sync();
  const std::lock_guard lock(root_syncs_->mutex);
  if (root_syncs_->outcome) root_syncs_->outcome = sync();
  return root_syncs_->outcome;
}

bool PosixRoot::IsIntact(const std::string& directory) const {
  if (!directory.empty() || !root_syncs_) return true;
  const std::lock_guard lock(root_syncs_->mutex);
  return root_syncs_->outcome.has_value();
}

Result<SpaceInfo> PosixRoot::Space() const {
  struct statvfs info = {};
  if (::fstatvfs(descriptor_, &info) != 0) return Failed("space", "");
  const std::uint64_t block = info.f_frsize;
  return SpaceInfo{.total_bytes = info.f_blocks * block,
                   .free_bytes = info.f_bavail * block,
                   .reserved_bytes = (info.f_bfree - std::min(info.f_bfree, info.f_bavail)) * block,
                   .total_inodes = info.f_files,
                   .free_inodes = info.f_favail};
}

bool PosixRoot::SupportsDirect() const {
  OwnedDescriptor file{
      ::openat(descriptor_, ".", O_TMPFILE | O_RDWR | O_DIRECT | O_CLOEXEC, kFileMode)};
  return file.value >= 0;
}

}  // namespace kronika
