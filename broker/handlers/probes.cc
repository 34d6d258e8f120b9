// The probes of liveness and readiness; see handlers.h.
#include <utility>

#include "broker/handlers/handlers.h"
#include "broker/recovery/survivor.h"

namespace kronika::broker {

api::Readiness Handlers::Ready() const {
  if (stopping_) return {.ready = false, .reason = "stopping"};
  if (std::string reason = broker().readiness().NotReadyReason(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  if (!parts_.server.serving()) return {.ready = false, .reason = "the listeners are not open yet"};
  if (std::string reason = broker().readiness().AwaitedLeader(); !reason.empty())
    return {.ready = false, .reason = std::move(reason)};
  return {.ready = true, .reason = broker().readiness().UnreachedPeers()};
}

api::Readiness Handlers::CaughtUp() {
  Broker& self = broker();
  // From then on only its own state counts, and not a quorum that others have ended.
  const bool settled = catch_up_ && catch_up_->awaited().empty() && !stopping_ &&
                       !self.decommissioned() && self.survivor().WhyHeld().empty() &&
                       !self.fitness().own().Hangs();
  if (settled) return {.ready = true};
  if (api::Readiness now = Ready(); !now.ready) return now;
  if (!catch_up_) {
    catch_up_.emplace(CatchUpWait::Environment{
        self.loop(), self.groups().calls(), self.leadership(), self.shards().partitions(),
        self.config().self.broker, [&self] { return self.Image(); }});
  }
  return {.ready = catch_up_->awaited().empty(), .reason = catch_up_->awaited()};
}

void ServeProbes(Handlers& handlers) {
  using enum Handlers::Requires;
  handlers.Serve(admin::route::kLive, kNothing,
                 [](Handlers&, const auto& call) { call.respond(api::Readiness{.ready = true}); });
  handlers.Serve(admin::route::kReady, kNothing,
                 [](Handlers& self, const auto& call) { call.respond(self.Ready()); });
  handlers.Serve(admin::route::kCaughtUp, kNothing,
                 [](Handlers& self, const auto& call) { call.respond(self.CaughtUp()); });
}

}  // namespace kronika::broker
