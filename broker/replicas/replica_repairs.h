// ReplicaRepairs: a replica that is fenced here (its data is damaged or gone) is copied anew from
// the others, without anybody's word. On the main loop.
//
//   fenced ─▶ its leader has a majority without it ─▶ the controller places a new one ─▶ empty,
//   learns, votes
//
// 1. Only what the others have as a majority is given up: the damaged copy may be the last one.
// 2. One replica at a time: the next when the one before has its vote again.
// 3. A disk that damages its data again and again is not written to for ever: kPerReplicaMax
//    repairs of a replica, kPerHourMax in all, then people are told.
// 4. The shards' list of fenced replicas is read with the image that they had when they made it. In
//    a later one, a healthy replica may have taken the place of a fenced one.
// Source: safety rules A4 and A11.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/model/deletion_gate.h"
#include "broker/rpc/controller_link.h"
#include "metadata/image/image.h"
#include "raft/leader_states.h"

namespace kronika::broker {

class ReplicaRepairs {
 public:
  static constexpr int kPerReplicaMax = 2;  // in this process's life
  static constexpr std::size_t kPerHourMax = 20;

  struct Environment {
    Loop& loop;
    Log& log;
    raft::Calls& calls;
    ControllerLink& controller;
    const raft::LeaderStates& leaders;
    std::function<metadata::ImagePtr()> image;
    // Of all shards, as of image(). It may answer inside the call.
    std::function<void(Callback<std::vector<GroupId>>)> ask_fenced;
    BrokerId self;
    DeletionGate& gate;
  };

  explicit ReplicaRepairs(Environment environment) : environment_(std::move(environment)) {}

  // The replica that the image places on that broker; not valid() if it may not be repaired now. A
  // change of members is carried out first, unless it waits for this very replica.
  static raft::ReplicaId Repairable(const metadata::Image& image, GroupId group, BrokerId self);

  void Start();
  // Replicas that the controller placed anew, and those of them that vote again.
  std::uint64_t begun() const { return begun_; }
  std::uint64_t completed() const { return completed_; }

 private:
  struct Repair {
    GroupId group;
    raft::ReplicaId damaged;
    Instant begun;
  };
  void Look();
  void OnFenced(const metadata::Image& image, const std::vector<GroupId>& fenced);
  bool StillUnderWay(const metadata::Image& image, const std::vector<GroupId>& fenced);
  bool Exhausted(GroupId group, bool is_being_added);
  void AskLeader(const Repair& repair, BrokerId leader);
  void AskController(const Repair& repair);
  // Asked again with the next look; each reason is told once.
  void Wait(GroupId group, const std::string& why);

  Environment environment_;
  bool asking_ = false;
  std::optional<Repair> under_way_;
  std::uint64_t begun_ = 0;
  std::uint64_t completed_ = 0;
  std::map<GroupId, int> repairs_;
  std::deque<Instant> last_hour_;
  std::set<std::pair<GroupId, std::string>> told_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
