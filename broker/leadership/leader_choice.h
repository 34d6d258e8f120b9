// Which replica may lead a group in its leader's place, and which leaders return to their
// preferred replicas: pure decisions of the leader's broker.
//
// Any thread. No safety property rests on them: a transfer ends well only if the other replica has
// everything (raft/core), and so has every replica that is elected.
// 1. A replica takes over only if it is a voter, its broker is alive and not about to stop, and it
//    was level with the leader within the last moments: handing over to one that lags keeps
//    producers waiting for as long as it lags.
// 2. Of several the first in assignment order takes over, so that leaders stay spread over the
//    brokers. A broker that is unfit (fitness.h) comes after all others; so does one that its
//    operator set aside.
// 3. A leader returns to its preferred replica only after that one could have led for `settle`
//    without a break, and few do at once. That time doubles if it is soon unfit again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "base/loop.h"
#include "raft/core/node.h"

namespace kronika::broker {

struct SuccessorRules {
  // Level: caught up with its leader's end within so many ticks, and no more entries behind it than
  // `entries_behind_max`. A new leader gives its voters the benefit of the doubt as to the first.
  std::int64_t level_ticks = 0;
  std::uint64_t entries_behind_max = 256;  // as many as may be on their way
  // Connected and not stopping.
  std::function<bool(BrokerId)> reachable;
  // Alive as the controller says, too: for moments it says so of nobody, while it is new or slow.
  std::function<bool(BrokerId)> may_lead;
  // It is fit to lead this group, as far as that is known, and no operator wants it to lead
  // nothing.
  std::function<bool(BrokerId)> suited;
};

enum class Fitness : std::uint8_t {
  kFit,
  kLastResort,  // fit, but not suited
  kLags,        // it may become fit while one waits
  kUnfit,       // no voter, or its broker does not lead
};

// `status` is the leader's own.
Fitness JudgeSuccessor(const raft::NodeStatus& status, BrokerId broker,
                       const SuccessorRules& rules);

struct Successor {
  BrokerId broker = kNoBroker;
  bool suited = false;
  bool later = false;  // none now, but some voter may become fit
};
// `tried` was asked last and did not take over: somebody else comes first.
Successor ChooseSuccessor(const raft::NodeStatus& status, BrokerId tried,
                          const SuccessorRules& rules);

struct ReturnRules {
  Duration settle;
  std::size_t at_once_max = 0;
};
struct ReturnCandidate {
  GroupId group;
  BrokerId preferred = kNoBroker;
  Instant fit_since;  // its preferred replica is fit, without a break
  int patience = 1;   // in settling times
};
// What returns now, the longest fit first; `under_way` is how many returns of this broker are.
std::vector<ReturnCandidate> PlanReturns(std::vector<ReturnCandidate> candidates,
                                         std::size_t under_way, const ReturnRules& rules,
                                         Instant now);

// Brokers that become unfit again and again: how long leaders stay away from them.
class Shortages {
 public:
  static constexpr int kPatienceMax = 32;

  explicit Shortages(Duration settle) : settle_(settle) {}
  void OnShort(BrokerId broker, Instant now);
  void OnRoom(BrokerId broker, Instant now);
  // 1, and twice as much for each shortage that began before leaders could have been back for as
  // long as they had stayed away.
  int PatienceWith(BrokerId broker) const;

 private:
  struct Known {
    int patience = 1;
    bool is_short = false;
    Instant ended;
  };
  const Duration settle_;
  std::map<BrokerId, Known> known_;
};

}  // namespace kronika::broker
