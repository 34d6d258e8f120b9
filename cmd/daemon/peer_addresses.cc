#include "cmd/daemon/peer_addresses.h"

#include <fmt/format.h>

#include <algorithm>

namespace kronika::cmd {
namespace {

std::vector<KnownAddress> FoundingAddresses(const metadata::Identity& identity) {
  std::vector<KnownAddress> out;
  for (const auto& voter : identity.voters) out.push_back({voter.broker, voter.peer});
  for (const auto& contact : identity.contacts) out.push_back({contact.broker, contact.peer});
  return out;
}

// As the founding text has it; null if it does not say.
std::optional<HostPort> FoundingAddressOf(BrokerId broker, const metadata::Identity& identity) {
  for (const auto& known : FoundingAddresses(identity)) {
    if (known.broker == broker) return known.address;
  }
  return std::nullopt;
}

bool InClusterPeers(const config::Options& options) {
  return std::ranges::find(options.cluster_peers, options.node_id, &config::Peer::broker) !=
         options.cluster_peers.end();
}

}  // namespace

std::vector<KnownAddress> PeerAddressesOf(const config::Options& options,
                                          const metadata::Identity& identity) {
  std::vector<KnownAddress> out = FoundingAddresses(identity);
  for (const auto& peer : options.cluster_peers)
    out.push_back({peer.broker, peer.address, raft::AddressFrom::kNodeFile});
  std::erase_if(out, [&](const KnownAddress& known) { return known.broker == options.node_id; });
  return out;
}

Result<HostPort> OwnPeerAddress(const config::Options& options,
                                const metadata::Identity& identity) {
  const HostPort told = options.PeerAddress();
  if (!told.wildcard()) return told;
  const auto founding = FoundingAddressOf(options.node_id, identity);
  if (founding && !founding->wildcard()) return HostPort{.host = founding->host, .port = told.port};
  for (const auto& listener : options.advertised_listeners) {
    const HostPort& clients = listener.address;
    if (!clients.wildcard() && !clients.loopback())
      return HostPort{.host = clients.host, .port = told.port};
  }
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("peer_listener: other brokers cannot connect to {}; add {}@HOST:PORT to "
                          "cluster_peers, the address under which they reach this broker",
                          told.Describe(), options.node_id.value));
}

std::optional<std::string> WhyOutOfReach(const config::Options& options,
                                         const metadata::Identity& identity) {
  const auto founding = FoundingAddressOf(options.node_id, identity);
  const bool meant_for_others = founding && !founding->loopback() &&
                                !PeerAddressesOf(options, identity).empty() &&
                                !InClusterPeers(options);
  if (!meant_for_others || !options.peer_listener.loopback()) return std::nullopt;
  return fmt::format(
      "other brokers connect to this broker at {}, but it listens on {}, which only this machine "
      "can reach: set 'peer_listener: 0.0.0.0:{}' in the node configuration file, with 'peer_tls: "
      "require' or "
      "'allow_insecure: true'",
      founding->Describe(), options.peer_listener.Describe(), founding->port);
}

}  // namespace kronika::cmd
