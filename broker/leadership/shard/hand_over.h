// HandOver: a shard's part in the hand-over of a broker that was asked to stop. The main loop asks
// it for one round after the other (broker_hand_over.h).
//
// On the shard's loop.
// 1. From its beginning nothing is taken over here, by election or by transfer.
// 2. A round goes through all groups in steps, and pauses while no more transfers may begin.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "base/scope.h"
#include "broker/leadership/shard/leader_transfers.h"
#include "raft/group_walk.h"

namespace kronika::broker {

// What a round has found.
struct HandOverRound {
  std::size_t partitions = 0;  // still led here, and somebody else may lead them
  std::size_t stay = 0;        // nobody else may
  bool metadata = false;       // led here, and somebody else may lead it
  bool has_transfers = false;  // some are still under way
  bool last = false;           // it began after the limit, and did not pause

  bool is_done() const { return partitions == 0 && !metadata && !has_transfers; }
  std::size_t still_led() const { return partitions + stay + (metadata ? 1 : 0); }
};

class HandOver {
 public:
  static constexpr Duration kPause = std::chrono::milliseconds(20);

  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    LeaderTransfers& transfers;
  };
  struct Order {
    Instant until;
    bool others_are_done = false;  // no other shard has a partition left to hand over
  };

  explicit HandOver(Environment environment) : environment_(environment) {}

  // `done` gets the number of groups that are led here.
  void Begin(Callback<std::size_t> done);
  // It ends an earlier round, which the main loop has given up.
  void RunRound(Order order, Callback<HandOverRound> done);

 private:
  // Of the round under way.
  struct Progress {
    raft::GroupWalk walk = {};
    HandOverRound found = {};
    BrokerId metadata_to = kNoBroker;
  };
  void Continue();
  // True: the round is over, or pauses.
  bool Step();
  void Look(raft::Group& group, const SuccessorRules& rules);
  void Offer(GroupId group, BrokerId to);
  void EndRound();

  Environment environment_;
  std::map<GroupId, BrokerId> tried_;
  Order order_;
  Progress round_;
  Callback<HandOverRound> done_;
  Scope scope_{environment_.loop};
  std::optional<Scope> round_scope_;
};

}  // namespace kronika::broker
