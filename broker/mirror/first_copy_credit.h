// FirstCopyCredit: how much of one partition may be copied regardless of the first-copy rate. That
// is everything once it has caught up. Until then it is twice what the source gains, so that the
// backlog shrinks at least as fast as the source is written.
//
// Pure. Sizes are estimated from offsets and the mean size of the records copied last.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace kronika::broker {

class FirstCopyCredit {
 public:
  bool caught_up() const { return caught_up_; }
  void OnCaughtUp() { caught_up_ = true; }
  void OnSourceGrowth(std::int64_t offsets) {
    bytes_ = std::min(bytes_ + 2 * BytesOf(offsets), kBytesMax);
  }
  void OnCopied(std::size_t bytes, std::int64_t records) {
    if (records > 0) record_bytes_ = bytes / static_cast<std::size_t>(records) + 1;
  }

  std::size_t FreeBytes(std::int64_t backlog_offsets) const {
    return caught_up_ ? BytesOf(backlog_offsets) : bytes_;
  }
  // Returns the part of the fetched bytes that the credit does not cover.
  std::size_t Spend(std::size_t bytes) {
    const std::size_t covered = std::min(bytes, bytes_);
    bytes_ -= covered;
    return caught_up_ ? 0 : bytes - covered;
  }

 private:
  static constexpr std::size_t kBytesMax = 64 << 20;

  std::size_t BytesOf(std::int64_t offsets) const {
    const auto count = static_cast<std::size_t>(std::clamp<std::int64_t>(offsets, 0, kBytesMax));
    return std::min(count * record_bytes_, kBytesMax);
  }

  bool caught_up_ = false;
  std::size_t bytes_ = 0;
  std::size_t record_bytes_ = 100;  // a guess, until some are copied
};

}  // namespace kronika::broker
