// StoredState: what the store and the journals of a data directory hold when its broker starts, and
// whether the broker may go on from there.
//
// On the broker's loop, in the order Load, FindFolders, JournalBase, Replay, CheckSegments (SAFETY
// §E). It writes nothing before the last. kFenced: the directory must not be used again.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/disk/files.h"
#include "base/disk/kv.h"
#include "broker/disks/placement_start.h"
#include "broker/disks/routed_files.h"
#include "broker/recovery/hold.h"
#include "broker/replicas/start/group_start.h"
#include "broker/replicas/start/start_plan.h"
#include "broker/shard/count_change.h"
#include "metadata/store/state_machine.h"
#include "wal/journal/journal.h"

namespace kronika::broker {

class StoredState {
 public:
  // `self` outlives it.
  explicit StoredState(const metadata::BrokerRegistered& self) : self_(self) {}

  Status Load(Kv& kv);
  // Loads the placements of `routed`, which is null with one data directory. `done` may run inside
  // the call, and has to keep this object alive.
  void FindFolders(const Kv& kv, RoutedFiles* routed, Callback<void> done);
  // Whether the folder that this path begins with lies in an offline directory.
  bool IsOffline(const std::string& path) const;
  // The store names another set now.
  Status LoadJournalSet(const Kv& kv);
  wal::JournalBase JournalBase(ShardId shard) const;
  std::map<GroupId, CheckpointedReplica> Checkpointed() const;
  // Takes the groups and the verdicts out of `opened`, which is by shard.
  Status Replay(std::vector<wal::OpenedJournal>& opened);
  // `done` runs inside the call if no folder is expected.
  // Notes the folders in replicas(), so `done` has to keep this object alive.
  // It first removes what moves between directories have left.
  void CheckSegments(Kv& kv, Files& segment_files, Callback<void> done);

  const std::optional<Hold>& hold() const { return hold_; }
  const JournalSet& journal_set() const { return journal_set_; }
  const wal::CheckpointMark& mark(ShardId shard) const { return marks_[shard]; }
  const StoredOwners& owners() const { return owners_; }
  // The store has neither an image nor a replica.
  bool is_empty() const { return !image_ && replicas_.manifests.empty(); }
  const std::optional<metadata::StoredImage>& image() const { return image_; }
  // The caller moves out of these two what it needs.
  GroupStart& metadata_group() { return metadata_group_; }
  RecoveredReplicas& replicas() { return replicas_; }

 private:
  Status LoadReplicas(Kv& kv);
  void CheckFolders(Files& segment_files, Callback<void> done);
  // Returns why the journals cannot be used; empty if they can.
  std::string MergeJournals(std::vector<wal::OpenedJournal>& opened);

  const metadata::BrokerRegistered& self_;
  std::optional<Hold> hold_;
  JournalSet journal_set_;
  std::vector<wal::CheckpointMark> marks_;  // by shard
  StoredOwners owners_;
  std::optional<metadata::StoredImage> image_;
  std::optional<raft::ReplicaRecord> metadata_replica_;
  GroupStart metadata_group_;
  RecoveredReplicas replicas_;
  RoutedFiles* routed_ = nullptr;
  PlacementPlan placement_plan_;
};

}  // namespace kronika::broker
