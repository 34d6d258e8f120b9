// Transport and TLS between brokers as the daemon needs them: from the node file, and to the
// metrics.
//
// Pure; the broker's loop.
#pragma once

#include "broker/model/metrics.h"
#include "config/options.h"
#include "raft/peers/peer_transport.h"

namespace kronika::metadata {
class Image;
}

namespace kronika::cmd {

raft::PeerTlsOptions PeerTlsOptionsOf(const config::Options& options, const Uuid& cluster);
raft::TransportChoice TransportChoiceOf(config::PeerTransport value);
// Whether a peer port on loopback is closed to other users of this machine, who might otherwise get
// more than the listeners give them. `image` is null while it is not known.
bool KeepsOtherUsersOut(const config::Options& options, const metadata::Image* image);
void CollectPeerTransport(broker::admin::MetricsText& out, const raft::PeerTransport& transport);

}  // namespace kronika::cmd
