// MessageRouter: carries Raft's messages and heartbeats from the groups to the links of their
// peers, and from the peers' frames to the groups. On the manager's loop.
//
// A message for a replica that this broker's metadata does not know yet is answered "not yet";
// one for a replica that the metadata places here and that is not here is counted as
// misdirected, an error; all others are for replicas that are no more: stale (SAFETY B13). The
// metadata is the memory of what was removed here; nothing else is kept of it.
#pragma once

#include "base/rarely.h"
#include "base/scope.h"
#include "raft/snapshot_router.h"

namespace kronika::raft {

class MessageRouter {
 public:
  MessageRouter(const ManagerEnvironment& environment, const ManagerHooks& hooks,
                const GroupsById& groups, PeerTable& peers, SnapshotRouter& snapshots)
      : log_(environment.log),
        store_(environment.store),
        hooks_(hooks),
        groups_(groups),
        peers_(peers),
        snapshots_(snapshots),
        scope_(environment.loop) {}

  void Send(Group& group, Message message);
  void OnFrame(PeerLink& link, SuperFrame& frame);
  // The transport's queue was full.
  void OnFrameLost(PeerLink& link, const SuperFrame& frame);

 private:
  void TakeMessage(PeerLink& link, const SuperFrame& frame, GroupMessage& message);
  void LogTooLarge(const PeerLink& link, const GroupMessage& message);
  void TakeNotYet(PeerLink& link, const NotYet& refusal);
  bool TakeBeat(PeerLink& link, const BeatGroup& beat, std::uint64_t sender_metadata_index);
  void ConfirmBeat(PeerLink& link, const BeatGroup& beat);
  void AnswerBusy(GroupId group, const Message& append);

  Log& log_;
  const LogStore& store_;
  const ManagerHooks& hooks_;
  const GroupsById& groups_;
  PeerTable& peers_;
  SnapshotRouter& snapshots_;
  Rarely too_large_logged_;
  Scope scope_;
};

}  // namespace kronika::raft
