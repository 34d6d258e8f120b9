// See agreed_clock.h.
#include "raft/agreed_clock.h"

#include <algorithm>
#include <cstdlib>

namespace kronika::raft {

std::int64_t AgreedClock::OffsetOf(std::int64_t wall_ms) const {
  const auto steady =
      std::chrono::duration_cast<std::chrono::milliseconds>(loop_.Now().since_start);
  return wall_ms - steady.count();
}

void AgreedClock::Look(const std::vector<PeerClock>& peers) {
  std::vector<std::int64_t> offsets_ms{OffsetOf(loop_.WallNowMs())};
  for (const PeerClock& peer : peers) {
    offsets_ms.push_back(peer.offset_ms);
    if (peer.confirmed && !agreed_offset_ms_) agreed_offset_ms_ = peer.offset_ms;
  }
  const auto middle = offsets_ms.begin() + static_cast<std::ptrdiff_t>(offsets_ms.size() / 2);
  std::ranges::nth_element(offsets_ms, middle);
  const std::int64_t median = *middle;
  const auto agree = std::ranges::count_if(
      offsets_ms, [&](std::int64_t offset) { return std::abs(offset - median) <= kAgreeMs; });
  if (2 * static_cast<std::size_t>(agree) > offsets_ms.size()) agreed_offset_ms_ = median;
}

bool AgreedClock::IsConfirmed(std::int64_t wall_ms) const {
  return agreed_offset_ms_ && std::abs(OffsetOf(wall_ms) - *agreed_offset_ms_) <= kAgreeMs;
}

std::int64_t AgreedClock::NowMs() const {
  const std::int64_t own = loop_.WallNowMs();
  if (!agreed_offset_ms_) return own;
  const std::int64_t ahead = OffsetOf(own) - *agreed_offset_ms_;
  return std::abs(ahead) <= kAgreeMs ? own : own - ahead;
}

}  // namespace kronika::raft
