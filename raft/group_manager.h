// GroupManager: owns the groups of one shard, their shared tick, and the parts that serve them. On
// that shard's loop; the main shard's is the main loop.
//
// 1. A gap longer than two ticks ages two ticks at most, and one longer than an election timeout
//    makes every leadership prove itself again (SAFETY B7).
// 2. While a write of the log store hangs, nothing is led here and no timer ages: a broker that
//    lives says nothing about its disk (SAFETY B5). The same holds for a further shard that has
//    not heard from the main loop, through which clients reach it.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/check.h"
#include "raft/stalls.h"
#include "raft/turns.h"

namespace kronika::raft {

class GroupManager {
 public:
  GroupManager(const ManagerEnvironment& environment, BrokerId self, ManagerOptions options);
  ~GroupManager();

  // Takes the transport's handlers and starts the tick. Waits for nobody.
  void Start(std::function<void(const Error&)> store_failed);
  // No tick, frame or dirty group is served from now on; the groups stay until they are closed.
  void Halt();
  // Halts, and closes all groups.
  void Stop();

  // The other brokers of the cluster; frames from others are not taken.
  void AddPeer(BrokerId peer);
  // It is of the cluster no more, and no group has a replica there.
  void RemovePeer(BrokerId peer);

  Group& AddGroup(GroupSpec spec, std::unique_ptr<StateMachine> state_machine);
  // Ends the replica and journals `removed`; `done` once that is durable.
  void RemoveGroup(GroupId id, Done<void> done);
  // Ends the replica, which has to be replaced by a new incarnation; its records stay.
  void CloseGroup(GroupId id);
  Group* Find(GroupId id) { return groups_.Find(id); }
  std::size_t size() const { return groups_.size(); }
  // The one with the least id above `id`, or of all; null behind the last. See group_walk.h.
  Group* After(std::optional<GroupId> id) { return groups_.After(id); }
  // The record that creates some replica is not durable yet, or its backlog is not applied.
  bool CreationsPending() const { return groups_.has_inactive(); }
  // A further shard has heard from the main loop.
  void OnMainLoopHeard() { stalls_.OnMainLoopHeard(); }
  // Calls `visit` for every group, in order of id and in this turn.
  void ForEach(const std::function<void(Group&)>& visit);

  ManagerHooks& hooks() { return hooks_; }
  auto& peers(this auto& self) { return self.peers_; }
  auto& turns(this auto& self) { return self.turns_; }
  GroupHolds& holds() { return holds_; }
  Quiescence& quiescence() { return quiescence_; }
  SnapshotRouter& snapshots() { return router_.snapshots(); }
  WriteAdmission& admission() { return admission_; }
  Calls& calls() {
    KRONIKA_CHECK(options_.shard == 0, "a further shard calls other brokers through RemoteCalls");
    return router_.calls();
  }
  LeaderStates& leader_states() { return router_.leader_states(); }
  // How long this process stood still in all since Start(), now included: gaps that are longer than
  // an election timeout, but for a tick of each. True at once after a gap, whoever asks first.
  Duration StoodStill() const { return ticker_.StoodStill(); }
  // This is a further shard, and all its groups sleep. It then ticks less often (ticker.h).
  bool is_at_rest() const { return ticker_.is_slowed(); }
  const ManagerOptions& options() const { return options_; }
  // As GroupHost's.
  std::int64_t AgreedWallMs() const { return turns_.AgreedWallMs(); }
  void StoreFailed(const Error& error) { turns_.StoreFailed(error); }

 private:
  void OnTicks(std::uint64_t ticks, bool stood_still);
  // Whether there is a stall. Leaders step down then.
  bool StepDownWhileStalled(std::uint64_t ticks);

  Loop& loop_;
  LogStore& store_;
  Rng& rng_;
  const ManagerOptions options_;
  Stalls stalls_;
  ManagerHooks hooks_;
  WriteAdmission admission_{store_, options_.uncommitted_bytes_max};
  PeerTable peers_;
  GroupsById groups_;
  Turns turns_;
  Quiescence quiescence_{options_, rng_, groups_, peers_, turns_};
  GroupHolds holds_{loop_, groups_, peers_};
  Ticker ticker_{loop_, options_};
  PeerRouter router_;
  bool halted_ = false;
  // During a stall: how many leaderships had been gained when all leaders last stepped down.
  std::optional<std::uint64_t> stepped_down_at_;
};

}  // namespace kronika::raft
