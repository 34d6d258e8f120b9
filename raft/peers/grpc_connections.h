// GrpcConnections: hands connections with other brokers to gRPC, those with TLS through a relay.
// On the loop.
//
// 1. A broker that never calls Start() runs none of gRPC's threads.
// 2. A stream is certified as the connection that carries it is. No header of HTTP/2 is believed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "raft/peers/grpc_streams.h"
#include "raft/peers/tls_relay.h"

namespace kronika::raft {

class GrpcConnections {
 public:
  GrpcConnections(SocketPlace place, PeerStreamEvents events, PeerStreamLimits limits)
      : place_(place), events_(std::move(events)), limits_(limits) {}
  // No `end` is reported for the streams.
  ~GrpcConnections();

  // gRPC ends the process if it finds no descriptors at its start, so who will need it starts it
  // early.
  Status Start() { return Serve(kNoBroker); }
  // Its streams show themselves by their hellos.
  Status Accept(PeerConnection connected);
  Result<PeerStreamPtr> Dial(PeerConnection connected, const std::string& authority);
  // Closes the connections that an authority has vouched for which `tls` trusts no more; how many.
  std::size_t CloseDistrusted(const PeerTls& tls);

 private:
  // Makes streams_[certified], unless it is there.
  Status Serve(BrokerId certified);
  // The socket for gRPC. `dialled` is told why TLS ended.
  Result<Descriptor> Decrypt(PeerConnection connected,
                             std::shared_ptr<std::weak_ptr<PeerStream>> dialled);

  const SocketPlace place_;
  const PeerStreamEvents events_;
  const PeerStreamLimits limits_;
  // gRPC does not say which connection a stream came by. So each broker that shows a certificate
  // has a server of its own; kNoBroker's is for connections without TLS.
  std::map<BrokerId, std::unique_ptr<GrpcStreams>> streams_;
  std::map<std::uint64_t, std::shared_ptr<TlsRelay>> relays_;
  std::uint64_t last_relay_ = 0;
};

}  // namespace kronika::raft
