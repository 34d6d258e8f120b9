#include "raft/peers/tls_relay.h"

namespace kronika::raft {

TlsRelay::TlsRelay(SocketPlace place, PeerConnection outer, Descriptor inner, Ended ended)
    : checked_by_(std::move(outer.checked_by)),
      ended_(std::move(ended)),
      outer_(place, std::move(outer.socket), std::move(outer.session),
             {.received = [this](std::size_t count) { Forward(inner_, {inward_.data(), count}); },
              .sent = [this](std::size_t) { inner_.Receive(outward_); },
              .lost = [this] { OnLost(); }}),
      inner_(place, std::move(inner),
             {.received = [this](std::size_t count) { Forward(outer_, {outward_.data(), count}); },
              .sent = [this](std::size_t) { outer_.Receive(inward_); },
              .lost = [this] { OnLost(); }}) {}

void TlsRelay::Start() {
  outer_.Receive(inward_);
  inner_.Receive(outward_);
}

void TlsRelay::Close() {
  outer_.Close();
  inner_.Close();
}

void TlsRelay::Forward(SocketStream& to, Bytes bytes) {
  to.Send(std::span(&bytes, 1), shared_from_this());
}

void TlsRelay::OnLost() {
  const auto keep_alive = shared_from_this();
  Close();
  ended_(outer_.TlsFailure());
}

}  // namespace kronika::raft
