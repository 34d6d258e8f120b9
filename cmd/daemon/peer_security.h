// TLS between brokers as the daemon needs it: from the node file, and to the metrics.
//
// Pure; the broker's loop.
#pragma once

#include "broker/model/metrics.h"
#include "config/options.h"
#include "raft/peers/peer_tls_options.h"

namespace kronika::cmd {

raft::PeerTlsOptions PeerTlsOptionsOf(const config::Options& options, const Uuid& cluster);
void CollectPeerTls(broker::admin::MetricsText& out, const raft::PeerTlsState& state);

}  // namespace kronika::cmd
