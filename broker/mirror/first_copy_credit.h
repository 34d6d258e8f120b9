// FirstCopyCredit: what one partition adds to the first-copy rate. That is twice what its source
// gains, so that the backlog shrinks at least as fast as the source is written. Once it has caught
// up, the rate does not apply to it.
//
// Pure. Sizes are estimated from offsets and the mean size of the records copied last.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace kronika::broker {

class FirstCopyCredit {
 public:
  static constexpr std::size_t kBytesMax = 64 << 20;

  bool caught_up() const { return caught_up_; }
  void OnCaughtUp() { caught_up_ = true; }
  void OnSourceGrowth(std::int64_t offsets) {
    bytes_ = std::min(bytes_ + 2 * BytesOf(offsets), kBytesMax);
  }
  void OnCopied(std::size_t bytes, std::int64_t records) {
    if (records > 0) record_bytes_ = bytes / static_cast<std::size_t>(records) + 1;
  }

  // The bytes that were earned since the last call.
  std::size_t Take() { return std::exchange(bytes_, 0); }

 private:
  std::size_t BytesOf(std::int64_t offsets) const {
    const auto count = static_cast<std::size_t>(std::clamp<std::int64_t>(offsets, 0, kBytesMax));
    return std::min(count * record_bytes_, kBytesMax);
  }

  bool caught_up_ = false;
  std::size_t bytes_ = 0;
  std::size_t record_bytes_ = 100;  // a guess, until some are copied
};

}  // namespace kronika::broker
