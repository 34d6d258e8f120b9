// ClientSocket: joins a client's socket to its Connection, on the main loop or on a network loop.
// The owner derives from it, and decides when the socket comes and goes.
#pragma once

#include <memory>
#include <optional>

#include "base/net/byte_stream.h"
#include "base/net/socket_stream.h"
#include "broker/net/connection.h"

namespace kronika::broker::net {

class ClientSocket : public ByteStream {
 public:
  void Receive(MutableBytes into) final { socket_->Receive(into, connection_); }
  // TLS may give fewer bytes than have arrived, which would leave a large block half empty.
  std::size_t Arrived() final { return uses_tls_ ? 0 : socket_->Arrived(); }
  bool HasHungUp() final { return socket_ && socket_->HasHungUp(); }
  void Send(std::span<const Bytes> pieces) final { socket_->Send(pieces, connection_); }

 protected:
  explicit ClientSocket(const Peer& peer) : uses_tls_(UsesTls(peer.protocol)) {}

  std::shared_ptr<Connection> connection_;
  std::optional<SocketStream> socket_;  // none during a handshake, or while another loop has it

 private:
  const bool uses_tls_;
};

}  // namespace kronika::broker::net
