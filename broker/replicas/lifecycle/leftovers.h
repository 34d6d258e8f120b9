// Removes, at a shard's start, what earlier runs have left of replicas that are gone and of
// installs that never finished: folders in the data directories, and keys in the store.
//
// On the shard's loop, once `here` has all replicas that come back.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/disks/routed_files.h"
#include "broker/replicas/lifecycle/fences.h"
#include "broker/replicas/lifecycle/replica_table.h"
#include "broker/replicas/start/start_plan.h"
#include "raft/group_manager.h"

namespace kronika::broker {

// What the store held of the partitions' states (partition_state.h), by StateKeyPrefix.
using StoredStates = std::map<std::string, std::vector<std::pair<std::string, std::string>>>;

struct ReplicasHere {
  const ReplicaTable& replicas;
  const Fences& fences;
  raft::GroupManager& groups;
};

// The manifests of installs that a crash ended, or that a checkpoint has passed.
Status ForgetLeftoverInstalls(const ReplicasHere& here, const StoredOwners& owners, Kv& kv);
// The states of replicas that are gone, or came back as new ones. It also erases them in `states`.
void ForgetLeftoverStates(const ReplicasHere& here, const Recovery& recovery, StoredStates& states,
                          Kv& kv);
// `routed` is null with one data directory, which is `files` then. Yields the folders that stay.
void RemoveLeftoverFolders(const ReplicasHere& here,
                           const std::shared_ptr<const StoredOwners>& owners, Files& files,
                           const RoutedFiles* routed, Callback<std::set<std::string>> done);

}  // namespace kronika::broker
