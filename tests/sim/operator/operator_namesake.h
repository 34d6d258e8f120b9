// Namesake: a second process with a broker's id, which somebody formatted and started by mistake.
//
// The simulated network has one place for each id, so this one is only what it says of itself: its
// hello comes to every broker twice a second, as a stream would begin with it. A broker that takes
// it would let it in. One thread.
#pragma once

#include <functional>

#include "base/fake/sim_loop.h"
#include "metadata/identity/identity.h"
#include "raft/wire/peer_hello.h"
#include "tests/sim/operator/operator_model.h"

namespace kronika::sim {

class Namesake {
 public:
  using Knock = std::function<void(const raft::PeerHello& hello)>;

  // `stale`: formatted as a broker that the cluster has, without --replace.
  Namesake(SimScheduler& scheduler, metadata::Identity identity, bool stale, Knock knock);

  // A process begins, or ends and begins anew.
  void Start(std::uint64_t process_nonce);
  Applicant applicant() const { return {identity_.broker, identity_.directory, stale_}; }

 private:
  void KnockAgain();

  SimLoop loop_;
  metadata::Identity identity_;
  const bool stale_;
  const Knock knock_;
};

}  // namespace kronika::sim
