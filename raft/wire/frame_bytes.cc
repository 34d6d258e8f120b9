#include "raft/wire/frame_bytes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace kronika::raft {

std::uint32_t FrameChecksum(const Frame& frame) {
  std::array<std::byte, sizeof(std::uint32_t)> size;
  StoreLe(size.data(), static_cast<std::uint32_t>(frame.header.size()));
  std::uint32_t crc = crc32c::Value(size);
  crc = crc32c::Extend(crc, AsBytes(frame.header));
  if (frame.payload_crc != crc32c::kUnknown) {
    const auto bytes = static_cast<std::uint32_t>(TotalSize(frame.payload));
    return crc32c::Combine(crc, {.crc = frame.payload_crc, .size = bytes});
  }
  for (const auto& slice : frame.payload) crc = crc32c::Extend(crc, slice.bytes());
  return crc;
}

std::string FrameHead(const Frame& frame) {
  LeWriter out;
  out.Int(FrameChecksum(frame)).Int(static_cast<std::uint32_t>(frame.header.size()));
  return out.Take() + frame.header;
}

void FrameSums::Feed(Bytes bytes) {
  constexpr std::size_t kSizeBytes = sizeof(std::uint32_t);
  constexpr std::size_t kSummedFrom = kSizeBytes + kFrameChecksumBytes;
  while (!bytes.empty()) {
    std::size_t count = 1;
    if (position_ < kSizeBytes) {
      size_ = (size_ << 8) | std::to_integer<std::size_t>(bytes.front());
    } else if (position_ >= kSummedFrom) {
      count = std::min(bytes.size(), kSizeBytes + size_ - position_);
      crc_ = crc32c::Extend(crc_, bytes.first(count));
    }
    bytes = bytes.subspan(count);
    position_ += count;
    if (position_ != kSizeBytes + size_) continue;
    sums_.push_back(std::exchange(crc_, 0));
    position_ = size_ = 0;
  }
}

std::uint32_t FrameSums::Take() {
  const std::uint32_t sum = sums_.front();
  sums_.pop_front();
  return sum;
}

Result<Frame> OpenFrame(const Slice& message, std::uint32_t found) {
  LeReader in(message.bytes());
  const auto sent = in.Int<std::uint32_t>();
  if (!in.ok() || sent != found) {
    return Fail(ErrorCode::kCorruption, "a frame does not match its checksum");
  }
  const Bytes header = in.Blob();
  if (!in.ok()) return Fail(ErrorCode::kCorruption, "a frame is shorter than its header");
  Frame frame{.header = std::string(AsText(header)), .payload = {}};
  if (in.left() > 0) frame.payload.push_back(message.Sub(message.size() - in.left(), in.left()));
  return frame;
}

}  // namespace kronika::raft
