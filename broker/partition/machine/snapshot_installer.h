// SnapshotInstaller: the snapshots of a partition: a checkpoint of this replica's log as a stream,
// and a leader's stream as the new log or as the rest of this one.
//
// On the shard's loop. It lives until its log has ended.
// 1. The old log is closed before its folder is touched.
// 2. A swap that a crash cut short is repeated before the log opens (SAFETY A8).
// 3. A staged folder stays, for the next install to resume, until appends have made it obsolete,
//    its disk is nearly full, or it blocks the replica's move to a disk with room.
// 4. An install begins only if its disk has room for all of it (snapshot_room.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/partition/machine/staged_installs.h"
#include "broker/partition/replica_log.h"
#include "wal/log/snapshot/install.h"

namespace kronika::broker {

class SnapshotInstaller {
 public:
  explicit SnapshotInstaller(ReplicaLog& log)
      : log_(log),
        staged_(std::make_shared<StagedInstalls>(log.environment().kv, log.group_id())) {}

  // The journal names an install whose swap the last life may not have reached: opening the log
  // begins with it.
  void SwapBeforeOpening(std::shared_ptr<StagedInstalls> staged);
  // As raft::StateMachine's.
  void OpenSource(raft::LogStart start, Done<std::unique_ptr<raft::InstallSource>> done);
  std::unique_ptr<raft::InstallSink> OpenSink(const raft::LogStart& start);
  // Puts the snapshot that `record` names in place, after which the log has to be loaded again.
  // Yields the end of the old log, if the snapshot continues that log.
  void Adopt(Index index, std::string_view record, Done<std::optional<std::int64_t>> done);
  // Puts the staged segments that the log's manifest describes into its folder.
  void SwapFolders(Done<void> done);
  // The broker has found this replica's staged folder at its start.
  void OnStagedFolderFound();
  // Deletes the staged folder if the replica has caught up without it, or the disk is nearly full.
  void OnTimer();
  // For a stalled move to another data directory. If this one lacks room, deletes an unfinished
  // install, and refuses others until the move has ended. It may take a second call.
  void DiscardForMove();
  // Expires when nothing is under way in the log's folder any more, after this object's end.
  std::weak_ptr<const void> FolderInUse() const;
  const std::shared_ptr<StagedInstalls>& staged() const { return staged_; }

 private:
  struct Transfer;
  class Sink;

  Result<SnapshotRoom::Claim> ClaimRoom(std::uint64_t bytes);
  void Discard();

  ReplicaLog& log_;
  std::unique_ptr<wal::PartitionLog> replaced_;  // by an install, while it closes
  std::shared_ptr<StagedInstalls> staged_;
  std::shared_ptr<wal::StagingUsers> staging_users_ = std::make_shared<wal::StagingUsers>();
  std::weak_ptr<const void> swap_in_use_;  // alive while an install's folder is put in place
  std::weak_ptr<Transfer> transfer_;       // of the newest sink
  std::optional<Index> obsolete_at_;       // once this is applied, the staged folder is of no use
  Instant next_forced_discard_;
  bool discarding_ = false;
  bool awaits_move_ = false;
};

}  // namespace kronika::broker
