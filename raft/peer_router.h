// PeerRouter: a manager's traffic with other brokers. It passes each part of a frame to its owner,
// informs the groups when a link goes up or down, and adds the periodic parts to outgoing frames.
// On the manager's loop.
//
// A closed liveness stream is silence at once (SAFETY B8); a thousand groups hear of it a turn.
#pragma once

#include <optional>
#include <set>

#include "base/scope.h"
#include "raft/calls.h"
#include "raft/group_holds.h"
#include "raft/leader_states.h"
#include "raft/message_router.h"
#include "raft/quiescence.h"

namespace kronika::raft {

class PeerRouter {
 public:
  struct Parts {
    const ManagerOptions& options;
    const ManagerHooks& hooks;
    const GroupsById& groups;
    const WriteAdmission& admission;
    const GroupHolds& holds;
    PeerTable& peers;
    Quiescence& quiescence;
    TurnScheduler& scheduler;
  };
  PeerRouter(const ManagerEnvironment& environment, const Parts& parts);

  // Takes the transport's handlers.
  void Start();
  // No frame or change of a link is handled from now on.
  void Halt() { halted_ = true; }

  void RemovePeer(BrokerId peer);
  void OnGroupGone(const Group& group);
  // Opens the frames that are due every so many ticks, `ticks` of which have just passed.
  void OnTicks(std::uint64_t ticks);
  // At the end of a turn: adds the leader states that have changed, and sends the open frames.
  void Flush();

  Calls& calls() { return calls_; }
  LeaderStates& leader_states() { return leader_states_; }
  SnapshotRouter& snapshots() { return snapshots_; }
  MessageRouter& messages() { return messages_; }

 private:
  bool SendCall(BrokerId to, std::optional<Call> call, std::optional<CallAnswer> answer);
  void OnFrame(BrokerId from, Lane lane, const Frame& frame);
  void OnPeer(PeerState state);
  void ChangeLinks(BrokerId peer, std::size_t further_links);
  void OnLivenessChanged(PeerLink& link);
  // These two concern the groups of one link, or without `link` all that have a replica there.
  void ReportLiveness(BrokerId peer, std::optional<LinkId> link);
  void ResetProgress(BrokerId peer, std::optional<LinkId> link);
  bool IsOnLink(const Group& group, BrokerId peer, std::optional<LinkId> link) const;
  void ReportLiveness(Group& group, BrokerId peer);
  void ReportLossesBeforePreVotes(const SuperFrame& frame);

  Loop& loop_;
  Transport& transport_;
  Rng& rng_;
  const ManagerOptions& options_;
  const ManagerHooks& hooks_;
  const GroupsById& groups_;
  const WriteAdmission& admission_;
  const GroupHolds& holds_;
  PeerTable& peers_;
  Quiescence& quiescence_;
  TurnScheduler& scheduler_;
  bool halted_ = false;
  // Peers of whose coming or going some groups are yet to hear.
  std::multiset<BrokerId> liveness_walks_;
  Calls calls_;
  LeaderStates leader_states_;
  SnapshotRouter snapshots_;
  MessageRouter messages_;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
