// See peer_security.h.
#include "cmd/daemon/peer_security.h"

#include <algorithm>
#include <utility>

#include "metadata/image/image.h"

namespace kronika::cmd {
namespace {

using broker::admin::MetricFamily;
using broker::admin::MetricType;

constexpr MetricFamily kStep{
    "kronika_peer_tls_step", MetricType::kGauge,
    "Inter-broker TLS mode (peer_tls): 0 off, 1 accept, 2 dial, 3 require."};
constexpr MetricFamily kSafe{"kronika_peer_tls_next_step_safe", MetricType::kGauge,
                             "1 if peer_tls can advance to its next mode; 0 if that could "
                             "disconnect this broker from another."};
constexpr MetricFamily kPlain{"kronika_peer_plain_connections", MetricType::kGauge,
                              "Inter-broker connections without TLS."};
constexpr MetricFamily kRefused{"kronika_peer_callers_refused_total", MetricType::kCounter,
                                "Connections to the inter-broker port that were rejected before "
                                "they identified themselves as a broker."};
constexpr MetricFamily kGrpc{"kronika_peer_grpc_connections", MetricType::kGauge,
                             "Inter-broker connections that use gRPC."};

raft::PeerTlsStep StepOf(config::PeerTls value) {
  switch (value) {
    case config::PeerTls::kOff:
      return raft::PeerTlsStep::kOff;
    case config::PeerTls::kAccept:
      return raft::PeerTlsStep::kAccept;
    case config::PeerTls::kDial:
      return raft::PeerTlsStep::kDial;
    case config::PeerTls::kRequire:
      return raft::PeerTlsStep::kRequire;
  }
  std::unreachable();
}

}  // namespace

raft::PeerTlsOptions PeerTlsOptionsOf(const config::Options& options, const Uuid& cluster) {
  return {.step = StepOf(options.peer_tls),
          .files = {.certificate = options.peer_tls_certificate,
                    .key = options.peer_tls_key,
                    .authority = options.peer_tls_authority},
          .cluster = cluster.ToString()};
}

raft::TransportChoice TransportChoiceOf(config::PeerTransport value) {
  switch (value) {
    case config::PeerTransport::kSockets:
      return raft::TransportChoice::kSockets;
    case config::PeerTransport::kAcceptGrpc:
      return raft::TransportChoice::kAcceptGrpc;
    case config::PeerTransport::kGrpc:
      return raft::TransportChoice::kGrpc;
  }
  std::unreachable();
}

bool KeepsOtherUsersOut(const config::Options& options, const metadata::Image* image) {
  if (!options.peer_listener.loopback() || options.peer_tls == config::PeerTls::kRequire ||
      std::ranges::contains(options.allow_insecure_on, "peer"))
    return false;
  return options.HasSecurity() ||
         (image != nullptr && image->rights == metadata::RightsMode::kEnforce);
}

void CollectPeerTransport(broker::admin::MetricsText& out, const raft::PeerTransport& transport) {
  const raft::PeerTlsState state = transport.TlsState();
  out.Single(kStep, std::to_underlying(state.step));
  out.Single(kSafe, state.next_step_safe ? 1 : 0);
  out.Single(kPlain, static_cast<double>(state.plain_connections));
  out.Single(kRefused, static_cast<double>(state.callers_refused));
  out.Single(kGrpc, static_cast<double>(transport.GrpcLanes()));
}

}  // namespace kronika::cmd
