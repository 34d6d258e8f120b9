// GroupManager: all groups of one worker behind one shared tick, with one outbox per peer. On the
// worker's loop.
//
// 1. Stepping is event driven: whatever touches a group marks it dirty, and the dirty list is
//    worked off before the turn's frames leave, up to `processed_groups_max` and the metadata group
//    in a turn. The tick only ages timers; no commit waits for it.
// 2. A gap longer than two ticks ages two ticks at most, and one longer than an election timeout
//    makes every leadership prove itself again (SAFETY B7).
// 3. A message for a replica that this broker's metadata does not know yet is answered "not yet";
//    one for a replica that the metadata places here and that is not here is counted as
//    misdirected, an error; all others are for replicas that are no more: stale (SAFETY B13). The
//    metadata is the memory of what was removed here; nothing else is kept of it.
// 4. A closed liveness stream is silence at once (SAFETY B8); a thousand groups hear of it a turn.
// 5. A tick is for groups that are awake. Those at rest sleep (group_manager_sleep.cc): their ages
//    are those of the link to the peer that they depend on, and a peer that falls silent wakes them
//    before any of their timers could have run out.
// 6. While a write of the log store hangs, nothing is led here and no timer ages: a broker that
//    lives says nothing about its disk (SAFETY B5).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/queue.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "raft/agreed_clock.h"
#include "raft/calls.h"
#include "raft/group/group.h"
#include "raft/leader_states.h"
#include "raft/move_limit.h"
#include "raft/peer_link.h"
#include "raft/snapshot/install_receiver.h"
#include "raft/snapshot/install_sender.h"

namespace kronika::raft {

struct ManagerOptions {
  Options raft;
  Duration tick = std::chrono::milliseconds(50);
  // A write of the log store that is unfinished for longer hangs (SAFETY B5).
  Duration write_patience = std::chrono::seconds(2);
  // Of the directory, beyond which leaders here propose nothing; one entry is always taken.
  std::size_t uncommitted_bytes_max = 128 << 20;
  // More groups that are awake share the ticks in shifts (group_manager_shifts.cc).
  std::size_t ticked_groups_max = 4096;
  // More groups that are dirty wait for the next turn, in order.
  std::size_t processed_groups_max = 1024;
};

// Leaderships that replicas here gained since the start.
struct LeadershipCounters {
  std::uint64_t by_election = 0;
  std::uint64_t by_transfer = 0;
};

struct ManagerEnvironment {
  Loop& loop;
  Transport& transport;
  LogStore& store;
  Rng& rng;
  Log& log;
};

class GroupManager final : public GroupHost {
 public:
  using StoreFailedHandler = std::function<void(const Error&)>;
  // Whether this broker's metadata, as far as it is applied, places that replica here, and nothing
  // explains that it is not: the answer to a message for one that is not here.
  using PlacedHere = std::function<bool(GroupId, Incarnation)>;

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
  Group* Find(GroupId id);
  // The one with the least id above `id`, or of all; null behind the last. See group_walk.h.
  Group* After(std::optional<GroupId> id);
  // The record that creates some replica is not durable yet.
  bool CreationsPending() const { return !inactive_.empty(); }
  // Told of each group that is added.
  void SetAdded(std::function<void(GroupId)> told) { added_ = std::move(told); }
  // For good: no replica here, nor one that is added later, leads anything that it does not lead
  // now.
  void StandAside();
  const LeadershipCounters& leaderships_gained() const { return leaderships_gained_; }
  // How far the journal here is durable, which all peers are told; and told what they say of
  // theirs.
  void SetJournal(std::function<Life()> asked) { journal_ = std::move(asked); }
  void SetPeerWrote(std::function<void(BrokerId, const Life&)> told) {
    peer_wrote_ = std::move(told);
  }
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
  // Of all peers, who then say hello again.
  void ResetStreams();
  // For good: terms that begin here from now on get identities.
  void DrawIdentities();
  // Told when a leader is of another history than its replica here. The owner calls Freeze().
  void SetDiverged(std::function<void(const Divergence&)> told) { diverged_ = std::move(told); }
  // Frames carry it, and those of another one are refused.
  void SetGeneration(Generation generation) { generation_ = generation; }
  // Told when a peer's liveness stream closes.
  void SetPeerLost(std::function<void(BrokerId)> told) { peer_lost_ = std::move(told); }
  // Calls `visit` for every group, in order of id and in this turn.
  void ForEach(const std::function<void(Group&)>& visit);

  // Without it no message counts as misdirected.
  void SetPlacedHere(PlacedHere placed_here) { placed_here_ = std::move(placed_here); }
  // Told when a peer says something new of its disk.
  void SetPeerDisk(std::function<void(BrokerId, DiskRoom)> told) { peer_disk_ = std::move(told); }
  // The largest entry that a peer's journal takes; none: it is not known.
  void SetPeerEntryBytesMax(std::function<std::optional<std::size_t>(BrokerId)> asked) {
    peer_entry_bytes_max_ = std::move(asked);
  }
  // How far this broker's metadata is applied (SAFETY B13).
  void SetMetadataIndex(std::uint64_t index);

  WriteAdmission& admission() { return admission_; }
  Calls& calls() { return calls_; }
  LeaderStates& leader_states() { return leader_states_; }
  const InstallCounters& installs() const { return install_counters_; }
  std::vector<CatchUp> CatchUps() const { return install_sender_.CatchUps(); }
  void SetCatchUpRate(std::int64_t rate) { install_sender_.SetRate(rate); }
  // Of what goes to learners of partitions.
  MoveLimit& move_limit() { return move_limit_; }
  bool IsLive(BrokerId peer) const;
  // A call that is started in this turn leaves: the data stream stands, too.
  bool TakesCalls(BrokerId peer) const;
  // Its liveness stream stands, and something came on it so lately.
  bool HeardWithin(BrokerId peer, Duration duration) const;
  // How long this process stood still in all since Start(), now included: gaps that are longer than
  // an election timeout, but for a tick of each. True at once after a gap, whoever asks first.
  Duration StoodStill() const;
  // As the peer says; kUnsaid while it is not connected.
  DiskRoom RoomOf(BrokerId peer) const;
  // The largest entry that the journal of a peer, or of this broker, takes; none: it is not known.
  std::optional<std::size_t> EntryBytesMaxOf(BrokerId broker) const;
  std::vector<PeerSnapshot> Peers() const;
  const ManagerOptions& options() const { return options_; }
  // A replica that was caught up within so many ticks is level with its leader: one second (SAFETY
  // A13).
  int LevelTicks() const { return static_cast<int>(std::chrono::seconds(1) / options_.tick); }

  // GroupHost
  void Send(Group& group, Message message) override;
  void MarkDirty(Group& group) override;
  void InstallWanted(Group& group, ReplicaId to) override;
  void StatusChanged(Group& group) override;
  void LeadershipGained(const Group& group) override;
  std::int64_t AgreedWallMs() const override { return clock_.NowMs(); }
  bool IsFirstLive(const Group& group) const override { return Rank(group) == 0; }
  void StoreFailed(const Error& error) override;
  void Diverged(const Divergence& divergence) override;
  std::size_t TailBytes() const override;
  void Wake(Group& group) override;
  void Age(Group& group) override;

  std::size_t asleep() const { return groups_.size() - awake_.size(); }
  // Groups led here that were let fall asleep since the start.
  std::uint64_t fallen_asleep() const { return fallen_asleep_; }
  // How many ticks it takes until each group that is awake has had one.
  std::size_t shifts() const;
  // Calls `visit` for one shift of the groups that are awake, in order of id, and moves `from` to
  // the next shift. True after the last one.
  bool VisitShift(GroupId& from, const std::function<void(Group&)>& visit);

 private:
  Silence SilenceFor(GroupId group) const;
  bool IsOfAnotherGeneration(const SuperFrame& frame) const;
  // The first step runs inside the call, and none after Halt().
  void ForEachInSteps(std::string_view name, std::function<void(Group&)> visit);
  void OnTick();
  void TellAll(std::uint64_t ticks);
  // Since the last tick.
  Duration Standstill() const;
  // Whether the log store's write hangs; leaders step down when it begins to.
  bool StepDownWhileDiskHangs();
  void LookAtClocks();
  void ScheduleTurnEnd();
  void EndTurn();
  void ProcessDirty();
  void FlushLinks();
  void OnFrame(BrokerId from, Lane lane, Frame frame);
  void OnPeer(PeerState state);
  void OnLivenessChanged(PeerLink& link);
  void ResetProgress(BrokerId peer);
  void CountDamage(PeerLink& link);
  void TakeMessages(PeerLink& link, SuperFrame& frame);
  void TakeMessage(PeerLink& link, const SuperFrame& frame, GroupMessage& message);
  void TakeBeats(PeerLink& link, const SuperFrame& frame);
  bool TakeBeat(PeerLink& link, const BeatGroup& beat, std::uint64_t sender_metadata_index);
  void ConfirmBeat(PeerLink& link, const BeatGroup& beat);
  // group_manager_installs.cc
  InstallSender::Hooks SenderHooks();
  InstallReceiver::Hooks ReceiverHooks();
  bool NeedsInstall(const Group& group, const Message& append) const;
  bool IsMoving(const Group& group, ReplicaId to) const;
  bool IsAwaited(Group& group, ReplicaId to) const;
  bool SendChunk(BrokerId to, InstallChunk chunk);
  void EndInstallsWith(BrokerId peer);
  // group_manager_shifts.cc
  void TickAwake(std::uint64_t ticks);
  void TickShift(int missed);
  // group_manager_sleep.cc
  static bool HasReplicaOn(const Group& group, BrokerId broker);
  void WakeAll();
  void WakeWith(BrokerId peer);
  void WakeForSilence(std::uint64_t ticks);
  void LetSleep();
  bool SleepIfRested(Group& group);
  bool MaySleep(const Group& group);
  void LeadAsleep(Group& group);
  void WakeAs(Group& group, bool told);
  std::int64_t SilenceOf(BrokerId peer, bool led_here);
  void TakeSleep(PeerLink& link, const SuperFrame& frame);
  void TakeSleepBeat(PeerLink& link, const SleepBeat& beat);
  bool FollowAsleep(PeerLink& link, const BeatGroup& fallen);
  void TakeSleepAnswer(PeerLink& link, const SleepAnswer& answer);
  void TellTooLarge(const PeerLink& link, const GroupMessage& message);
  void TakeNotYet(PeerLink& link, const NotYet& refusal);
  void TakeDiskRoom(PeerLink& link, DiskRoom room);
  void OnFrameLost(BrokerId peer, const SuperFrame& frame);
  void AnswerBusy(GroupId group, const Message& append);
  // Live voters before this replica in assignment order, the silent leader not counted (SAFETY B8).
  int Rank(const Group& group) const;
  PeerLink* Link(BrokerId peer);

  Loop& loop_;
  Transport& transport_;
  LogStore& store_;
  Rng& rng_;
  Log& log_;
  const BrokerId self_;
  const ManagerOptions options_;
  WriteAdmission admission_{store_, options_.uncommitted_bytes_max};
  StoreFailedHandler store_failed_;
  std::map<BrokerId, std::unique_ptr<PeerLink>> peers_;
  std::map<GroupId, std::shared_ptr<Group>> groups_;
  std::map<GroupId, Group*> awake_;  // all others sleep
  std::set<GroupId> inactive_;
  std::function<void(GroupId)> added_;
  std::uint64_t fallen_asleep_ = 0;
  PlacedHere placed_here_;
  std::function<void(BrokerId, DiskRoom)> peer_disk_;
  std::function<std::optional<std::size_t>(BrokerId)> peer_entry_bytes_max_;
  std::function<void(BrokerId)> peer_lost_;
  std::function<void(const Divergence&)> diverged_;
  std::function<Life()> journal_;
  std::function<void(BrokerId, const Life&)> peer_wrote_;
  Silence metadata_silence_ = Silence::kNone;
  Silence partition_silence_ = Silence::kNone;
  bool frozen_ = false;
  Generation generation_{1};
  LeadershipCounters leaderships_gained_;
  bool stands_aside_ = false;
  bool draws_identities_ = false;
  Queue<std::weak_ptr<Group>> dirty_;
  std::uint64_t metadata_index_ = 0;
  bool turn_end_scheduled_ = false;
  bool stopped_ = false;
  bool disk_hangs_ = false;
  Instant last_tick_;
  AgreedClock clock_{loop_};
  Rarely too_large_told_;
  Rarely divergence_told_;
  Duration stood_still_{};  // until the last tick
  std::uint64_t ticks_ = 0;
  std::uint64_t rounds_ = 0;  // through all shifts
  GroupId next_shift_;
  TimerId tick_timer_;
  TimerId flush_timer_;
  std::optional<Instant> flush_at_;  // when the timer fires
  Calls calls_;
  LeaderStates leader_states_;
  MoveLimit move_limit_;
  InstallCounters install_counters_;
  InstallSender install_sender_;
  InstallReceiver install_receiver_;
  Scope scope_{loop_};
};

}  // namespace kronika::raft
