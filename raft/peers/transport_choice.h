// How a broker dials the others, and what it accepts: the node file's peer_transport.
#pragma once

#include <cstdint>

namespace kronika::raft {

// Callers on sockets are always accepted. Brokers whose values are neighbours reach each other in
// both directions.
enum class TransportChoice : std::uint8_t {
  kSockets,     // dials sockets, refuses gRPC
  kAcceptGrpc,  // dials sockets, accepts gRPC
  kGrpc,        // dials gRPC, accepts gRPC
};

}  // namespace kronika::raft
