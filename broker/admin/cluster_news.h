// ClusterNews: news of the other brokers, as lines of this one's log. Brokers are lost and come
// back, others take over their partitions, replicas fall behind and catch up, and partitions are
// left without a leader.
//
// On the worker's loop. Invariants:
// 1. A line sums up what happened to all partitions, and comes when it has settled.
// 2. Of each kind, and each broker, come at most kLinesAtOnce lines and then one a minute, with
//    the state of that moment. Changes in between are only counted.
// 3. The state that a broker finds when it starts is no news.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "raft/leader_states.h"

namespace kronika::broker {

class ClusterNews {
 public:
  static constexpr int kLinesAtOnce = 4;

  struct Environment {
    Loop& loop;
    Log& log;
    BrokerId self;
    std::function<std::vector<BrokerId>()> peers;  // the other brokers
    std::function<bool(BrokerId)> heard;           // something came of it lately
    std::function<bool(BrokerId)> connected;       // its stream stands, whether it speaks or not
    std::function<BrokerId()> controller;
    // Whether the metadata gives the broker a replica of the group; without a broker: whether there
    // is the group.
    std::function<bool(GroupId, std::optional<BrokerId>)> placed;
  };

  explicit ClusterNews(Environment environment) : environment_(std::move(environment)) {}

  void Start() { OnTimer(); }
  // As raft::LeaderStates::Observer.
  void OnLeaderState(const raft::LeaderState& state);

 private:
  // kLinesAtOnce, and one more each minute.
  class Allowance {
   public:
    bool Take(Instant now);

   private:
    Duration spent_{};  // a minute for each line, less what has passed since
    Instant at_;
  };
  struct Peer {
    bool heard = false;
    Instant since;  // `heard` is what it is
    std::optional<bool> told;
    int changes = 0;  // since it was told
    Allowance lines;
    std::set<GroupId> behind;  // where it left the in-sync replicas
    std::size_t behind_told = 0;
    Instant behind_since;  // the last change of `behind`
    Allowance behind_lines;
  };
  // What was last heard of a group.
  struct Known {
    BrokerId leader = kNoBroker;
    std::vector<BrokerId> in_sync;
  };
  struct Vacancy {
    BrokerId former = kNoBroker;
    Instant since;
  };

  void OnTimer();
  bool ShouldSpeak(BrokerId id) const;
  void OnInSync(GroupId group, const Known& before, const Known& now);
  void OnLost(BrokerId id);
  void OnLeader(GroupId group, BrokerId before, BrokerId now);
  void ForgetRemoved(Instant now);
  void LookAt(BrokerId id, Peer& peer, Instant now);
  void TellHeard(BrokerId id, Peer& peer, Instant now);
  void TellBehind(BrokerId id, Peer& peer, Instant now);
  void TellMoves(Instant now);
  void TellVacant(Instant now);
  void TellController(Instant now);

  const Environment environment_;
  std::map<BrokerId, Peer> peers_;
  std::map<GroupId, Known> known_;
  Instant forgot_;
  std::map<std::pair<BrokerId, BrokerId>, std::size_t> moves_;  // of leaders, from and to
  Instant first_move_;
  Instant last_move_;
  Allowance move_lines_;
  std::map<GroupId, Vacancy> vacant_;
  std::size_t vacant_told_ = 0;
  Allowance vacant_lines_;
  BrokerId controller_ = kNoBroker;
  Allowance controller_lines_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
