// StagedFolder: the folder into which one install writes, as a log of its own. Private to wal/log.
//
//   Examine? ─▶ BeginAt or Resume ─▶ appends to log(), KeepProgress ─▶ Close ─▶ Conclude
//
// Used from the owner's loop; shared with the operations under way on it.
// 1. Nothing is read or written while an earlier install of the same folder still may write: a late
//    write would reach a file that was cut.
// 2. After Abandon() every operation ends with kShutdown, and what is durable stays.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "wal/log/install_plan.h"
#include "wal/log/snapshot/install.h"
#include "wal/log/snapshot/install_progress.h"

namespace kronika::wal {

class StagedFolder : public std::enable_shared_from_this<StagedFolder> {
 public:
  struct Place {
    GroupId group;
    std::string path;
    std::shared_ptr<StagingUsers> users;
  };
  StagedFolder(LogEnvironment environment, LogOptions options, Place place)
      : environment_(environment), options_(options), place_(std::move(place)) {}

  struct Found {
    InstallProgress progress;
    std::optional<LastBatch> last;
  };
  // What an earlier install left. An error: nothing that can be gone on with.
  void Examine(Callback<Found> done);
  // Removes what is there.
  void BeginAt(std::int64_t offset, Done<void> done);
  // With the manifest that Examine found.
  void Resume(Manifest manifest, Done<void> done);
  bool is_open() const { return log_ != nullptr; }
  PartitionLog& log() { return *log_; }
  // Makes all that was appended durable, and notes it. Of `progress.manifest` the folder, the end
  // and the segments are filled in.
  void KeepProgress(InstallProgress progress, Done<void> done);
  // All that was appended is durable.
  void Close(Done<std::vector<SegmentManifest>> done);
  // Says under `name` that the folder is complete, unless `manifest` has no segments.
  void Conclude(std::string_view name, Manifest manifest, Callback<Manifest> done);
  void Abandon();

 private:
  void WhenAlone(Callback<void> done);
  void WatchForFullDisk(const std::shared_ptr<const bool>& waits);
  void Open(Manifest manifest);

  const LogEnvironment environment_;
  const LogOptions options_;
  const Place place_;
  std::unique_ptr<PartitionLog> log_;
  bool abandoned_ = false;
};

}  // namespace kronika::wal
