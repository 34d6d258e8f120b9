// TlsRelay: ends the TLS of one connection, for a library that takes only plain sockets.
//
//   peer ══ TLS ══ relay ── socket pair ── library
//
// On the loop.
// 1. Each direction has one buffer, and reads again when that is written. So a slow reader slows
//    the writer at the other end, as it would without the relay.
// 2. When either side ends, both are closed.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>

#include "base/net/socket_stream.h"
#include "raft/peers/peer_tls.h"

namespace kronika::raft {

class TlsRelay : public std::enable_shared_from_this<TlsRelay> {
 public:
  // Gets what TLS found wrong, if anything. Not called after Close().
  using Ended = std::function<void(std::string tls_failure)>;

  // `inner` is one end of a socket pair; the library gets the other.
  TlsRelay(SocketPlace place, PeerConnection outer, Descriptor inner, Ended ended);

  // Once.
  void Start();
  void Close();

  const TlsContext& checked_by() const { return *checked_by_; }

 private:
  using Buffer = std::array<std::byte, 128 << 10>;

  void Forward(SocketStream& to, Bytes bytes);
  void OnLost();

  const std::shared_ptr<const TlsContext> checked_by_;
  const Ended ended_;
  Buffer inward_;
  Buffer outward_;
  SocketStream outer_;
  SocketStream inner_;
};

}  // namespace kronika::raft
