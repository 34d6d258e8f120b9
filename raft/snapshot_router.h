// SnapshotRouter: decides when a replica needs a snapshot and at which rate it is sent, and carries
// the chunks and answers of snapshot/installs.h over the links to the peers. On the manager's loop.
#pragma once

#include <string>

#include "raft/move_limit.h"
#include "raft/peer_table.h"
#include "raft/snapshot/install_receiver.h"
#include "raft/snapshot/install_sender.h"

namespace kronika::raft {

class SnapshotRouter {
 public:
  SnapshotRouter(const ManagerEnvironment& environment, const GroupsById& groups, PeerTable& peers,
                 const WriteAdmission& admission, TurnScheduler& scheduler);

  const InstallCounters& installs() const { return counters_; }
  std::vector<CatchUp> CatchUps() const { return sender_.CatchUps(); }
  std::string WhyFailing(GroupId id, ReplicaId to) const { return sender_.WhyFailing(id, to); }
  void SetCatchUpRate(std::int64_t rate) { sender_.SetRate(rate); }
  void SetLowPriority(GroupId group, bool low) { sender_.SetLowPriority(group, low); }
  // Of what goes to learners of partitions.
  MoveLimit& move_limit() { return move_limit_; }

  // The rest is for the manager and its parts.
  bool NeedsSnapshot(const Group& group, const Message& append) const;
  // A replica that is being added: nobody waits for it, and the rates are for what it is sent.
  static bool IsMoving(const Group& group, ReplicaId to);
  void Begin(Group& group, ReplicaId to);
  void OnFrame(BrokerId from, SuperFrame& frame);
  void OnPeerLost(BrokerId peer) { sender_.OnPeerLost(peer), receiver_.OnPeerLost(peer); }
  void OnGroupGone(GroupId group) { receiver_.OnGroupGone(group), sender_.OnGroupGone(group); }

 private:
  InstallSender::Hooks SenderHooks(Loop& loop, const WriteAdmission& admission);
  InstallReceiver::Hooks ReceiverHooks(const WriteAdmission& admission);
  bool IsAwaited(Group& group, ReplicaId to) const;
  bool SendChunk(BrokerId to, InstallChunk chunk);

  const GroupsById& groups_;
  PeerTable& peers_;
  TurnScheduler& scheduler_;
  MoveLimit move_limit_;
  InstallCounters counters_;
  InstallSender sender_;
  InstallReceiver receiver_;
};

}  // namespace kronika::raft
