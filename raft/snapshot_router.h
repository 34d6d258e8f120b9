// SnapshotRouter: decides when a replica needs a snapshot and at which rate it is sent, and carries
// the chunks and answers of snapshot/installs.h over the links to the peers. On the manager's loop.
#pragma once

#include <set>
#include <string>

#include "raft/move_limit.h"
#include "raft/peer_table.h"
#include "raft/snapshot/install_receiver.h"
#include "raft/snapshot/install_sender.h"

namespace kronika::raft {

// What the shards of a broker share. Copies refer to the same limits.
struct CopyLimits {
  SharedMoveBudget moves = std::make_shared<Locked<MoveBudget>>();
  InstallLimits installs = {};
};

class SnapshotRouter {
 public:
  SnapshotRouter(const ManagerEnvironment& environment, const GroupsById& groups, PeerTable& peers,
                 const WriteAdmission& admission, TurnScheduler& scheduler);

  // Before anything else is called. Without it this object has limits of its own.
  void ShareLimits(const CopyLimits& limits);
  // To be called several times a second, since the installs of other shards give way to producers.
  void PublishWrites() { sender_.PublishWrites(); }

  const InstallCounters& installs() const { return counters_; }
  std::vector<CatchUp> CatchUps() const { return sender_.CatchUps(); }
  std::string WhyFailing(GroupId id, ReplicaId to) const { return sender_.WhyFailing(id, to); }
  void SetCatchUpRate(std::int64_t rate) { sender_.SetRate(rate); }
  void SetLowPriority(GroupId group, bool low) { sender_.SetLowPriority(group, low); }
  // Of what goes to learners of partitions.
  MoveLimit& move_limit() { return move_limit_; }
  // An exempt repair neither waits for the move limit nor uses it up.
  void SetUnderRepair(GroupId group, bool under_repair);
  void ExemptRepairs(bool exempt) { exempts_repairs_ = exempt; }
  std::uint64_t moved_bytes() const { return move_limit_.bytes() + exempt_bytes_; }

  // The rest is for the manager and its parts.
  bool NeedsSnapshot(const Group& group, const Message& append) const;
  // A replica that is being added: nobody waits for it, and the rates are for what it is sent.
  static bool IsMoving(const Group& group, ReplicaId to);
  // False: the move limit has no room for these bytes now. Else they are counted.
  bool AdmitAppend(const Group& group, ReplicaId to, std::size_t bytes, Instant now);
  void Begin(Group& group, ReplicaId to);
  void OnFrame(const PeerLink& link, SuperFrame& frame);
  void OnLinkLost(const PeerLink& link);
  void OnPeerLost(BrokerId peer) { sender_.OnPeerLost(peer), receiver_.OnPeerLost(peer); }
  void OnGroupGone(GroupId group);

 private:
  InstallSender::Hooks SenderHooks(Loop& loop, const WriteAdmission& admission);
  InstallReceiver::Hooks ReceiverHooks(const WriteAdmission& admission);
  bool IsAwaited(Group& group, ReplicaId to) const;
  bool IsThrottled(const Group& group, ReplicaId to) const;
  void CountSent(const Group& group, ReplicaId to, std::size_t bytes);
  PeerLink* LinkOf(BrokerId peer, GroupId id) const;
  bool SendChunk(BrokerId to, InstallChunk chunk);

  const GroupsById& groups_;
  PeerTable& peers_;
  TurnScheduler& scheduler_;
  MoveLimit move_limit_;
  std::set<GroupId> under_repair_;
  bool exempts_repairs_ = false;
  std::uint64_t exempt_bytes_ = 0;
  InstallCounters counters_;
  InstallSender sender_;
  InstallReceiver receiver_;
};

}  // namespace kronika::raft
