// BrokerHandOver: a broker that was asked to stop lets others lead first: the partitions of all its
// shards (hand_over.h), coordinators among them, then the metadata group.
//
// On the main loop. It begins at most once.
// 1. It first announces the shutdown to all peers. They hand nothing over to this broker until they
//    have lost its connection.
// 2. It ends when nothing is led here that somebody else could lead, when nobody else can lead
//    anything, or at its limit. The shards then count what is left. It waits for the main shard's
//    count, and up to kLastRoundMax for those of the others.
// 3. Each shard goes at its own pace. One that fails to answer is asked again until the limit, but
//    does not keep the metadata group here.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/shard/hand_over.h"
#include "broker/model/sharded.h"

namespace kronika::broker {

class BrokerHandOver {
 public:
  static constexpr Duration kLastRoundMax = std::chrono::milliseconds(250);

  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;  // for the peers and their calls
    Sharded<HandOver> shards;
    std::function<void()> publish_view;  // sends the BrokersView to the shards now
  };

  // Takes the announcements of peers from now on.
  explicit BrokerHandOver(Environment environment);

  // `done` once, later.
  void Begin(Duration limit, Thunk done);

  const std::set<BrokerId>& stopping_peers() const { return stopping_peers_; }
  // What comes back is another process.
  void OnPeerLost(BrokerId peer) { stopping_peers_.erase(peer); }

 private:
  struct ShardProgress {
    std::size_t led_at_first = 0;
    std::optional<HandOverRound> round;  // the latest
    bool is_silent = false;              // the last question failed
  };

  void AnnounceShutdown();
  void ScheduleRound(ShardId shard);
  void AskForRound(ShardId shard);
  void OnRound(ShardId shard, const Result<HandOverRound>& round);
  bool IsOver() const;
  void End();

  const Environment environment_;
  std::set<BrokerId> stopping_peers_;
  std::vector<ShardProgress> progress_{environment_.shards.size()};
  Instant began_;
  Instant until_;
  Thunk done_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
