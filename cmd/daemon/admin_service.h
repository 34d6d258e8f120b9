// AdminService: what answers a broker's admin port.
//
//   request ──▶ guard ──▶ router ──▶ a handler, or a service
//
// On the broker's loop; it lives as long as the loop turns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/rarely.h"
#include "broker/admin/guard.h"
#include "broker/admin/router.h"
#include "broker/admin/sasl_logins.h"
#include "config/options.h"
#include "services/host/service_host.h"

namespace kronika {
class CryptoPool;
}

namespace kronika::cmd {

// What the guards of the admin port and of the schema registry go by. It may wait for DNS.
enum class HttpPortKind : std::uint8_t { kAdmin, kRegistry };
broker::admin::GuardOptions GuardOptionsOf(const config::Options& options, HttpPortKind port);
// Null unless OAUTHBEARER is enabled.
broker::KeySource* BearerKeysOf(const config::Options& options, broker::KeySource* keys);
broker::admin::KnownRights RightsKnownTo(const broker::Broker& broker);

class AdminService {
 public:
  // All of it outlives the service.
  struct Parts {
    broker::Broker& broker;
    const broker::admin::Router& router;
    CryptoPool& crypto;
    host::ServiceHost& services;
    Log& log;
    broker::KeySource* oauth_keys = nullptr;
    broker::KerberosAcceptor* kerberos = nullptr;
  };

  AdminService(Parts parts, const config::Options& options);
  ~AdminService() = default;
  AdminService(const AdminService&) = delete;
  AdminService& operator=(const AdminService&) = delete;

  broker::admin::HttpAnswer Answer(const broker::admin::HttpRequest& request) {
    return guard_.Answer(request);
  }
  void OnHandshakeFailed(const std::string& address, const Error& why) const {
    guard_.TraceHandshake(address, why);
  }

 private:
  broker::admin::HttpAnswer Route(const broker::admin::HttpRequest& request);
  // Replaces a probe's reason, which names brokers and topics, and writes it to the log instead.
  broker::admin::HttpAnswer Conceal(broker::admin::HttpAnswer probe);
  const broker::Realm* LoginRealm();

  const Parts parts_;
  const config::Options& options_;
  std::optional<broker::Services> services_;  // once the broker has started
  std::optional<broker::Realm> realm_;
  std::string logged_probe_;
  Rarely probe_lines_{std::chrono::seconds(5)};
  broker::admin::SaslLogins sasl_;
  broker::admin::Guard guard_;
};

}  // namespace kronika::cmd
