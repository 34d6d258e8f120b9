// HandOver: a broker that was asked to stop lets others lead first: partitions, coordinators among
// them, then the metadata group.
//
// On the worker's loop. Once in a life.
// 1. From its beginning nothing is taken over here, by election or by transfer.
// 2. It ends when nothing is led here that somebody else could lead, when nobody else can lead
//    anything, or at its limit.
// 3. A round goes through all groups in steps, and pauses while no more transfers may begin.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/leader_transfers.h"
#include "raft/group_walk.h"

namespace kronika::broker {

class HandOver {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    LeaderTransfers& transfers;
  };

  explicit HandOver(Environment environment) : environment_(environment) {}

  // `done` once, later.
  void Begin(Duration limit, Thunk done);

 private:
  // What a round has found so far.
  struct Round {
    raft::GroupWalk walk;
    bool last = false;           // it began after the limit, and does not pause
    std::size_t partitions = 0;  // still led here, and somebody else may lead them
    std::size_t stay = 0;        // nobody else may
    bool metadata = false;       // led here, and somebody else may lead it
    BrokerId metadata_to = kNoBroker;
  };
  void BeginRound();
  void Continue();
  // True: the round is over, or pauses.
  bool Step();
  void Look(raft::Group& group, const SuccessorRules& rules);
  void Offer(GroupId group, BrokerId to);
  void EndRound();
  void End();

  Environment environment_;
  Instant began_;
  Instant until_;
  std::size_t led_at_first_ = 0;
  std::map<GroupId, BrokerId> tried_;
  Round round_;
  Thunk done_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
