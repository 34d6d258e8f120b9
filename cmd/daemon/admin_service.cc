// See admin_service.h.
#include "cmd/daemon/admin_service.h"

#include "broker/kafka/login/freshness.h"
#include "broker/node/broker.h"

namespace kronika::cmd {

using broker::admin::HttpAnswer;
using broker::admin::HttpRequest;

broker::admin::GuardOptions GuardOptionsOf(const config::Options& options) {
  const auto settings = metadata::ResolveBrokerSettings(options.broker_defaults);
  return {.has_security = options.HasSecurity(),
          .login_required = options.admin_login == config::AdminLogin::kRequired,
          .super_users = options.super_users,
          .principal_rules = options.tls_principal_rules,
          .failure_delay = std::chrono::milliseconds(settings.failed_login_delay_ms)};
}

broker::admin::KnownRights RightsKnownTo(const broker::Broker& broker) {
  if (!broker.started()) return {};
  const auto age = broker.MetadataAge();
  return {
      .image = broker.Image(), .caught_up = age.has_value(), .fresh = broker::IsFreshEnough(age)};
}

AdminService::AdminService(Parts parts, const config::Options& options)
    : parts_(parts),
      guard_({.loop = parts.broker.loop(),
              .crypto = parts.crypto,
              .audit = parts.broker.audit(),
              .known = [this] { return RightsKnownTo(parts_.broker); },
              .admitted = [this](const HttpRequest& request) { return Route(request); }},
             GuardOptionsOf(options)) {}

HttpAnswer AdminService::Route(const HttpRequest& request) const {
  return parts_.router.Answer(
      request, [this](const HttpRequest& asked) { return parts_.services.Answer(asked); });
}

}  // namespace kronika::cmd
