// Turns the node file into the setup of the Kafka listeners and the HTTP ports.
//
// Main thread, before the loop runs.
#pragma once

#include <optional>

#include "base/runtime/asio_loop.h"
#include "broker/node/server.h"
#include "cmd/daemon/process/descriptors.h"
#include "config/options.h"
#include "services/registry/http_port.h"

namespace kronika::broker {
class Broker;
}

namespace kronika::cmd {

// All of it outlives the registry.
struct RegistrySurroundings {
  AsioLoop& loop;
  CryptoPool& crypto;
  const broker::Broker& broker;
  const TlsReloader* tls = nullptr;
  broker::KeySource* oauth_keys = nullptr;
};

broker::ServerOptions ServerOptionsOf(const config::Options& options,
                                      const metadata::BrokerSettings& settings,
                                      const DescriptorShares& descriptors);

// None while the registry is off.
std::optional<registry::HttpPort::Setup> RegistryPortOf(const config::Options& options,
                                                        const DescriptorShares& shares,
                                                        const RegistrySurroundings& around);

}  // namespace kronika::cmd
