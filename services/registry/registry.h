// Registry: the schema registry as a service of the broker (README.md).
//
// Called on the broker's loop. Without `schema_registry_listener` it has no port and no threads.
#pragma once

#include <array>
#include <memory>
#include <optional>

#include "base/log.h"
#include "broker/model/schema_source.h"
#include "client/registry/registry_transport.h"
#include "services/host/service.h"
#include "services/registry/http_port.h"

namespace kronika::broker {
class Broker;
}

namespace kronika::registry {

class Follower;
class Scheduler;

class Registry final : public host::Service, public broker::SchemaSource {
 public:
  // All of it outlives the registry.
  struct Parts {
    broker::Broker& broker;
    Log& log;
    std::optional<HttpPort::Setup> port;  // none: the registry is off
    std::size_t schema_bytes_max = 0;     // of all stored schemas
    std::string_view version;
    std::string_view commit;
  };

  Registry(const host::Environment& environment, Parts parts);
  ~Registry() override;

  bool is_on() const { return parts_.port.has_value(); }
  // Before Start(). As HttpServer::Open().
  Status Listen();
  void Start() override;
  void Stop() override;
  void Collect(broker::admin::MetricsText& out) const override;
  // For the health report: what follows "the schema registry". Empty if all is well.
  std::string Problem() const;

  // The REST API with the caller's rights, for other services' threads. Empty if it is off.
  client::RegistryTransport ClientFor(metadata::Caller caller);

  // Only while it is on.
  std::shared_ptr<const broker::SchemaTable> table() const override;
  void Confirm(Callback<void> done) override;
  bool enforces_acls() const override;

 private:
  void Serve(HttpCall call, std::move_only_function<void(Reply)> respond);

  const Parts parts_;
  std::unique_ptr<Follower> follower_;
  std::unique_ptr<Scheduler> scheduler_;
  std::unique_ptr<HttpPort> port_;
  bool started_ = false;
  std::array<std::uint64_t, 3> responses_{};  // 2xx, 4xx, 5xx
};

}  // namespace kronika::registry
