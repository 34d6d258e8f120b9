// See token_owner.h.
#include "tests/sim/mixed/token_owner.h"

#include <fmt/format.h>

#include <iterator>
#include <utility>

#include "broker/controller/admin.h"
#include "proto/controller.pb.h"

namespace kronika::sim {

using metadata::TokenOutcome;

void TokenOwner::Start() {
  if (stopped_) return;
  world_.After(200, 800, [this] { Start(); });
  if (tokens_.empty() || world_.rng.Chance(0.3)) return Create();
  const auto position = static_cast<std::ptrdiff_t>(world_.rng.Below(tokens_.size()));
  Change(std::next(tokens_.begin(), position)->first, world_.rng.Chance(0.3));
}

void TokenOwner::Create() {
  const std::string id = fmt::format("token-{}", ++creations_);
  broker::wire::ChangeToken change;
  change.set_hmac_digest(id);
  change.mutable_create()->set_id(id);
  change.mutable_create()->set_owner("User:owner");
  Send(std::move(change), [this, id](TokenOutcome outcome) {
    if (outcome != TokenOutcome::kDone) return world_.Violation(id + " was refused");
    tokens_.emplace(id, State::kValid);
  });
}

void TokenOwner::Change(const std::string& id, bool revokes) {
  const State before = tokens_.at(id);
  broker::wire::ChangeToken change;
  change.set_hmac_digest(id);
  change.set_period_ms(-1);
  revokes ? change.set_expire(true) : change.set_renew(true);
  if (revokes && before == State::kValid) tokens_.at(id) = State::kMaybeRevoked;
  Send(std::move(change), [this, id, before, revokes](TokenOutcome outcome) {
    State& state = tokens_.at(id);
    const bool existed = outcome == TokenOutcome::kDone;
    if (existed && before == State::kRevoked)
      world_.Violation(id + " is back after its revocation");
    if (!existed && state == State::kValid) world_.Violation(id + " has ended by itself");
    if (revokes) state = State::kRevoked;
    world_.Count(revokes ? "tokens revoked" : "tokens renewed");
  });
}

void TokenOwner::Send(broker::wire::ChangeToken change, Answered answered) {
  const std::vector<SimBroker*> brokers = mixed_.cluster.Responsive();
  if (brokers.empty()) return;
  broker::Broker& asked = brokers[world_.rng.Below(brokers.size())]->broker();
  if (!asked.started()) return;
  asked.admin().Call<broker::op::ChangeToken>(
      {.principal = "User:owner"}, std::move(change), asked.loop().Now() + std::chrono::seconds(20),
      [answered = std::move(answered)](const Result<broker::wire::TokenChanged>& changed) {
        if (changed) answered(static_cast<TokenOutcome>(changed->outcome()));
      });
}

void TokenOwner::Check() {
  if (mixed_.cluster.Failed()) return;
  for (SimBroker* each : mixed_.cluster.Responsive()) {
    if (each->broker().decommissioned()) continue;
    const metadata::ImagePtr image = each->broker().Image();
    for (const auto& [id, state] : tokens_) {
      const auto* token = image->delegation_tokens.Find(id);
      const bool works = token && !(*token)->IsExpiredAt(each->broker().groups().AgreedWallMs());
      if (state != State::kMaybeRevoked && works != (state == State::kValid))
        return world_.Violation(id + (works ? " works after its revocation" : " does not work"));
    }
  }
  world_.Count("tokens compared");
}

void TokenOwner::CheckAfterRecovery() {
  for (auto& [id, state] : tokens_) state = State::kRevoked;
  Check();
}

}  // namespace kronika::sim
