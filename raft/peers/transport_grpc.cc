// When the transport speaks gRPC, and when it stops; see peer_transport.h.
#include <algorithm>

#include "raft/peers/transport_impl.h"

namespace kronika::raft {
namespace {

constexpr auto kVersionCheckEvery = std::chrono::seconds(1);

}  // namespace

// No stranger may start gRPC inside a broker that has no use for it.
Status PeerTransportImpl::AcceptGrpc(PeerConnection connected) {
  if (options_.choice == TransportChoice::kSockets) {
    if (!on_frame_) return {};  // nobody knows the cluster yet, and the caller tries again
    if (!options_.may_hold_older_brokers()) {
      return Fail(
          ErrorCode::kUnsupported,
          "it uses gRPC, but peer_transport is 'sockets' on this broker; set 'accept_grpc', or "
          "upgrade the connecting broker if it supports only metadata version 1");
    }
  }
  if (next_step_ && connected.session) next_step_->OnHandshake(connected.certified);
  return grpc_.Accept(std::move(connected));
}

// Else whoever called while the metadata version was 1, or not known yet, would keep its
// connection.
void PeerTransportImpl::StopGrpcAfterUpgrade() {
  if (options_.may_hold_older_brokers()) {
    scope_.RunAfter(kVersionCheckEvery, [this] { StopGrpcAfterUpgrade(); });
    return;
  }
  grpc_.Stop();
  for (auto& [key, lane] : lanes_) {
    for (const StreamPtr& stream : {lane.up, lane.dialling}) {
      if (stream && stream->over_grpc) OnEnd(stream);
    }
    lane.by_grpc = false;
    // The end of a stream that had left its lane went with gRPC.
    DialAfter(key, Duration{});
  }
}

std::size_t PeerTransportImpl::GrpcLanes() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      lanes_, [](const auto& entry) { return entry.second.up && entry.second.up->over_grpc; }));
}

// A broker of an earlier release answered: at the same address again, in its language.
void PeerTransportImpl::DialByGrpc(Key key) {
  LaneState& lane = lanes_[key];
  lane.dialling.reset();
  lane.by_grpc = true;
  --lane.attempts;
  Dial(key);
}

}  // namespace kronika::raft
