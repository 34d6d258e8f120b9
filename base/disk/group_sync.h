// GroupSync: makes many files and directories of one root durable together, and gives each its own
// result (docs/decisions/0063). It blocks, and may be used by several pool threads at once.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

#include "base/disk/posix_file.h"

namespace kronika {

struct SyncTarget {
  std::shared_ptr<PosixFile> file = nullptr;
  std::optional<std::string> directory = std::nullopt;  // if there is no file
  Status status = {};
};

class GroupSync {
 public:
  using Targets = std::span<SyncTarget* const>;

  // kOnAnyHost is for tests: it ignores the kernel, the device and the amount of dirty pages.
  enum class Syncfs : std::uint8_t { kWhereSuitable, kOnAnyHost };

  explicit GroupSync(std::shared_ptr<const PosixRoot> root, Syncfs use = Syncfs::kWhereSuitable);

  // Writes all files back and then syncs each, so that the file system commits once.
  void SyncEach(Targets targets) const;
  // Uses one syncfs(2) where that is safe and saves many cache flushes, and SyncEach() elsewhere.
  void SyncTogether(Targets targets);
  // Whether each sync costs a flush of the device's write cache.
  bool has_write_cache() const { return has_write_cache_; }

 private:
  Status SyncOne(const SyncTarget& target) const;
  bool IsOnRootDevice(const SyncTarget& target) const;
  bool SyncFileSystem();

  const std::shared_ptr<const PosixRoot> root_;
  const bool ignores_host_;
  std::uint64_t device_ = 0;
  bool has_write_cache_ = false;
  std::mutex mutex_;  // held during syncfs, which reports an error to only one caller
  bool trusts_syncfs_ = false;
};

}  // namespace kronika
