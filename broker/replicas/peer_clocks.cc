// See peer_clocks.h.
#include "broker/replicas/peer_clocks.h"

#include <utility>

#include "broker/replicas/deletion_guard.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

// A peer counts for longer than confirmed metadata does. Else a broker that is cut off would, for a
// moment, be a majority of the clocks by itself.
std::vector<std::int64_t> ClocksAheadMs(const raft::GroupManager& groups) {
  std::vector<std::int64_t> out;
  for (const auto& peer : groups.peers().All()) {
    const std::chrono::milliseconds silence(peer.last_beat_ms);
    if (peer.last_beat_ms >= 0 && silence < 2 * DeletionGuard::kMetadataAgeMax)
      out.push_back(peer.clock_ahead_ms);
  }
  return out;
}

std::vector<BrokerId> ConnectedPeers(const raft::GroupManager& groups) {
  std::vector<BrokerId> out;
  for (const auto& peer : groups.peers().All()) {
    if (peer.connected) out.push_back(peer.id);
  }
  return out;
}

struct ClockDoubtResponse {
  std::int64_t left_ms = 0;
  static void Fields(auto& io, auto& self) {
    io(self.left_ms);
    io.IgnoreRest();
  }
};

void AskForClockDoubt(raft::Calls& calls, BrokerId peer, Done<Duration> done) {
  rpc::ClockDoubt::Send(
      calls, peer, {}, std::chrono::seconds(1),
      [done = std::move(done)](const Result<ClockDoubtResponse>& answer) mutable {
        if (answer && answer->left_ms >= 0 && answer->left_ms <= INT32_MAX)
          return done(std::chrono::milliseconds(answer->left_ms));
        done(Fail(ErrorCode::kUnavailable, "the other broker cannot verify its clock"));
      });
}

void ServeClockDoubt(raft::Calls& calls, ClockWatch& clock) {
  rpc::ClockDoubt::Serve(calls, [&clock](BrokerId, Nothing, Callback<ClockDoubtResponse> answer) {
    const Result<Duration> left = clock.AnswerPeer();
    if (!left) return answer(std::unexpected(left.error()));
    answer(ClockDoubtResponse{*left / std::chrono::milliseconds(1)});
  });
}

}  // namespace kronika::broker
