// SimShareConsumer: a member of a share group, with a session at the leader of each partition that
// it is assigned. By the seed it accepts, releases, rejects, renews, forgets records, stalls beyond
// its locks, closes sessions, leaves, and dies without a word.
//
// One thread, on the clients' loop. It is destroyed only when that loop runs no more.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/queues/share_session.h"

namespace kronika::sim {

struct ShareGroupModel;

class SimShareConsumer {
 public:
  SimShareConsumer(ClientWorld& world, QueueOracle& oracle, ShareGroupModel& group, int number);

  // Begins a life.
  void Start();
  // Ends it; no answer counts any more.
  void Stop();
  bool assigned() const { return !life_.assigned.empty(); }
  std::string Describe() const;

 private:
  struct Route {
    Queue* queue = nullptr;
    BrokerId leader = kNoBroker;
  };
  struct Life {
    std::int32_t epoch = 0;
    bool subscribed = false;
    std::int16_t version = 0;
    std::set<LogId> assigned = {};
    std::map<LogId, Route> routes = {};
    bool routes_in_doubt = true;
    std::map<BrokerId, SimShareSession*> sessions = {};
  };

  // Runs `step` after a pause, if the life lasts.
  void Later(std::uint64_t least_ms, std::uint64_t most_ms, std::function<void()> step);
  void Heartbeat();
  void FindLeaders();
  void OpenSessions();
  QueuesById QueuesAt(BrokerId broker) const;
  ShareAcks Decide(SimShareSession& session, bool may_renew);
  void Work(SimShareSession& session);

  ClientWorld& world_;
  QueueOracle& oracle_;
  ShareGroupModel& group_;
  SimCaller caller_;
  std::deque<std::string> members_;  // one for each life
  std::deque<SimShareSession> sessions_;
  Life life_;
  int lives_ended_ = 0;
};

struct ShareGroupModel {
  ShareGroupPlan plan;
  std::deque<Queue> queues = {};
  std::deque<SimShareConsumer> consumers = {};
  bool fetches = true;     // else its members only send heartbeats
  bool finishing = false;  // they stay, and accept all that comes
};

}  // namespace kronika::sim
