#include "broker/membership/broker_lifecycle.h"

#include <utility>

#include "metadata/controller/broker_states.h"
#include "metadata/controller/moves.h"

namespace kronika::broker {

Status CheckOwnClaim(const metadata::BrokerRegistered& self, const metadata::Image& image) {
  const auto* known = image.FindBroker(self.broker);
  if (!known || known->directory != self.directory) return {};
  return metadata::CheckLives(*known, metadata::ClaimOf(self));
}

Status BrokerLifecycle::CheckNotReplaced(const metadata::Image& image) {
  const auto* self = image.FindBroker(self_.broker);
  if (!self) return {};
  if (self->directory == self_.directory) known_ = true;
  if (!known_ || self->directory == self_.directory) return {};
  return Fail(
      ErrorCode::kFenced,
      fmt::format("broker {} was replaced: the cluster now uses data directory {} instead of {}",
                  self->id.value, self->directory.ToString(), self_.directory.ToString()));
}

void BrokerLifecycle::LogState(const metadata::Image& image) {
  const auto* self = image.FindBroker(self_.broker);
  if (!self || std::exchange(logged_state_, self->state) == self->state) return;
  const std::string why = metadata::WhyItLeadsNothing(image, self->id);
  log_.Info("{}",
            why.empty() ? "this broker is back in service and can lead partitions again" : why);
}

Status BrokerLifecycle::OnRefused(BrokerId by, const std::string& why, const metadata::Image& image,
                                  Instant now) {
  // Whoever waits to join is refused until it is let in.
  if (decommissioned_ || !known_) return {};
  if (!exclusion_.OnRefused(by, metadata::BrokersOf(image.metadata_group.voters), now)) return {};
  return Fail(ErrorCode::kFenced, "this broker is excluded from the cluster: " + why,
              "data directory");
}

Status BrokerLifecycle::OnDecommissioned(const std::string& why, const metadata::Image& image,
                                         bool registered) {
  const auto* self = image.FindBroker(self_.broker);
  const bool saw_it = self && self->state == metadata::BrokerState::kLeaving;
  // deploy/cluster.sh reads the field.
  const std::string text = why + " (broker.state=decommissioned)";
  if (!saw_it || !registered) return Fail(ErrorCode::kFenced, text, "data directory");
  decommissioned_ = true;
  log_.Info("{}", text);
  return {};
}

}  // namespace kronika::broker
