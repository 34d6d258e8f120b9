// AdminService: what answers a broker's admin port.
//
//   request ──▶ guard ──▶ router ──▶ a handler, or a service
//
// On the broker's loop; it lives as long as the loop turns.
#pragma once

#include "broker/admin/guard.h"
#include "broker/admin/router.h"
#include "cmd/services/host/service_host.h"
#include "config/options.h"

namespace kronika {
class CryptoPool;
}

namespace kronika::cmd {

// What the guards of the admin port and of the schema registry go by.
broker::admin::GuardOptions GuardOptionsOf(const config::Options& options);
broker::admin::KnownRights RightsKnownTo(const broker::Broker& broker);

class AdminService {
 public:
  // All of it outlives the service.
  struct Parts {
    broker::Broker& broker;
    const broker::admin::Router& router;
    CryptoPool& crypto;
    host::ServiceHost& services;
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
  broker::admin::HttpAnswer Route(const broker::admin::HttpRequest& request) const;

  const Parts parts_;
  broker::admin::Guard guard_;
};

}  // namespace kronika::cmd
