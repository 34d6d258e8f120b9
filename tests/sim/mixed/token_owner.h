// TokenOwner: a user who keeps creating, renewing and revoking delegation tokens at any broker.
// Safety rule K14: a token lasts until it is revoked, whatever one broker's clock says; a revoked
// one never returns; and neither a recovery nor its surveys keep any.
//
// One thread. Simulated clients do not log in, so the requests begin behind the Kafka handlers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "metadata/controller/tokens/token_changes.h"
#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::broker::wire {
class ChangeToken;
}

namespace kronika::sim {

class TokenOwner {
 public:
  explicit TokenOwner(MixedCluster& mixed) : mixed_(mixed) {}

  void Start();
  void Stop() { stopped_ = true; }
  // Compares each broker's tokens with what the owner was told.
  void Check();
  void CheckAfterRecovery();

 private:
  enum class State : std::uint8_t { kValid, kMaybeRevoked, kRevoked };
  using Answered = std::function<void(metadata::TokenOutcome)>;

  void Create();
  void Change(const std::string& id, bool revokes);
  // `answered` is called only if the controller's answer arrives.
  void Send(broker::wire::ChangeToken change, Answered answered);

  MixedCluster& mixed_;
  ClientWorld& world_ = mixed_.load.world();
  std::map<std::string, State> tokens_;  // those whose creation was acknowledged, by id
  std::uint64_t creations_ = 0;
  bool stopped_ = false;
};

}  // namespace kronika::sim
