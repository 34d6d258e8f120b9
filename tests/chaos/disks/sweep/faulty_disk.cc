#include "tests/chaos/disks/sweep/faulty_disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "tests/chaos/disks/sweep/places.h"

namespace kronika::sweep {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kBlockBytes = 4096;
constexpr mode_t kMode = 0644;

std::string TargetOf(const std::string& link) {
  std::error_code ignored;
  std::string target = fs::read_symlink(link, ignored);
  constexpr std::string_view kRemoved = " (deleted)";
  if (target.ends_with(kRemoved)) target.resize(target.size() - kRemoved.size());
  return target;
}

// "" or "/name". `path` ends with a slash.
std::optional<std::string> RestBelow(const std::string& root, const std::string& path) {
  if (!path.starts_with(root + "/")) return std::nullopt;
  return path.substr(root.size(), path.size() - root.size() - 1);
}

bool IsDirectory(int descriptor) {
  struct stat status = {};
  return ::fstat(descriptor, &status) == 0 && S_ISDIR(status.st_mode);
}

}  // namespace

FaultyDisk::FaultyDisk(std::string folder)
    : folder_(std::move(folder)),
      trace_(
          ::open((folder_ + "/trace").c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, kMode)) {
  std::ifstream(folder_ + "/fault") >> fault_.call >> fault_.place >> fault_.error >> fault_.nth >>
      fault_.milliseconds;
}

std::optional<std::string> FaultyDisk::Relative(const std::string& absolute) const {
  if (!absolute.starts_with(folder_)) return std::nullopt;
  const std::string normal = fs::path(absolute + "/").lexically_normal();
  if (auto rest = RestBelow(root_, normal)) return rest->erase(0, 1);
  if (const auto rest = RestBelow(second_root_, normal))
    return std::string(kSecondDirectory) + *rest;
  return std::nullopt;
}

std::optional<std::string> FaultyDisk::Locate(int descriptor) const {
  return Relative(TargetOf(LinkOf(descriptor)));
}

std::optional<std::string> FaultyDisk::Locate(int directory, const char* path) const {
  const std::string name = path;
  if (name.starts_with("/proc/self/fd/")) return Relative(TargetOf(name));
  if (name.starts_with('/')) return Relative(name);
  return Relative(TargetOf(directory == AT_FDCWD ? "/proc/self/cwd" : LinkOf(directory)) + "/" +
                  name);
}

bool FaultyDisk::Exists(const std::string& path) const {
  return ::access(Absolute(path).c_str(), F_OK) == 0;
}

DirtyPages& FaultyDisk::PagesOf(const std::string& path) {
  return IsInSecondDirectory(path) ? second_pages_ : first_pages_;
}

int FaultyDisk::Decide(std::string_view call, const std::string& path) {
  constexpr std::array<std::string_view, 5> kReads{"open", "open_to_read", "read", "stat", "list"};
  if (fault_.call == "kill" && !std::ranges::contains(kReads, call) && ++calls_seen_ == fault_.nth)
    ::kill(::getpid(), SIGKILL);
  if (call != fault_.call) return 0;
  const std::string_view place = PlaceOf(path);
  if (fault_ends_)
    return Clock::now() < *fault_ends_ && PartOf(place) == PartOf(fault_.place) ? fault_.error : 0;
  if (place != fault_.place || ::access((folder_ + "/armed").c_str(), F_OK) != 0) return 0;
  if (++calls_seen_ < fault_.nth) return 0;
  fault_ends_ = Clock::now() + std::chrono::milliseconds(fault_.milliseconds);
  std::ofstream(folder_ + "/fired") << path;
  return fault_.error;
}

ssize_t FaultyDisk::Run(std::string_view call, const std::string& path, int error,
                        const RealCall& real, const std::string& change) {
  const ssize_t result = error == 0 ? real() : -1;
  const int number = error == 0 ? errno : error;
  std::string line = std::string(call).append("\t").append(PlaceOf(path)).append("\t");
  line.append(std::to_string(error)).append("\t").append(path);
  if (result >= 0 && !change.empty()) line.append("\t").append(change);
  line.append("\n");
  if (::write(trace_, line.data(), line.size()) != std::ssize(line)) std::abort();
  errno = number;
  return result;
}

std::string FaultyDisk::Keep(const std::string& path) {
  struct stat status = {};
  if (fault_.call != "sync_directory" || ::stat(Absolute(path).c_str(), &status) != 0 ||
      S_ISDIR(status.st_mode))
    return "-";
  std::string name = std::to_string(status.st_ino);
  if (::link(Absolute(path).c_str(), (folder_ + "/kept/" + name).c_str()) != 0 && errno != EEXIST)
    std::abort();
  return name;
}

ssize_t FaultyDisk::Call(std::string_view call, const std::string& path, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  return Run(call, path, Decide(call, path), real);
}

// Here and below, a call that the kernel refuses for its name alone never reaches the disk.
ssize_t FaultyDisk::Open(const std::string& path, int flags, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  if ((flags & O_TMPFILE) == O_TMPFILE) return Run("create", path, Decide("create", path), real);
  if (!Exists(path)) {
    if ((flags & O_CREAT) == 0 || !Exists(fs::path(path).parent_path())) return real();
    return Run("create", path, Decide("create", path), real, "made");
  }
  const char* call = (flags & O_ACCMODE) == O_RDONLY ? "open_to_read" : "open";
  return Run(call, path, Decide(call, path), real);
}

ssize_t FaultyDisk::MakeDirectory(const std::string& path, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  return Exists(path) ? real() : Run("mkdir", path, Decide("mkdir", path), real, "made");
}

ssize_t FaultyDisk::Remove(const std::string& path, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  if (!Exists(path)) return real();
  return Run("unlink", path, Decide("unlink", path), real, "removed\t" + Keep(path));
}

ssize_t FaultyDisk::Rename(const std::string& from, const std::string& to, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  if (!Exists(from)) return real();
  return Run("rename", to, Decide("rename", to), real, "renamed\t" + Keep(to) + "\t" + from);
}

ssize_t FaultyDisk::Write(int descriptor, const std::string& path, off_t position, std::size_t size,
                          const std::function<ssize_t(std::size_t)>& real) {
  const std::lock_guard lock(mutex_);
  if (fault_.call.starts_with("sync")) PagesOf(path).NoteWrite(descriptor, position, size);
  if (short_write_ && short_write_->descriptor == descriptor && short_write_->end == position) {
    short_write_.reset();
    return Run("write", path, fault_.error, nullptr);
  }
  const bool is_first_failure = !fault_ends_;
  const int error = Decide("write", path);
  const std::size_t unit = (::fcntl(descriptor, F_GETFL) & O_DIRECT) != 0 ? kBlockBytes : 1;
  const std::size_t half = size / 2 / unit * unit;
  if (error == 0 || half == 0 || !is_first_failure)
    return Run("write", path, error, [&] { return real(size); });
  const ssize_t count = Run("write", path, 0, [&] { return real(half); });
  short_write_ = {.descriptor = descriptor, .end = position + count};
  return count;
}

ssize_t FaultyDisk::Sync(int descriptor, const std::string& path, const RealCall& real) {
  if (IsDirectory(descriptor)) return Call("sync_directory", path, real);
  const std::lock_guard lock(mutex_);
  const int pending = PagesOf(path).PendingError(descriptor);
  const int error = pending != 0 ? pending : Decide("sync", path);
  PagesOf(path).Settle(descriptor, error == 0);
  return Run("sync", path, error, real);
}

ssize_t FaultyDisk::SyncRange(int descriptor, const std::string& path, bool waits,
                              const RealCall& real) {
  const std::lock_guard lock(mutex_);
  const char* call = waits ? "sync_range_wait" : "sync_range_start";
  const int pending = waits ? PagesOf(path).PendingError(descriptor) : 0;
  const int error = pending != 0 ? pending : Decide(call, path);
  if (error != 0 && waits) PagesOf(path).Settle(descriptor, false);
  if (error != 0 && !waits) PagesOf(path).NoteError(descriptor, error);
  return Run(call, path, error, real);
}

ssize_t FaultyDisk::SyncFileSystem(const std::string& path, const RealCall& real) {
  const std::lock_guard lock(mutex_);
  const int error = Decide("syncfs", path);
  if (error == 0) PagesOf(path).SettleAll();
  if (error != 0) PagesOf(path).NoteErrorOfAll(error);
  return Run("syncfs", path, error, real);
}

}  // namespace kronika::sweep
