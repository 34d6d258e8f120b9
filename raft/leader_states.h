// LeaderStates: who leads each group, as soft state on every broker: leadership and ISR are spread
// by pushes, the newest term wins, and all is told again bit by bit. Nothing in a log depends on
// it. On the manager's loop.
//
// Only the main loops exchange states. A further shard keeps a copy for its own groups, and passes
// what its replicas say on to the main loop.
#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "raft/wire/super_frame.h"

namespace kronika::raft {

class LeaderStates {
 public:
  // A group's known state became newer (own publications included).
  using Observer = std::function<void(const LeaderState&)>;

  // Runs the function on the main loop's states, in the order of the calls.
  using Upstream = std::function<void(std::move_only_function<void(LeaderStates&)>)>;

  void SetObserver(Observer observer) { observer_ = std::move(observer); }
  void SetUpstream(Upstream upstream) { upstream_ = std::move(upstream); }
  // The local replica's own view. A leader's view is pushed to all peers; a candidate's says only
  // that its term has no leader yet, and nothing once a leader of that term was heard of. `version`
  // is filled in here.
  void Publish(LeaderState state, bool leading);
  // The local replica no longer leads the group; what is known of it stays.
  void Yield(GroupId group);
  // From a peer. True if it is newer than what was known.
  bool Learn(const LeaderState& state);
  // The replica of broker `self` left or lost the group. That another broker leads stays known.
  void Withdraw(GroupId group, BrokerId self);
  // The group was deleted.
  void Erase(GroupId group) { states_.erase(group); }

  const LeaderState* Find(GroupId group) const;
  // Another broker is known to lead the group, and its ISR lacks `broker`.
  bool IsOutOfSync(GroupId group, BrokerId broker) const;
  // States that changed since the last call and are to be pushed to every peer.
  std::vector<LeaderState> TakeChanges();
  // All states of groups led here.
  std::vector<LeaderState> Led() const;
  // The next part of them: `parts` calls give all, fewer where they are few.
  std::vector<LeaderState> LedPart(std::size_t parts);
  // Whether a state was forgotten since the last call that others may tell again.
  bool Forgot() { return std::exchange(forgot_, false); }

 private:
  Observer observer_;
  Upstream upstream_;
  std::map<GroupId, LeaderState> states_;
  std::map<GroupId, LeaderState> led_;
  std::vector<GroupId> changed_;
  GroupId told_to_;  // by LedPart
  bool forgot_ = false;
};

}  // namespace kronika::raft
