// FurtherDirs: a broker's further data directories as one start finds them.
//
// Main thread, under the lock of data_dir. Calls block, but for a disk that hangs only as long as
// kDiskPatience; all disks are waited for side by side.
// 1. A further directory never keeps a broker from starting. It is offline instead.
#pragma once

#include <string>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "cmd/daemon/disks/dir_history.h"
#include "cmd/daemon/disks/dir_rules.h"
#include "config/options.h"

namespace kronika::cmd {

// kInvalidArgument if symbolic links make one of them overlap another directory of the broker.
Status CheckDirsAreSeparate(const config::Options& options, const std::vector<DirFinding>& found);
// What a start would find. Only reads, and needs no lock. Errors as for FurtherDirs::Open().
Result<DirPlan> PreviewDataDirs(const config::Options& options);
std::string DescribeNotTaken(const std::string& path);
// For a broker whose first directory is empty. kAlreadyExists if one of its other `paths` has data
// or cannot be read: it may belong to a cluster already (safety rule A12). Only reads.
Status CheckOtherDirsAreEmpty(const std::vector<std::string>& paths);

class FurtherDirs {
 public:
  // Prepares new directories. `identity` has this start's boot epoch. `history` outlives the
  // object. kInvalidArgument as above; kCorruption and kIo for the register.
  static Result<FurtherDirs> Open(const config::Options& options,
                                  const metadata::Identity& identity, DirHistory& history,
                                  Log& log);

  const broker::DataDirSpecs& specs() const { return plan_.specs; }
  // With the register as Stamp() writes it.
  DirOwner owner() const { return {owner_.identity, plan_.next}; }
  // Listed, but offline or not taken.
  std::vector<std::string> UnusedPaths() const;
  bool IsOnJournalFileSystem(broker::DataDirId id) const;

  // Every earlier copy of an online directory is stale from then on, so a start calls this only
  // after all of its checks. If a directory fails, the error names it as FurtherDirOf() expects.
  Status Stamp(Log& log) const;

 private:
  FurtherDirs(DirOwner owner, DirHistory& history) : owner_(std::move(owner)), history_(&history) {}

  void Examine(const std::vector<std::string>& paths);
  void PrepareNew(const std::set<std::string>& skipped);
  void GroupByFileSystem(const config::Options& options, Log& log);
  const DirFinding& FindingOf(broker::DataDirId id) const;

  DirOwner owner_;
  DirHistory* history_;
  std::vector<DirFinding> findings_;
  DirPlan plan_;
  std::vector<std::optional<std::uint64_t>> devices_;  // by number; none if it is offline
  std::optional<std::uint64_t> journal_device_;
};

}  // namespace kronika::cmd
