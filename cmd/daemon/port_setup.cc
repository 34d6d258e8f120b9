// See port_setup.h.
#include "cmd/daemon/port_setup.h"

#include <algorithm>

#include "cmd/daemon/admin_service.h"

namespace kronika::cmd {
namespace {

// The registry's share of the descriptors for client connections.
std::size_t RegistryConnections(const config::Options& options, const DescriptorShares& shares) {
  if (!options.schema_registry_listener) return 0;
  return std::clamp<std::size_t>(shares.clients / 8, 16, 1024);
}

}  // namespace

broker::ServerOptions ServerOptionsOf(const config::Options& options,
                                      const metadata::BrokerSettings& settings,
                                      const DescriptorShares& descriptors) {
  broker::ServerOptions out{
      .memory = broker::net::RequestMemoryOptions::Dividing(
          static_cast<std::size_t>(settings.request_memory_bytes_max)),
      .connections_max = descriptors.clients - RegistryConnections(options, descriptors),
      .admin = {.host = options.admin_listener.host, .port = options.admin_listener.port}};
  out.produce_delay_max = std::chrono::milliseconds(settings.fair_produce_delay_ms);
  out.sasl_mechanisms = options.sasl_mechanisms;
  out.plain_without_tls = options.sasl_plain_without_tls;
  out.super_users = options.super_users;
  out.newcomers = {.time_max = std::chrono::seconds(options.login_limits.timeout_seconds),
                   .per_host_max = options.login_limits.per_address,
                   .rate_per_host_max = options.login_limits.rate_per_address};
  out.admin.encrypted = options.admin_tls;
  if (!options.tls_client_authority.empty()) out.admin.client_auth = ClientAuth::kRequested;
  for (const auto& listener : options.listeners) {
    out.listeners.push_back(
        {.name = listener.name,
         .host = listener.address.host,
         .port = listener.address.port,
         .limits = {.frame_bytes_max = static_cast<std::size_t>(settings.request_bytes_max),
                    .login_bytes_max = static_cast<std::size_t>(settings.login_bytes_max)},
         .connections_max = static_cast<std::size_t>(settings.connections_max),
         .connections_per_host_max = static_cast<std::size_t>(settings.connections_per_address_max),
         .idle_max = std::chrono::milliseconds(settings.connection_idle_ms_max),
         .accept_rate_max = static_cast<std::size_t>(settings.connection_rate_max),
         .protocol = options.ProtocolOf(listener.name),
         .client_auth = options.ClientAuthOf(listener.name),
         .principal_rules = options.tls_principal_rules});
  }
  return out;
}

std::optional<registry::HttpPort::Setup> RegistryPortOf(const config::Options& options,
                                                        const DescriptorShares& shares,
                                                        const RegistrySurroundings& around) {
  const auto& address = options.schema_registry_listener;
  if (!address) return std::nullopt;
  return registry::HttpPort::Setup{
      .place = {.io = &around.loop.context(),
                .loop = &around.loop,
                .crypto = &around.crypto,
                .tls = around.tls},
      .server = {.host = address->host,
                 .port = address->port,
                 .connections_max = RegistryConnections(options, shares),
                 .encrypted = options.admin_tls,
                 .client_auth = options.tls_client_authority.empty() ? ClientAuth::kNone
                                                                     : ClientAuth::kRequested},
      .guard = GuardOptionsOf(options, HttpPortKind::kRegistry),
      .known = [&broker = around.broker] { return RightsKnownTo(broker); },
      .token_keys = BearerKeysOf(options, around.oauth_keys)};
}

}  // namespace kronika::cmd
