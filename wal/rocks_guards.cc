// See rocks_guards.h.
#include "wal/rocks_guards.h"

#include <rocksdb/write_batch.h>

#include <filesystem>
#include <utility>

#include "base/bytes.h"

namespace kronika {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class SyncCheckingFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  SyncCheckingFile(std::unique_ptr<FSWritableFile> file, SyncCheckingFileSystem& system)
      : FSWritableFileOwnerWrapper(std::move(file)), system_(system) {}

  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return system_.OnSynced(FSWritableFileOwnerWrapper::Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return system_.OnSynced(FSWritableFileOwnerWrapper::Fsync(options, debug));
  }

 private:
  SyncCheckingFileSystem& system_;
};

class SyncCheckingDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  SyncCheckingDirectory(std::unique_ptr<FSDirectory> directory, SyncCheckingFileSystem& system)
      : FSDirectoryWrapper(std::move(directory)), system_(system) {}

  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return system_.OnSynced(FSDirectoryWrapper::Fsync(options, debug));
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& reason) override {
    return system_.OnSynced(FSDirectoryWrapper::FsyncWithDirOptions(options, debug, reason));
  }

 private:
  SyncCheckingFileSystem& system_;
};

}  // namespace

IOStatus SyncCheckingFileSystem::NewWritableFile(const std::string& path,
                                                 const rocksdb::FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                 IODebugContext* debug) {
  IOStatus status = target()->NewWritableFile(path, options, file, debug);
  if (status.ok()) *file = std::make_unique<SyncCheckingFile>(std::move(*file), *this);
  return status;
}

IOStatus SyncCheckingFileSystem::NewDirectory(const std::string& path, const IOOptions& options,
                                              std::unique_ptr<rocksdb::FSDirectory>* directory,
                                              IODebugContext* debug) {
  IOStatus status = target()->NewDirectory(path, options, directory, debug);
  if (status.ok())
    *directory = std::make_unique<SyncCheckingDirectory>(std::move(*directory), *this);
  return status;
}

IOStatus SyncCheckingFileSystem::FileExists(const std::string& path, const IOOptions& /*options*/,
                                            IODebugContext* /*debug*/) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) return IOStatus::OK();
  return error ? IOStatus::IOError("While checking " + path, error.message())
               : IOStatus::NotFound();
}

IOStatus SyncCheckingFileSystem::CreateDirIfMissing(const std::string& path,
                                                    const IOOptions& options,
                                                    IODebugContext* debug) {
  const IOStatus exists = FileExists(path, options, debug);
  return exists.IsNotFound() ? target()->CreateDirIfMissing(path, options, debug) : exists;
}

IOStatus SyncCheckingFileSystem::NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) {
  IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
  const std::scoped_lock lock(mutex_);
  if (!status.ok()) failed_open_ = status;
  return status;
}

IOStatus SyncCheckingFileSystem::TakeFailedOpen() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(failed_open_, IOStatus::OK());
}

IOStatus SyncCheckingFileSystem::OnSynced(const IOStatus& result) {
  const std::scoped_lock lock(mutex_);
  if (!result.ok() && !failed_sync_) failed_sync_ = result.ToString();
  // A plain I/O error, from which RocksDB does not try to recover.
  return failed_sync_ ? IOStatus::IOError(*failed_sync_) : result;
}

std::optional<std::string> SyncCheckingFileSystem::failed_sync() const {
  const std::scoped_lock lock(mutex_);
  return failed_sync_;
}

rocksdb::WalFilter::WalProcessingOption StopAtGapFilter::LogRecordFound(
    unsigned long long /*log_number*/,  // NOLINT(google-runtime-int): RocksDB's signature
    const std::string& /*log_name*/, const rocksdb::WriteBatch& batch,
    rocksdb::WriteBatch* /*new_batch*/, bool* /*changed*/) {
  // A batch begins with the sequence number of its first operation; each operation takes one.
  const auto sequence = LeReader(AsBytes(batch.Data())).Int<std::uint64_t>();
  if (sequence > next_sequence_.value_or(sequence)) return WalProcessingOption::kStopReplay;
  next_sequence_ = sequence + batch.Count();
  return WalProcessingOption::kContinueProcessing;
}

}  // namespace kronika
