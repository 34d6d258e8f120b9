// ReplicaCreator: how a replica comes to a shard: made new, or brought back at the start, as
// start/recovery.h decides. It opens the replica's log once its name is known and its folder free.
//
// On the shard's loop.
// 1. A replica that the loaded image places here and that the disk does not know has lost its data:
//    it is fenced and never made again (SAFETY A3).
// 2. Of a group's replicas that the disk holds traces of, the one with the newest incarnation
//    counts; what the store says of earlier ones came back with a power loss (A4).
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "broker/replicas/lifecycle/leftovers.h"
#include "broker/replicas/lifecycle/replica_remover.h"
#include "broker/replicas/lifecycle/settings_cache.h"

namespace kronika::broker {

std::string FolderOf(const metadata::PartitionRef& place);

class ReplicaCreator {
 public:
  ReplicaCreator(const ReplicasParts& parts, ReplicaRemover& remover, SettingsCache& settings,
                 PartitionEnvironmentPtr shared, ShardDirs* dirs)
      : environment_(parts.environment),
        image_(parts.image),
        table_(parts.table),
        fences_(parts.fences),
        folders_(parts.folders),
        scope_(parts.scope),
        remover_(remover),
        settings_(settings),
        shared_(std::move(shared)),
        dirs_(dirs) {}

  // Once, under the image that the store held.
  void Recover(ShardStartPlan plan);
  // `succeeds_fenced`: the records of the fenced replica are still in the journal.
  void Create(const metadata::PartitionRef& place, raft::ReplicaId self, bool succeeds_fenced);
  // A replica learns its name: from its creation, or from the image some time after its recovery.
  void Place(GroupId group, const metadata::PartitionRef& place);
  void OnFolderFree(const std::string& folder);

 private:
  // What a replica begins here with.
  struct Beginning {
    raft::GroupSpec spec;
    wal::Manifest manifest;
    std::shared_ptr<StagedInstalls> staged;  // if an install's swap may be unfinished
    wal::WrittenAhead written_ahead = {};
  };
  void Restart(Recovery::Restart restart, const metadata::PartitionRef& place);
  void Add(Beginning beginning, const metadata::PartitionRef& place);
  void KeepState(ReplicaMachine& partition, const metadata::PartitionRef& place);
  // If its folder is free.
  void OpenLog(ReplicaMachine& replica);
  void CheckFolders(const std::set<std::string>& there);

  const ReplicasEnvironment& environment_;
  const metadata::ImagePtr& image_;
  ReplicaTable& table_;
  Fences& fences_;
  FolderTable& folders_;
  Scope& scope_;
  ReplicaRemover& remover_;
  SettingsCache& settings_;
  const PartitionEnvironmentPtr shared_;
  ShardDirs* const dirs_;  // null with one data directory
  StoredStates states_;    // from the start until their partitions are placed
};

}  // namespace kronika::broker
