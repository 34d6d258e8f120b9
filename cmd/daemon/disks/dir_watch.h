// DirWatch: polls the listed data directories that a running broker does not use, and reports when
// a restart would take one of them.
//
// On the main loop, which never waits for a disk. Each path has at most one thread at a time.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "cmd/daemon/disks/disk_job.h"
#include "cmd/daemon/disks/further_dirs.h"

namespace kronika::cmd {

class DirWatch {
 public:
  // `log` and `history` outlive the object. `on_usable` gets the path, and is called at most once.
  DirWatch(Loop& loop, Log& log, const FurtherDirs& dirs, DirHistory& history,
           std::function<void(const std::string&)> on_usable);

 private:
  struct Watched {
    std::string path;
    std::optional<DiskJob<DirFinding>> job = std::nullopt;
    bool is_job_for_use = false;
    // Of the last job, if that has found a current stamp and a directory that works.
    std::optional<broker::DataDirId> usable_as = std::nullopt;
  };

  void Poll();
  void TakeResult(Watched& watched);
  void StartJob(Watched& watched) const;
  bool IsUsable(const Watched& watched) const;

  Log& log_;
  const DirOwner owner_;
  const broker::DataDirSpecs specs_;
  DirHistory& history_;
  const std::function<void(const std::string&)> on_usable_;
  std::vector<Watched> watched_;
  Scope scope_;
};

}  // namespace kronika::cmd
