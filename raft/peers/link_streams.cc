// See link_streams.h.
#include "raft/peers/link_streams.h"

#include <utility>
#include <vector>

namespace kronika::raft {
namespace {

constexpr Duration kLinkHelloPatience = std::chrono::seconds(3);

}  // namespace

LinkStreams::~LinkStreams() {
  scope_.End();
  for (const auto& [lane, held] : lanes_) held.stream->Close();
}

void LinkStreams::SetHandlers(FrameHandler on_frame, PeerHandler on_peer) {
  on_frame_ = std::move(on_frame);
  on_peer_ = std::move(on_peer);
}

void LinkStreams::Adopt(LinkConnection given) {
  const LinkLane lane = given.lane;
  const std::uint64_t number = given.number;
  Drop(lane);
  if (!on_frame_) return on_end_(lane, number, false);
  auto hello = [=, this, expected = given.hello, further_links = given.further_links](
                   const PeerStreamPtr&, const Slice& message) {
    Held* held = Find(lane, number);
    if (held == nullptr) return;
    if (AsText(message.bytes()) != expected) return Drop(lane);
    held->up = true;
    on_peer_({.peer = lane.peer,
              .lane = lane.lane,
              .up = true,
              .link = lane.link,
              .further_links = further_links});
  };
  auto frame = [=, this](const PeerStreamPtr&, Result<Frame> read) {
    if (Find(lane, number) != nullptr) OnFrame(lane, std::move(read));
  };
  auto end = [=, this](const PeerStreamPtr&) {
    if (Find(lane, number) != nullptr) Drop(lane);
  };
  const auto stream = std::make_shared<SocketPeerStream>(
      place_, std::move(given.connection.socket), std::move(given.connection.session),
      PeerStreamEvents{scope_.Guard(hello), scope_.Guard(frame), scope_.Guard(end)}, limits_);
  lanes_[lane] = {.stream = stream, .number = number};
  stream->Start();
  stream->SendHello(given.hello);
  scope_.RunAfter(kLinkHelloPatience, [=, this] {
    if (const Held* held = Find(lane, number); held != nullptr && !held->up) Drop(lane);
  });
}

LinkStreams::Held* LinkStreams::Find(const LinkLane& lane, std::uint64_t number) {
  const auto found = lanes_.find(lane);
  return found != lanes_.end() && found->second.number == number ? &found->second : nullptr;
}

void LinkStreams::OnFrame(const LinkLane& lane, Result<Frame> frame) {
  if (!frame) return Drop(lane, /*damaged=*/true);
  frame->link = lane.link;
  on_frame_(lane.peer, lane.lane, std::move(*frame));
}

void LinkStreams::Drop(LinkLane lane, bool damaged) {
  const auto dropped = lanes_.extract(lane);
  if (!dropped) return;
  const Held& held = dropped.mapped();
  held.stream->Close();
  if (held.up)
    on_peer_({.peer = lane.peer, .lane = lane.lane, .damaged = damaged, .link = lane.link});
  on_end_(lane, held.number, held.up);
}

void LinkStreams::CloseAll(BrokerId peer) {
  std::vector<LinkLane> of_peer;
  for (auto at = lanes_.lower_bound({peer}); at != lanes_.end() && at->first.peer == peer; ++at)
    of_peer.push_back(at->first);
  for (const LinkLane& lane : of_peer) Drop(lane);
}

bool LinkStreams::Send(BrokerId to, Lane lane, Frame frame) {
  const auto found = lanes_.find({to, frame.link, lane});
  return found != lanes_.end() && found->second.up && found->second.stream->Send(std::move(frame));
}

// The stream delivers nothing more, and reports its end in a later turn.
void LinkStreams::Reset(BrokerId peer, LinkId link, Lane lane) {
  const auto found = lanes_.find({peer, link, lane});
  if (found != lanes_.end()) found->second.stream->Close();
}

}  // namespace kronika::raft
