// NextStep: whether a broker at `peer_tls: accept` or `dial` would still reach every peer one step
// further. It tells the log, and a metric asks it. On the loop.
//
// 1. At `accept` the lanes are plain and say nothing of the certificates. So each peer is tried
//    with a handshake that carries nothing; one that the peer began counts as well.
// 2. At `dial` every lane to every peer has to be up with TLS.
// 3. A peer that is away makes no step safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "raft/peers/peer_tls.h"
#include "raft/peers/socket.h"

namespace kronika::raft {

struct PeerLanes {
  BrokerId peer = kNoBroker;
  std::string address = {};
  int plain = 0;  // lanes that are up
  int encrypted = 0;
};

class NextStep {
 public:
  // `tls` outlives this object.
  NextStep(Loop& loop, Log& log, PeerTls& tls, std::function<std::vector<PeerLanes>()> peers);
  ~NextStep() { loop_.Cancel(timer_); }
  NextStep(const NextStep&) = delete;
  NextStep& operator=(const NextStep&) = delete;

  bool safe() const { return Obstacle().empty(); }
  void OnHandshake(BrokerId peer) { trials_[peer].passed = loop_.Now(); }
  // The peer may have other settings now.
  void OnReconnected(BrokerId peer);

 private:
  struct Trial {
    bool running = false;
    Instant due;
    std::optional<Instant> passed;
    std::string failure;
  };

  void Tick();
  void Try(BrokerId peer, const std::string& address);
  void EndTrial(BrokerId peer, std::string failure);
  // Empty if there is none.
  std::string Obstacle() const;
  std::string ObstacleAt(const PeerLanes& lanes) const;

  Loop& loop_;
  Log& log_;
  PeerTls& tls_;
  const std::function<std::vector<PeerLanes>()> peers_;
  std::map<BrokerId, Trial> trials_;
  std::optional<std::string> told_;
  std::optional<std::string> seen_;  // at the last tick
  TimerId timer_;
  Dialler dialler_{loop_};
};

}  // namespace kronika::raft
