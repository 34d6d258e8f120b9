// Two additions to RocksDB that make it keep the promises of kv.h on a failing disk. Only
// rocks_kv.cc uses them.
#pragma once

#include <rocksdb/file_system.h>
#include <rocksdb/wal_filter.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace kronika {

// The real file system, which remembers the first sync that failed and then refuses all others.
// RocksDB itself takes a sync that lacks space for a full disk, and goes on once there is room.
//
// Called by any of RocksDB's threads.
class SyncCheckingFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  SyncCheckingFileSystem() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "SyncCheckingFileSystem"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 rocksdb::IODebugContext* debug) override;
  // RocksDB would report the errors of these three without their cause.
  rocksdb::IOStatus FileExists(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus CreateDirIfMissing(const std::string& path, const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;

  // Takes the result of a sync, and returns what RocksDB is told.
  rocksdb::IOStatus OnSynced(const rocksdb::IOStatus& result);
  std::optional<std::string> failed_sync() const;
  // The result of the last NewRandomAccessFile() that failed since this was asked; or OK.
  rocksdb::IOStatus TakeFailedOpen();

 private:
  mutable std::mutex mutex_;
  std::optional<std::string> failed_sync_;
  rocksdb::IOStatus failed_open_;
};

// Ends the replay of RocksDB's log at the first batch that does not follow its predecessor. RocksDB
// passes over zeros, as lost pages leave them, and over the missing end of an earlier log file.
class StopAtGapFilter final : public rocksdb::WalFilter {
 public:
  const char* Name() const override { return "StopAtGapFilter"; }
  // Before each opening.
  void Reset() { next_sequence_.reset(); }
  // NOLINTNEXTLINE(google-runtime-int): RocksDB's signature
  WalProcessingOption LogRecordFound(unsigned long long log_number, const std::string& log_name,
                                     const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* new_batch, bool* changed) override;

 private:
  std::optional<std::uint64_t> next_sequence_;
};

}  // namespace kronika
