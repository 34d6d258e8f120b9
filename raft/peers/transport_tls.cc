// What TLS adds to the transport; see peer_transport.h.
#include "raft/peers/transport_impl.h"

#include "base/plural.h"

namespace kronika::raft {

Status PeerTransportImpl::OpenTls() {
  const PeerTlsStep step = options_.tls.step;
  if (step == PeerTlsStep::kOff) return {};
  auto tls = PeerTls::Open(loop_, log_, options_.self, options_.tls, [this] { CloseDistrusted(); });
  if (!tls) return std::unexpected(std::move(tls).error());
  tls_ = std::move(*tls);
  if (step == PeerTlsStep::kRequire) {
    log_.Info("peer_tls is 'require': inter-broker connections must use mTLS");
    return {};
  }
  log_.Warn(
      "peer_tls is '{}': the inter-broker port accepts connections without a certificate until it "
      "is set to 'require'",
      step == PeerTlsStep::kAccept ? "accept" : "dial");
  next_step_ = std::make_unique<NextStep>(loop_, log_, *tls_, [this] { return LanesByPeer(); });
  return {};
}

// A stream lives for months: without this, a key that was stolen would outlast its authority.
void PeerTransportImpl::CloseDistrusted() {
  std::size_t closed = grpc_.CloseDistrusted(*tls_);
  for (const StreamPtr& stream : streams_) {
    if (!stream->checked_by || tls_->StillTrusts(*stream->checked_by)) continue;
    stream->Close();
    ++closed;
  }
  for (const BrokerId peer : links_->FindDistrusted()) Reset(peer, kMainLink, Lane::kLiveness);
  if (closed > 0)
    log_.Info("a CA was removed from peer_tls_authority; reopening {}",
              Plural(closed, "inter-broker connection"));
}

bool PeerTransportImpl::MatchesCertificate(const PeerStream& stream, const PeerHello& hello) const {
  if (!stream.encrypted()) return options_.tls.step != PeerTlsStep::kRequire;
  return hello.broker == stream.certified && hello.cluster_id == options_.tls.cluster;
}

std::vector<PeerLanes> PeerTransportImpl::LanesByPeer() const {
  std::vector<PeerLanes> out;
  for (const auto& [peer, contact] : contacts_) {
    PeerLanes lanes{.peer = peer, .address = contact.Describe().address};
    for (Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp}) {
      const auto found = lanes_.find({peer, lane});
      if (found == lanes_.end() || !found->second.up) continue;
      ++(found->second.up->encrypted() ? lanes.encrypted : lanes.plain);
    }
    if (contact.known() || lanes.plain + lanes.encrypted > 0) out.push_back(std::move(lanes));
  }
  return out;
}

PeerTlsState PeerTransportImpl::TlsState() const {
  PeerTlsState out{.step = options_.tls.step,
                   .next_step_safe = !next_step_ || next_step_->safe(),
                   .callers_refused = callers_->refused()};
  for (const PeerLanes& lanes : LanesByPeer())
    out.plain_connections += static_cast<std::size_t>(lanes.plain);
  return out;
}

}  // namespace kronika::raft
