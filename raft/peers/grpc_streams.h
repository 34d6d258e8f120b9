// GrpcStreams: streams of the service kronika.Peer (proto/peer.proto), dialled and accepted.
//
// On the loop. gRPC is given connected sockets: its own listener never accepts again after it once
// ran out of descriptors.
#pragma once

#include <memory>
#include <string>

#include "base/descriptor.h"
#include "base/loop.h"
#include "raft/peers/peer_stream.h"

namespace kronika::raft {

class GrpcStreams {
 public:
  // `certified` is that of all its streams.
  static Result<std::unique_ptr<GrpcStreams>> Start(Loop& loop, PeerStreamEvents events,
                                                    PeerStreamLimits limits, BrokerId certified);
  // Ends all streams; nothing is told any more.
  virtual ~GrpcStreams() = default;

  // Of a peer that called: its stream shows itself by its hello.
  virtual void Accept(Descriptor connected) = 0;
  // `authority` is host:port, as it was dialled.
  virtual PeerStreamPtr Dial(Descriptor connected, const std::string& authority) = 0;
};

}  // namespace kronika::raft
