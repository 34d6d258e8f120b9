// LinkStreams: the connections of the further links that end on one loop. It is a shard's
// Transport. FurtherLinks makes the connections on the main loop, and hands them over.
//
// On its loop.
// 1. A lane is up once both ends have repeated the connection's LinkHello.
// 2. The end of each connection that it was given is reported, so that the dialler tries again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/scope.h"
#include "raft/peers/link_hello.h"
#include "raft/peers/peer_tls.h"
#include "raft/peers/socket_peer_stream.h"

namespace kronika::raft {

struct LinkLane {
  BrokerId peer = kNoBroker;
  LinkId link = kMainLink;
  Lane lane = Lane::kLiveness;
  auto operator<=>(const LinkLane&) const = default;
};

struct LinkConnection {
  LinkLane lane;
  std::uint64_t number = 0;  // among all that FurtherLinks has handed over
  std::size_t further_links = 0;
  std::string hello;
  PeerConnection connection;
};

class LinkStreams final : public Transport {
 public:
  using OnEnd = std::function<void(LinkLane lane, std::uint64_t number, bool was_up)>;

  LinkStreams(SocketPlace place, PeerStreamLimits limits, OnEnd on_end)
      : place_(place), limits_(limits), on_end_(std::move(on_end)), scope_(place.loop) {}
  ~LinkStreams() override;

  // In place of the lane's present connection, if it has one.
  void Adopt(LinkConnection given);
  void CloseAll(BrokerId peer);

  void SetHandlers(FrameHandler on_frame, PeerHandler on_peer) override;
  bool Send(BrokerId to, Lane lane, Frame frame) override;
  void Reset(BrokerId peer, LinkId link, Lane lane) override;

 private:
  struct Held {
    std::shared_ptr<SocketPeerStream> stream;
    std::uint64_t number = 0;
    bool up = false;
  };

  // Null if the lane has another connection by now.
  Held* Find(const LinkLane& lane, std::uint64_t number);
  void OnFrame(const LinkLane& lane, Result<Frame> frame);
  void Drop(LinkLane lane, bool damaged = false);

  const SocketPlace place_;
  const PeerStreamLimits limits_;
  const OnEnd on_end_;
  FrameHandler on_frame_;
  PeerHandler on_peer_;
  std::map<LinkLane, Held> lanes_;
  Scope scope_;
};

}  // namespace kronika::raft
