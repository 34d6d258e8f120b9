// What becomes of a broker's replicas when it starts, from what its disk holds and the image that
// its store held.
//
// Pure; Replicas::Recover carries it out. The first row that fits decides:
//
//   the disk has of a group                           the replica is
//   its removal, or only a note of that               forgotten, with its folder
//   that it was fenced, and nothing of a later life   fenced, as before
//   damage of the journal that concerns it            fenced
//   a stored record that cannot be read               fenced
//   a stored record of a later life than the          fenced
//   journal's
//   entries above its checkpoint, whose folder is     fenced until the next start, by which the
//   gone or whose references cannot be read           files may have been put back
//   a checkpoint, or the record that created it       made, as it was (group_start.h)
//   nothing, and a record that was carried out        fenced: its data is gone (SAFETY A3)
//   placed it here
//   nothing, and a newer record placed it here        made for the first time
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/model/store_keys.h"
#include "broker/replicas/start/removal_notes.h"
#include "metadata/image/image.h"
#include "raft/group/group.h"
#include "wal/journal/verdict.h"
#include "wal/log/partition_log.h"

namespace kronika::broker {

// What the disk holds of the last life.
struct RecoveredReplicas {
  std::map<GroupId, raft::RecoveredGroup> journal;
  std::map<GroupId, wal::Manifest> manifests;
  wal::JournalVerdict verdict;
  std::map<GroupId, FencedReplica> fenced;                       // in an earlier life
  std::vector<std::pair<std::string, std::string>> states = {};  // every pair under kStatePrefix
  // Up to here the image's records were carried out: what they placed here and is missing is lost.
  Index carried_out;
  // Of the metadata group's log. Records up to there are applied again from the image on: what they
  // placed here may have been made, and lost, in an earlier life.
  Index metadata_last;
  std::optional<std::set<std::string>> folders =
      std::nullopt;  // of partitions, if they were listed
  std::set<RemovalNote> removal_notes = {};
};

struct Recovery {
  struct Restart {
    raft::GroupSpec spec;
    wal::Manifest manifest;
    std::optional<raft::Installed> install;  // its manifest takes the place of the other one
    std::optional<raft::Backlog> backlog = std::nullopt;  // as GroupStart's
    wal::WrittenAhead written_ahead = {};
  };
  std::map<GroupId, Restart> restart;
  std::map<GroupId, raft::ReplicaId> create;  // placed here, and never made
  std::map<GroupId, FencedReplica> fence;
  // Those of `fence` that the next start judges anew, each with the manifest to store for that. The
  // journal keeps their entries, but not their term and vote.
  std::map<GroupId, wal::Manifest> awaits_files;
  // What the store still holds of replicas that are no more. A folder is named if it goes, too;
  // with the first image of a generation it becomes a salvage folder.
  std::map<GroupId, std::string> forget;
  std::vector<GroupId> forget_fences;  // of replicas that a later one succeeded
};

// Takes manifests, installs and entries out of `held`. `self` and `directory` are this broker's.
Recovery Recover(RecoveredReplicas& held, const metadata::Image& image, BrokerId self,
                 const Uuid& directory);

// For a replica that awaits its files: the journal keeps its entries, but not its term and vote.
wal::Manifest WithHardState(wal::Manifest manifest, const raft::GroupSpec& spec);

// The cluster has confirmed that `replica` leaves this broker: the image has the record that placed
// it, and another replica or none in its place (SAFETY A14).
bool WasUnplaced(GroupId group, raft::ReplicaId replica, const metadata::Image& image);

}  // namespace kronika::broker
