// What a group of this directory goes on from when the broker starts: the journal's records over
// what the store has of it. One rule, for the metadata group and for partitions.
//
// Pure.
// 1. Of the lives that store and journal name, the newest counts, by generation and incarnation. A
//    power loss may bring back a stored record whose deletion was not synced, beside the record
//    that began the next life (SAFETY A4).
// 2. The journal then adds what it has beyond the stored state: votes, an install, entries.
#pragma once

#include <cstdint>
#include <optional>

#include "raft/group/group.h"
#include "raft/group/replica_record.h"

namespace kronika::broker {

enum class StartsFrom : std::uint8_t {
  kNothing,        // neither knows a replica
  kStore,          // a checkpoint of this life
  kJournal,        // the record that created it: no checkpoint of this life is there
  kContradiction,  // the journal names an earlier replica than the store: one of them is not ours
};

struct GroupStart {
  StartsFrom from = StartsFrom::kNothing;
  raft::GroupSpec spec;  // with kStore and kJournal
  // A full install that no checkpoint has passed: what it staged may not be in place yet.
  std::optional<raft::Installed> install;
  // Between `spec.recovered.start` and its entries. The metadata group has none.
  std::optional<raft::Backlog> backlog;
};

// Null: the store, or the journal, has nothing of the group. Takes install, backlog and entries
// out of `journal`.
GroupStart StartOf(GroupId group, const raft::ReplicaRecord* stored, raft::RecoveredGroup* journal);

}  // namespace kronika::broker
