// UringFiles: the real disk with Write, Read and Sync through one io_uring; everything else as
// ThreadFiles.
//
// Called on the loop it was made with.
// 1. A kSynced write is a write and a linked fdatasync. After a short write the kernel breaks the
//    link, and the rest goes out with a new sync, so that a completion always follows a sync that
//    follows the last byte. A direct write within the file's size is one write with RWF_DSYNC,
//    which needs no thread of the ring, and on a device with FUA no flush of its cache.
// 2. At most kUringOpsMax operations are with the kernel; later ones wait here, in order.
// 3. The Files waits for what is with the kernel when it goes, and so does the last File that
//    outlives it, because the kernel holds addresses of our slices.
#pragma once

#include <cstddef>
#include <memory>

#include "base/disk/thread_files.h"

namespace kronika {

inline constexpr std::size_t kUringOpsMax = 128;

class AsioLoop;
class Uring;

class UringFiles final : public ThreadFiles {
 public:
  // kUnsupported where the kernel or its policy refuses io_uring.
  static Result<std::unique_ptr<Files>> Make(const RealFilesOptions& options, AsioLoop& loop);
  ~UringFiles() override;

 private:
  UringFiles(std::unique_ptr<PosixRoot> root, const RealFilesOptions& options, Loop& loop,
             std::shared_ptr<Uring> ring);
  std::unique_ptr<File> Wrap(std::shared_ptr<PosixFile> file) override;

  std::shared_ptr<Uring> ring_;
};

}  // namespace kronika
