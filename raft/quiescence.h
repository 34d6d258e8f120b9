// Quiescence: which groups get a tick. A group at rest is quiesced (it "sleeps") and gets none;
// sleep.h has what brokers exchange about it. On the manager's loop.
//
// 1. A leader's group sleeps when a heartbeat is due and everybody has everything; its
//    followers sleep because they are told so, if they find it true.
// 2. One beat stands for exactly the groups that sleep here and are led here: whoever stops leading
//    is awake before that, and named as woken in the next frame (SAFETY B5).
// 3. Ages are counted in ticks, as for groups that are awake (SAFETY B7). They are those of the
//    link to the peer that a group depends on; a silent peer wakes it before any timer runs out.
// 4. One tick is for the metadata group and at most `ticked_groups_max` others. More are ticked in
//    shifts, so their heartbeats and timeouts slow down together. Else the groups that a lost
//    broker wakes send faster than a peer answers, all timers run out, and the overload persists.
// 5. The ticks that a group misses count against brokers that are gone, and against nobody else.
#pragma once

#include <set>

#include "raft/peer_table.h"

namespace kronika::raft {

// As a member, or as the leader that the group knows.
bool HasReplicaOn(const Group& group, BrokerId broker);

class Quiescence {
 public:
  Quiescence(const ManagerOptions& options, Rng& rng, const GroupsById& groups, PeerTable& peers,
             TurnScheduler& scheduler)
      : options_(options), rng_(rng), groups_(groups), peers_(peers), scheduler_(scheduler) {}

  std::size_t awake() const { return awake_.size(); }
  std::size_t asleep() const { return groups_.size() - awake_.size(); }
  // Groups led here that were let fall asleep since the start.
  std::uint64_t fallen_asleep() const { return fallen_asleep_; }
  // How many ticks it takes until each group that is awake has had one.
  std::size_t shifts() const;
  // Calls `visit` for one shift of the groups that are awake, in order of id, and moves `from` to
  // the next shift. True after the last one. Before that it visits those that fell asleep since the
  // last call, so that its one caller misses no group that was awake only briefly.
  bool VisitShift(GroupId& from, const std::function<void(Group&)>& visit);

  // The rest is for the manager. A group is awake when it is added, and when it is removed.
  void Add(Group& group) { awake_.emplace(group.id(), &group); }
  void Remove(Group& group) { Wake(group), awake_.erase(group.id()); }
  void Clear() { awake_.clear(); }
  // `by_leader`: because its leader's broker says so.
  void Wake(Group& group, bool by_leader = false);
  // The groups with a replica there; with `link`, only those of that link.
  void WakeWith(BrokerId peer, const PeerLink* link = nullptr);
  // The process stood still: all groups wake, and no lease counts.
  void OnStandstill();
  // Brings the timers of a group that sleeps up to now.
  void Age(Group& group);
  // So many ticks have passed; none while the disk hangs.
  void Tick(std::uint64_t ticks);
  std::uint64_t ticks() const { return ticks_; }
  void OnFrame(PeerLink& link, const SuperFrame& frame);

 private:
  bool VisitAwake(GroupId& from, const std::function<void(Group&)>& visit);
  void TickShift(int missed);
  // Gives it `ticks` ticks, which are numbered on from `passed`.
  void TickGroup(Group& group, std::uint64_t passed, std::uint64_t ticks);
  bool MayQuiesce(const Group& group) const;
  void Quiesce(Group& group);
  void QuiesceLeader(Group& group);
  bool QuiesceFollower(PeerLink& link, const BeatGroup& fallen);
  void WakeForSilence(std::uint64_t ticks);
  std::int64_t SilenceOf(BrokerId peer, const Group& group) const;
  void OnHeartbeat(PeerLink& link, const SleepBeat& beat);
  void OnAnswer(PeerLink& link, const SleepAnswer& answer);

  const ManagerOptions& options_;
  Rng& rng_;
  const GroupsById& groups_;
  PeerTable& peers_;
  TurnScheduler& scheduler_;
  std::map<GroupId, Group*> awake_;  // all others sleep
  std::set<GroupId> unvisited_;      // fell asleep since the last VisitShift()
  std::uint64_t fallen_asleep_ = 0;
  std::uint64_t ticks_ = 0;
  std::uint64_t rounds_ = 0;  // through all shifts
  GroupId next_shift_;
};

}  // namespace kronika::raft
