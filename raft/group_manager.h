// GroupManager: all groups of one worker behind one shared tick, with one outbox per peer. On the
// worker's loop. It owns the groups and the turn, and hands each part of a frame to its owner.
//
// 1. Stepping is event driven: whatever touches a group marks it dirty, and the dirty list is
//    worked off before the turn's frames leave, up to `processed_groups_max` and the metadata group
//    in a turn. The tick only ages timers; no commit waits for it.
// 2. A gap longer than two ticks ages two ticks at most, and one longer than an election timeout
//    makes every leadership prove itself again (SAFETY B7).
// 3. A closed liveness stream is silence at once (SAFETY B8); a thousand groups hear of it a turn.
// 4. While a write of the log store hangs, nothing is led here and no timer ages: a broker that
//    lives says nothing about its disk (SAFETY B5). The same holds for a further shard that has
//    not heard from the main loop, through which clients reach it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "base/check.h"
#include "base/queue.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "raft/calls.h"
#include "raft/leader_states.h"
#include "raft/message_router.h"
#include "raft/quiescence.h"
#include "raft/stalls.h"
#include "raft/ticker.h"

namespace kronika::raft {

// Leaderships that replicas here gained since the start.
struct LeadershipCounters {
  std::uint64_t by_election = 0;
  std::uint64_t by_transfer = 0;
};

class GroupManager final : public GroupHost, public TurnScheduler {
 public:
  using StoreFailedHandler = std::function<void(const Error&)>;

  GroupManager(const ManagerEnvironment& environment, BrokerId self, ManagerOptions options);
  ~GroupManager() override;

  // Takes the transport's handlers and starts the tick. Waits for nobody.
  void Start(StoreFailedHandler store_failed);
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
  bool CreationsPending() const { return !inactive_.empty(); }
  // For good: no replica here, nor one that is added later, leads anything that it does not lead
  // now.
  void StandAside();
  const LeadershipCounters& leaderships_gained() const { return leaderships_gained_; }
  // Before the first group: the cluster has not taken this life of the directory yet (SAFETY D-8).
  // The metadata group neither votes nor runs until ReleaseVotes(), and all others say nothing at
  // all until ReleasePartitions().
  void HoldAll() { metadata_silence_ = Silence::kVotes, partition_silence_ = Silence::kAll; }
  void ReleaseVotes();
  void ReleasePartitions();
  // For a recovery (SAFETY B14): until Thaw() no replica leads, runs or says anything, no frame is
  // taken, and the logs stay as they are. The streams are closed; the owner takes no new ones.
  void Freeze();
  void Thaw();
  // For good: terms that begin here from now on get identities.
  void DrawIdentities();
  // A further shard has heard from the main loop.
  void OnMainLoopHeard() { stalls_.OnMainLoopHeard(); }
  // The leader states were changed from outside, and the peers are to learn of it.
  void SpreadLeaders() { ScheduleTurnEnd(); }
  // Calls `visit` for every group, in order of id and in this turn.
  void ForEach(const std::function<void(Group&)>& visit);

  ManagerHooks& hooks() { return hooks_; }
  PeerTable& peers() { return peers_; }
  const PeerTable& peers() const { return peers_; }
  Quiescence& quiescence() { return quiescence_; }
  SnapshotRouter& snapshots() { return snapshots_; }
  WriteAdmission& admission() { return admission_; }
  Calls& calls() {
    KRONIKA_CHECK(options_.shard == 0, "a further shard calls other brokers through RemoteCalls");
    return calls_;
  }
  LeaderStates& leader_states() { return leader_states_; }
  // How long this process stood still in all since Start(), now included: gaps that are longer than
  // an election timeout, but for a tick of each. True at once after a gap, whoever asks first.
  Duration StoodStill() const { return ticker_.StoodStill(); }
  // This is a further shard, and all its groups sleep. It then ticks less often (ticker.h).
  bool is_at_rest() const { return ticker_.is_slowed(); }
  const ManagerOptions& options() const { return options_; }
  // A replica that was caught up within so many ticks is level with its leader: one second (SAFETY
  // A13).
  int LevelTicks() const { return static_cast<int>(std::chrono::seconds(1) / options_.tick); }

  // GroupHost
  void Send(Group& group, Message message) override { messages_.Send(group, std::move(message)); }
  void MarkDirty(Group& group) override;
  void InstallWanted(Group& group, ReplicaId to) override { snapshots_.Begin(group, to); }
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
  Silence SilenceFor(GroupId group) const;
  // The first step runs inside the call, and none after Halt().
  void ForEachInSteps(std::string_view name, std::function<void(Group&)> visit);
  void OnTicks(std::uint64_t ticks, bool stood_still);
  void TellAll(std::uint64_t ticks);
  // Whether there is a stall. Leaders step down then.
  bool StepDownWhileStalled(std::uint64_t ticks);
  void ScheduleTurnEnd() override;
  void EndTurn();
  void ProcessDirty();
  void OnFrame(BrokerId from, Lane lane, const Frame& frame);
  void OnPeer(PeerState state);
  void ChangeLinks(BrokerId peer, std::size_t further_links);
  void OnLivenessChanged(PeerLink& link);
  // These two concern the groups of one link, or without `link` all that have a replica there.
  void TellLiveness(BrokerId peer, std::optional<LinkId> link);
  void ResetProgress(BrokerId peer, std::optional<LinkId> link);
  bool IsOnLink(const Group& group, BrokerId peer, std::optional<LinkId> link) const;
  void TellLiveness(Group& group, BrokerId peer);
  void TellLossesBeforePreVotes(const SuperFrame& frame);

  Loop& loop_;
  Transport& transport_;
  LogStore& store_;
  Rng& rng_;
  Log& log_;
  const ManagerOptions options_;
  Stalls stalls_;
  StoreFailedHandler store_failed_;
  ManagerHooks hooks_;
  WriteAdmission admission_{store_, options_.uncommitted_bytes_max};
  PeerTable peers_;
  GroupsById groups_;
  Quiescence quiescence_{options_, rng_, groups_, peers_, *this};
  std::set<GroupId> inactive_;
  std::multiset<BrokerId>
      liveness_walks_;  // peers of whose coming or going some groups are yet to hear
  Silence metadata_silence_ = Silence::kNone;
  Silence partition_silence_ = Silence::kNone;
  bool frozen_ = false;
  LeadershipCounters leaderships_gained_;
  bool stands_aside_ = false;
  bool draws_identities_ = false;
  Queue<GroupId> dirty_;
  bool turn_end_scheduled_ = false;
  bool stopped_ = false;
  bool may_lead_ = true;  // some replica may have become leader since all last stepped down
  Rarely divergence_told_;
  Ticker ticker_{loop_, options_};
  Calls calls_;
  LeaderStates leader_states_;
  SnapshotRouter snapshots_;
  MessageRouter messages_;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
