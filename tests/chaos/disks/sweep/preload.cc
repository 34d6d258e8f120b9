// The library that the sweep preloads into a broker. It takes the place of libc's file functions,
// also for RocksDB and the C++ library, and hands those below a data directory to FaultyDisk.
// Without DISK_SWEEP in the environment it changes nothing.
//
// It also presents each data directory as ext4 on an idle device of its own with a write cache,
// since the broker uses syncfs only there. The kernel's files that say so are replaced by the
// case's.
//
// Called from any thread. FaultyDisk's own file calls go straight to libc.
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "tests/chaos/disks/sweep/faulty_disk.h"
#include "tests/chaos/disks/sweep/places.h"

// libc's own function.
#define REAL(name)                                                                           \
  ([] {                                                                                      \
    static const auto next = reinterpret_cast<decltype(&::name)>(::dlsym(RTLD_NEXT, #name)); \
    return next;                                                                             \
  }())

// Defines the symbol `name`. A C++ name of our own avoids conflicts with libc's declarations.
#define REPLACE(result, name, parameters)       \
  result Replaced_##name parameters asm(#name); \
  result Replaced_##name parameters

// On 64-bit systems these are other names of the same functions, or add only a check.
#define ALSO(other, name) asm(".globl " #other "\n.set " #other ", " #name)

namespace kronika::sweep {
namespace {

// NOLINTBEGIN(cppcoreguidelines-avoid-non-const-global-variables): libc's functions have no context
FaultyDisk* disk = nullptr;  // never destroyed: threads may outlive the destructors
thread_local bool is_inside = false;
// NOLINTEND(cppcoreguidelines-avoid-non-const-global-variables)

[[gnu::constructor]] void MakeDisk() {
  if (const char* folder = std::getenv("DISK_SWEEP")) disk = new FaultyDisk(folder);
}

// A file is named by a descriptor, or by a path that is relative to one.
struct Target {
  int descriptor = AT_FDCWD;
  const char* path = nullptr;
};

// Calls `below(path)` for a file below a data directory, and `real()` for any other.
template <class Real, class Below>
auto Route(Target target, const Real& real, const Below& below) -> decltype(real()) {
  if (disk == nullptr || is_inside) return real();
  is_inside = true;
  const int before = errno;
  const auto path = target.path != nullptr ? disk->Locate(target.descriptor, target.path)
                                           : disk->Locate(target.descriptor);
  errno = before;
  const auto result = path ? static_cast<decltype(real())>(below(*path)) : real();
  is_inside = false;
  return result;
}

template <class Real>
auto Plain(const char* call, Target target, const Real& real) {
  return Route(target, real, [&](const auto& path) { return disk->Call(call, path, real); });
}

// For the functions that return a stream.
template <class Real>
auto OpenStream(const char* name, int flags, const Real& real) {
  return Route({.path = name}, real, [&](const auto& path) {
    decltype(real()) stream = nullptr;
    disk->Open(path, flags, [&] { return (stream = real()) == nullptr ? -1 : 0; });
    return stream;
  });
}

template <class Real>
int Remove(Target target, const Real& real) {
  return Route(target, real, [&](const auto& path) { return disk->Remove(path, real); });
}

template <class Real>
int Sync(int file, const Real& real) {
  return Route({file}, real, [&](const auto& path) { return disk->Sync(file, path, real); });
}

template <class Real>
int Stat(Target target, struct stat* status, const Real& real) {
  return Route(target, real, [&](const auto& path) {
    const ssize_t result = disk->Call("stat", path, real);
    if (result == 0 && IsInSecondDirectory(path)) ++status->st_dev;
    return result;
  });
}

// The case's file that stands for one of the kernel's, or "".
std::string StandInFor(std::string_view path) {
  if (disk == nullptr) return "";
  if (path == "/proc/meminfo") return disk->folder() + "/meminfo";
  const bool is_cache_mode = path.starts_with("/sys/dev/block/") && path.ends_with("/write_cache");
  return is_cache_mode ? disk->folder() + "/write_cache" : "";
}

int Open(int directory, const char* name, int flags, mode_t mode) {
  if (const std::string other = StandInFor(name); !other.empty())
    return REAL(openat)(directory, other.c_str(), flags, mode);
  const auto real = [&] { return REAL(openat)(directory, name, flags, mode); };
  return Route({directory, name}, real,
               [&](const auto& path) { return disk->Open(path, flags, real); });
}

mode_t ModeOf(int flags, va_list arguments) {
  const bool creates = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  return creates ? va_arg(arguments, mode_t) : 0;
}

}  // namespace

REPLACE(int, open, (const char* name, int flags, ...)) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = ModeOf(flags, arguments);
  va_end(arguments);
  return Open(AT_FDCWD, name, flags, mode);
}

REPLACE(int, openat, (int directory, const char* name, int flags, ...)) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = ModeOf(flags, arguments);
  va_end(arguments);
  return Open(directory, name, flags, mode);
}

REPLACE(FILE*, fopen, (const char* name, const char* mode)) {
  return OpenStream(name, mode[0] == 'r' ? O_RDONLY : O_WRONLY | O_CREAT,
                    [&] { return REAL(fopen)(name, mode); });
}

REPLACE(DIR*, opendir, (const char* name)) {
  return OpenStream(name, O_RDONLY, [&] { return REAL(opendir)(name); });
}

// The end of a directory differs from an error only in that errno keeps its value.
REPLACE(dirent*, readdir, (DIR * directory)) {
  const auto real = [&] { return REAL(readdir)(directory); };
  return Route({::dirfd(directory)}, real, [&](const auto& path) {
    dirent* entry = nullptr;
    disk->Call("list", path, [&, before = errno] {
      errno = before;
      entry = real();
      return 0;
    });
    return entry;
  });
}

REPLACE(ssize_t, read, (int file, void* to, size_t size)) {
  return Plain("read", {file}, [&] { return REAL(read)(file, to, size); });
}

REPLACE(ssize_t, pread, (int file, void* to, size_t size, off_t position)) {
  return Plain("read", {file}, [&] { return REAL(pread)(file, to, size, position); });
}

REPLACE(size_t, fread_unlocked, (void* to, size_t size, size_t count, FILE* stream)) {
  const auto real = [&] { return REAL(fread_unlocked)(to, size, count, stream); };
  return Route({::fileno(stream)}, real, [&](const auto& path) {
    return std::max<ssize_t>(disk->Call("read", path, real), 0);
  });
}

REPLACE(ssize_t, write, (int file, const void* from, size_t size)) {
  const auto some = [&](size_t bytes) { return REAL(write)(file, from, bytes); };
  return Route(
      {file}, [&] { return some(size); },
      [&](const auto& path) {
        const bool appends = (::fcntl(file, F_GETFL) & O_APPEND) != 0;
        return disk->Write(file, path, ::lseek(file, 0, appends ? SEEK_END : SEEK_CUR), size, some);
      });
}

REPLACE(ssize_t, pwrite, (int file, const void* from, size_t size, off_t position)) {
  const auto some = [&](size_t bytes) { return REAL(pwrite)(file, from, bytes, position); };
  return Route(
      {file}, [&] { return some(size); },
      [&](const auto& path) { return disk->Write(file, path, position, size, some); });
}

REPLACE(ssize_t, pwritev, (int file, const iovec* vectors, int count, off_t position)) {
  const auto real = [&] { return REAL(pwritev)(file, vectors, count, position); };
  return Route({file}, real, [&](const auto& path) {
    std::vector<iovec> parts(vectors, vectors + count);
    size_t size = 0;
    for (const iovec& part : parts) size += part.iov_len;
    return disk->Write(file, path, position, size, [&](size_t bytes) {
      for (iovec& part : parts) {
        part.iov_len = std::min(part.iov_len, bytes);
        bytes -= part.iov_len;
      }
      return REAL(pwritev)(file, parts.data(), count, position);
    });
  });
}

REPLACE(int, fsync, (int file)) {
  return Sync(file, [&] { return REAL(fsync)(file); });
}

REPLACE(int, fdatasync, (int file)) {
  return Sync(file, [&] { return REAL(fdatasync)(file); });
}

REPLACE(int, sync_file_range, (int file, off_t position, off_t size, unsigned flags)) {
  const auto real = [&] { return REAL(sync_file_range)(file, position, size, flags); };
  if (flags == 0) return real();  // RocksDB asks whether the call exists; it reaches no disk
  const bool waits = (flags & (SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER)) != 0;
  return Route({file}, real,
               [&](const auto& path) { return disk->SyncRange(file, path, waits, real); });
}

REPLACE(int, syncfs, (int file)) {
  const auto real = [&] { return REAL(syncfs)(file); };
  return Route({file}, real, [&](const auto& path) { return disk->SyncFileSystem(path, real); });
}

REPLACE(int, ftruncate, (int file, off_t size)) {
  return Plain("truncate", {file}, [&] { return REAL(ftruncate)(file, size); });
}

REPLACE(int, fallocate, (int file, int mode, off_t position, off_t size)) {
  return Plain("fallocate", {file}, [&] { return REAL(fallocate)(file, mode, position, size); });
}

REPLACE(int, mkdirat, (int directory, const char* name, mode_t mode)) {
  const auto real = [&] { return REAL(mkdirat)(directory, name, mode); };
  return Route({directory, name}, real,
               [&](const auto& path) { return disk->MakeDirectory(path, real); });
}

REPLACE(int, mkdir, (const char* name, mode_t mode)) {
  return Replaced_mkdirat(AT_FDCWD, name, mode);
}

REPLACE(int, renameat, (int directory, const char* name, int new_directory, const char* new_name)) {
  const auto real = [&] { return REAL(renameat)(directory, name, new_directory, new_name); };
  return Route({directory, name}, real, [&](const auto& path) {
    return disk->Rename(path, disk->Locate(new_directory, new_name).value_or(new_name), real);
  });
}

REPLACE(int, rename, (const char* name, const char* new_name)) {
  return Replaced_renameat(AT_FDCWD, name, AT_FDCWD, new_name);
}

REPLACE(int, unlinkat, (int directory, const char* name, int flags)) {
  return Remove({directory, name}, [&] { return REAL(unlinkat)(directory, name, flags); });
}

REPLACE(int, unlink, (const char* name)) {
  return Replaced_unlinkat(AT_FDCWD, name, 0);
}

REPLACE(int, rmdir, (const char* name)) {
  return Replaced_unlinkat(AT_FDCWD, name, AT_REMOVEDIR);
}

REPLACE(int, remove, (const char* name)) {
  return Remove({.path = name}, [&] { return REAL(remove)(name); });
}

REPLACE(int, fstatat, (int directory, const char* name, struct stat* status, int flags)) {
  return Stat({directory, name}, status,
              [&] { return REAL(fstatat)(directory, name, status, flags); });
}

REPLACE(int, stat, (const char* name, struct stat* status)) {
  return Replaced_fstatat(AT_FDCWD, name, status, 0);
}

REPLACE(int, lstat, (const char* name, struct stat* status)) {
  return Replaced_fstatat(AT_FDCWD, name, status, AT_SYMLINK_NOFOLLOW);
}

REPLACE(int, fstat, (int file, struct stat* status)) {
  return Stat({file}, status, [&] { return REAL(fstat)(file, status); });
}

REPLACE(int, access, (const char* name, int mode)) {
  return Plain("stat", {.path = name}, [&] { return REAL(access)(name, mode); });
}

REPLACE(int, statvfs, (const char* name, struct statvfs* space)) {
  return Plain("space", {.path = name}, [&] { return REAL(statvfs)(name, space); });
}

REPLACE(int, fstatvfs, (int file, struct statvfs* space)) {
  return Plain("space", {file}, [&] { return REAL(fstatvfs)(file, space); });
}

REPLACE(int, fstatfs, (int file, struct statfs* system)) {
  const auto real = [&] { return REAL(fstatfs)(file, system); };
  return Route({file}, real, [&](const auto&) {
    const int result = real();
    if (result == 0) system->f_type = EXT4_SUPER_MAGIC;
    return result;
  });
}

ALSO(open64, open);
ALSO(__open_2, open);
ALSO(__open64_2, open);
ALSO(openat64, openat);
ALSO(__openat_2, openat);
ALSO(__openat64_2, openat);
ALSO(fopen64, fopen);
ALSO(readdir64, readdir);
ALSO(__read_chk, read);
ALSO(pread64, pread);
ALSO(__pread_chk, pread);
ALSO(__pread64_chk, pread);
ALSO(pwrite64, pwrite);
ALSO(pwritev64, pwritev);
ALSO(ftruncate64, ftruncate);
ALSO(fallocate64, fallocate);
ALSO(fstatat64, fstatat);
ALSO(stat64, stat);
ALSO(lstat64, lstat);
ALSO(fstat64, fstat);
ALSO(statvfs64, statvfs);
ALSO(fstatvfs64, fstatvfs);
ALSO(fstatfs64, fstatfs);

}  // namespace kronika::sweep
