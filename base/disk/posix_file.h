// The disk's system calls as Results: one open file, and the names below one root folder. They
// block, so they are called by pool threads (thread_files) and never by a loop.
//
// 1. PosixFile may be used by several threads at once; the first failed write or sync condemns it
//    (files.h rule 5).
// 2. Descriptors are close-on-exec, and closed when the last user lets go.
// 3. Paths were checked by CheckPath(); they never leave the root.
#pragma once

#include <sys/uio.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/direct_buffers.h"
#include "base/disk/error_policy.h"
#include "base/disk/files.h"
#include "base/disk/space_reclaimer.h"

namespace kronika {

// The I/O vectors of `slices` without their first `skip` bytes; at most `max` of them.
std::vector<iovec> MakeVectors(const Slices& slices, std::uint64_t skip, std::size_t max);
inline constexpr std::size_t kVectorsMax = 1024;  // Linux' UIO_MAXIOV

struct CountedRead {
  Slice bytes;
  std::uint64_t disk_bytes = 0;  // that it asked the disk for, read-ahead included
};

class PosixFile {
 public:
  PosixFile(int descriptor, std::string path, OpenOptions options, std::uint64_t size,
            std::shared_ptr<DirectBuffers> buffers)
      : descriptor_(descriptor),
        path_(std::move(path)),
        options_(options),
        buffers_(std::move(buffers)),
        size_(size) {}
  ~PosixFile();
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  int descriptor() const { return descriptor_; }
  const std::string& path() const { return path_; }
  OpenOptions options() const { return options_; }

  Status Write(std::uint64_t position, const Slices& slices, Durability durability);
  Result<Slice> Read(std::uint64_t position, std::size_t size) const;
  Result<CountedRead> ReadCounted(std::uint64_t position, std::size_t size) const;
  // If it has to ask the disk, the page cache lets go of what lies just before `position`.
  Result<Slice> ReadDroppingBehind(std::uint64_t position, std::size_t size) const;
  void DropBehind(std::uint64_t position, std::uint64_t disk_bytes) const;
  // Whether a read would wait for the disk, judged by samples. False if the system cannot tell.
  bool NeedsDisk(std::uint64_t position, std::size_t size) const;
  // Starts reading exactly these bytes into the page cache.
  void Prefetch(std::uint64_t position, std::uint64_t bytes) const;
  void Evict(std::uint64_t position, std::uint64_t bytes) const;
  Status Sync();
  // Neither makes anything durable. An I/O error condemns the file, since no later sync would
  // report it. False if the file is condemned or the system has no such call.
  bool StartWriteBack();
  bool AwaitWriteBack();
  Status Truncate(std::uint64_t size);
  Status PunchHole(std::uint64_t bytes) const;

  // How much of a read of `size` bytes the file has now, rounded up to whole blocks so that a
  // direct read stays aligned; another handle may have grown the file. Does not wait for the disk.
  std::size_t ReadableBytes(std::uint64_t position, std::size_t size) const;

  Status Condemned() const;
  // Condemns the file if `status` is an error other than a lack of room. Returns the first error.
  Status Conclude(Status status);

  std::uint64_t size() const;
  void GrowTo(std::uint64_t size);
  // As File::ExpectReads. Large appends then go past the page cache, and others leave it soon.
  void ExpectReads(bool expected) { expects_reads_ = expected; }

 private:
  bool SyncRange(unsigned flags);
  Status WriteAll(std::uint64_t position, const Slices& slices);
  Result<std::uint64_t> AppendDirect(std::uint64_t position, const Slices& slices);
  void ManageCache(std::uint64_t position, std::uint64_t bytes, Durability durability) const;

  const int descriptor_;
  const std::string path_;
  const OpenOptions options_;
  const std::shared_ptr<DirectBuffers> buffers_;
  std::atomic<bool> expects_reads_ = true;
  mutable std::mutex mutex_;  // guards the next two
  std::uint64_t size_;
  std::optional<Error> condemned_;
};

// What the PosixRoots of several loops share if they have one root folder. A failed sync of it may
// lose the names that any of them has made, and Linux reports that only once. So its syncs take
// turns, and the first failure is the result of all later ones.
struct RootSyncs {
  std::mutex mutex;
  Status outcome;
};

class PosixRoot {
 public:
  // The root folder, made with its parents if missing. Files are removed by `reclaimer`, if any.
  static Result<std::unique_ptr<PosixRoot>> Make(
      const std::string& path, std::shared_ptr<SpaceReclaimer> reclaimer = nullptr,
      std::shared_ptr<RootSyncs> root_syncs = nullptr);
  ~PosixRoot();
  PosixRoot(const PosixRoot&) = delete;
  PosixRoot& operator=(const PosixRoot&) = delete;

  Result<std::shared_ptr<PosixFile>> Open(const std::string& path, OpenOptions options) const;
  Result<std::shared_ptr<PosixFile>> Create(const std::string& path, OpenOptions options) const;
  Status CreateDir(const std::string& path) const;
  Status Rename(const std::string& from, const std::string& to) const;
  Status Remove(const std::string& path) const;
  Status RemoveAll(const std::string& path) const;
  Result<std::vector<DirEntry>> List(const std::string& path) const;
  Status SyncDir(const std::string& path) const;
  // Whether no sync of that directory is known to have lost names.
  bool IsIntact(const std::string& directory) const;
  Result<SpaceInfo> Space() const;
  // Whether files of this root can bypass the page cache.
  bool SupportsDirect() const;
  int descriptor() const { return descriptor_; }

 private:
  PosixRoot(int descriptor, std::shared_ptr<SpaceReclaimer> reclaimer,
            std::shared_ptr<RootSyncs> root_syncs)
      : descriptor_(descriptor),
        reclaimer_(std::move(reclaimer)),
        root_syncs_(std::move(root_syncs)) {}
  int Unlink(const std::string& path) const;  // the errno, or 0
  Result<std::shared_ptr<PosixFile>> OpenWith(const std::string& path, OpenOptions options,
                                              int flags) const;
  const int descriptor_;
  const std::shared_ptr<SpaceReclaimer> reclaimer_;
  const std::shared_ptr<RootSyncs> root_syncs_;
  const std::shared_ptr<DirectBuffers> buffers_ = std::make_shared<DirectBuffers>();
};

}  // namespace kronika
