// GroupHolds: what the groups of one manager may do, those that are added later included. On the
// manager's loop.
//
// A broker holds its groups while the cluster has not admitted it, freezes them for a recovery, and
// has them stand aside before it stops.
#pragma once

#include "base/scope.h"
#include "raft/peer_table.h"

namespace kronika::raft {

class GroupHolds {
 public:
  GroupHolds(Loop& loop, const GroupsById& groups, PeerTable& peers)
      : loop_(loop), groups_(groups), peers_(peers) {}

  // Before the first group: the cluster has not admitted this run of the broker yet (SAFETY D-8).
  // The metadata group neither votes nor runs until ReleaseVotes(), and all others say nothing at
  // all until ReleasePartitions().
  void HoldAll() { metadata_silence_ = Silence::kVotes, partition_silence_ = Silence::kAll; }
  void ReleaseVotes();
  void ReleasePartitions();
  // For a recovery (SAFETY B14): until Thaw() no replica leads, runs or says anything, no frame is
  // taken, and the logs stay as they are. The streams are closed; the owner takes no new ones.
  void Freeze();
  void Thaw();
  bool frozen() const { return frozen_; }
  // For good: no replica leads anything that it does not lead now.
  void StandAside();

  // The rest is for the manager. `group` is new, and has not started.
  void ApplyTo(Group& group) const;
  void Halt() { halted_ = true; }

 private:
  Silence SilenceFor(GroupId group) const;

  Loop& loop_;
  const GroupsById& groups_;
  PeerTable& peers_;
  Silence metadata_silence_ = Silence::kNone;
  Silence partition_silence_ = Silence::kNone;
  bool frozen_ = false;
  bool stands_aside_ = false;
  bool halted_ = false;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
