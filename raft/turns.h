// Turns: processes the dirty groups of a manager, and is their host: it takes what they produce.
// On the manager's loop.
//
// Whatever touches a group marks it dirty, and the dirty list is worked off before the turn's
// frames leave, up to `processed_groups_max` and the metadata group in a turn. The tick only ages
// timers; no commit waits for it.
#pragma once

#include "base/queue.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "raft/peer_router.h"
#include "raft/ticker.h"

namespace kronika::raft {

// Leaderships that replicas here gained since the start.
struct LeadershipCounters {
  std::uint64_t by_election = 0;
  std::uint64_t by_transfer = 0;
};

class Turns final : public GroupHost, public TurnScheduler {
 public:
  // The constructor uses none of them, so they may be made later.
  struct Parts {
    const ManagerOptions& options;
    const ManagerHooks& hooks;
    GroupsById& groups;
    PeerTable& peers;
    Quiescence& quiescence;
    PeerRouter& router;
    Ticker& ticker;
  };
  Turns(const ManagerEnvironment& environment, const Parts& parts);

  // No group is processed from now on.
  void Halt() { halted_ = true; }
  const LeadershipCounters& leaderships_gained() const { return leaderships_gained_; }

  void ScheduleTurnEnd() override;
  void MarkDirty(Group& group) override;
  void Send(Group& group, Message message) override {
    router_.messages().Send(group, std::move(message));
  }
  void InstallWanted(Group& group, ReplicaId to) override { router_.snapshots().Begin(group, to); }
  void StatusChanged(Group& group) override;
  void LeadershipGained(const Group& group) override;
  std::int64_t AgreedWallMs() const override { return peers_.clock().NowMs(); }
  bool IsFirstLive(const Group& group) const override { return peers_.ElectionRank(group) == 0; }
  void StoreFailed(const Error& error) override;
  void Diverged(const Divergence& divergence) override;
  std::size_t TailBytes() const override;
  void Wake(Group& group) override { quiescence_.Wake(group); }
  void Age(Group& group) override { quiescence_.Age(group); }

 private:
  void EndTurn();
  void ProcessDirty();

  Loop& loop_;
  Log& log_;
  const ManagerOptions& options_;
  const ManagerHooks& hooks_;
  GroupsById& groups_;
  PeerTable& peers_;
  Quiescence& quiescence_;
  PeerRouter& router_;
  Ticker& ticker_;
  Queue<GroupId> dirty_;
  bool turn_end_scheduled_ = false;
  bool halted_ = false;
  LeadershipCounters leaderships_gained_;
  Rarely divergence_logged_;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
