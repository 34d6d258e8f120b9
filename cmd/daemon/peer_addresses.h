// Where the brokers of a cluster find each other before the metadata log says so: the node file's
// cluster_peers and the founding text.
//
// Pure; main thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/options.h"
#include "metadata/identity/identity.h"
#include "raft/wire/peer_contact.h"

namespace kronika::cmd {

struct KnownAddress {
  BrokerId broker = kNoBroker;
  HostPort address;
  raft::AddressFrom from = raft::AddressFrom::kFounding;
};

// Of the other brokers.
std::vector<KnownAddress> PeerAddressesOf(const config::Options& options,
                                          const metadata::Identity& identity);

// What others are told of this broker: its own entry in cluster_peers, else peer_listener, whose
// host is the founding text's where only a wildcard is listened on, or the one that clients are
// sent to. kInvalidArgument: nobody says.
Result<HostPort> OwnPeerAddress(const config::Options& options, const metadata::Identity& identity);

// One sentence if other machines' brokers were told an address of this one and it listens to its
// own machine only.
std::optional<std::string> WhyOutOfReach(const config::Options& options,
                                         const metadata::Identity& identity);

}  // namespace kronika::cmd
