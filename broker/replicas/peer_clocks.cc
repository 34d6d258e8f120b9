// See peer_clocks.h.
#include "broker/replicas/peer_clocks.h"

#include <utility>

#include "base/bytes.h"
#include "broker/replicas/deletion_guard.h"
#include "broker/rpc/calls.h"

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

void AskForClockDoubt(raft::Calls& calls, BrokerId peer, Done<Duration> done) {
  calls.Start(peer, std::to_underlying(CallKind::kClockDoubt), Slice(), std::chrono::seconds(1),
              [done = std::move(done)](const Result<Slice>& answer) mutable {
                LeReader in(answer ? answer->bytes() : Bytes());
                const auto left_ms = in.Int<std::int64_t>();
                if (in.ok() && left_ms >= 0 && left_ms <= INT32_MAX)
                  return done(std::chrono::milliseconds(left_ms));
                done(Fail(ErrorCode::kUnavailable, "the other broker cannot verify its clock"));
              });
}

void ServeClockDoubt(raft::Calls& calls, ClockWatch& clock) {
  calls.SetHandler(std::to_underlying(CallKind::kClockDoubt),
                   [&clock](BrokerId, const raft::Call&, Done<Slice> answer) {
                     const Result<Duration> left = clock.AnswerPeer();
                     if (!left) return answer(std::unexpected(left.error()));
                     const std::int64_t left_ms = *left / std::chrono::milliseconds(1);
                     answer(Slice::CopyOf(LeWriter().Int(left_ms).Take()));
                   });
}

}  // namespace kronika::broker
