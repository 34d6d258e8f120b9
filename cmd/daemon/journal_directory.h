// JournalDirectory: the directory that the key journal_dir names, locked and checked against the
// data directory.
//
//   journal_dir/lock  journal/owner (a stamp, see journal_pairing.h)  journal/*.wal
//   data_dir/journal (a file: a stamp and journal_dir's path)
//
// Main thread, before the broker serves; every call blocks. Source: decision 0065.
// 1. A refusal changes nothing but the lock file, and creates nothing in an empty mount point.
// 2. The file data_dir/journal keeps every release from creating an empty journal in its place.
#pragma once

#include <filesystem>
#include <utility>

#include "base/disk/lock_file.h"
#include "config/options.h"
#include "metadata/identity/identity.h"

namespace kronika::cmd {

class JournalDirectory {
 public:
  // `identity` is as it was before this start. kFenced: the two directories do not belong together;
  // kBusy: another process has the journal; kIo, also if the device is too small; kCorruption.
  static Result<JournalDirectory> Open(const config::Options& options,
                                       const metadata::Identity& identity);

  // Whether it has no journal and no owner yet. It has to be stamped before a journal is created.
  bool is_new() const { return is_new_; }
  bool SharesFileSystemWithData() const;
  // Durably pairs both directories with the identity's newest start. Every earlier copy of either
  // is refused from then on, so a start calls this only after all of its checks.
  Status Stamp(const metadata::Identity& identity) const;

 private:
  JournalDirectory(LockFile lock, const config::Options& options, bool is_new)
      : lock_(std::move(lock)),
        data_dir_(options.data_dir),
        journal_dir_(options.journal_device.dir),
        is_new_(is_new) {}

  LockFile lock_;
  std::filesystem::path data_dir_;
  std::filesystem::path journal_dir_;
  bool is_new_;
};

// For a broker without journal_dir. kFenced: its journal is in such a directory.
Status CheckJournalIsInDataDir(const std::filesystem::path& data_dir);

// The folder of .wal files that `path` stands for. `path` is DATA/journal, a journal_dir, or the
// folder itself.
std::filesystem::path ResolveJournalFolder(const std::filesystem::path& path);

}  // namespace kronika::cmd
