// PeerBatchLimits: the largest batch that each other broker's journal takes, as that broker said
// last. Leaders refuse what a replica could not take (partition/leader_append.cc).
//
// On the broker's loop.
// 1. A journal's size is set at a start, so each process of a peer is asked once.
// 2. The answers are in the store, too: a broker that is away counts with its last one, also when
//    this broker was restarted meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/disk/kv.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "raft/calls.h"

namespace kronika::broker {

class PeerBatchLimits {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    Log& log;
    raft::Calls& calls;
    // The peers that are connected, each with the nonce of its process.
    std::function<std::map<BrokerId, std::uint64_t>()> connected;
  };
  // Reads the store, and begins to ask.
  explicit PeerBatchLimits(Environment environment);
  PeerBatchLimits(const PeerBatchLimits&) = delete;
  PeerBatchLimits& operator=(const PeerBatchLimits&) = delete;

  // None: it has never told this broker.
  std::optional<std::size_t> Of(BrokerId peer) const;
  const std::map<BrokerId, std::size_t>& all() const { return limits_; }

 private:
  void Load();
  void OnTimer();
  void Ask(BrokerId peer, std::uint64_t process);
  void Take(BrokerId peer, std::size_t bytes);

  Environment environment_;
  std::map<BrokerId, std::size_t> limits_;
  std::map<BrokerId, std::uint64_t> asked_;  // the process that has answered, or is being asked
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
