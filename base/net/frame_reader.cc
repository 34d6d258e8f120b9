// Accumulation and cutting of frames; see frame_reader.h for the picture and the invariants.
#include "base/net/frame_reader.h"

#include <algorithm>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/poison.h"

namespace kronika {
namespace {
constexpr std::size_t kSizeFieldBytes = 4;
}  // namespace

std::optional<std::int64_t> FrameReader::DeclaredSize() const {
  if (buffered_bytes() < kSizeFieldBytes) return std::nullopt;
  return LoadBe<std::int32_t>(block_.data() + begin_);
}

std::size_t FrameReader::idle_block_bytes() const {
  return std::clamp(largest_frame_bytes_, kBlockBytesMin, idle_block_bytes_max_);
}

std::size_t FrameReader::room_bytes(std::size_t arrived) const {
  return end_ == block_.size() ? NextBlockBytes(arrived) - buffered_bytes() : block_.size() - end_;
}

bool FrameReader::GainsFromBlockOf(std::size_t block_bytes) const {
  const auto small = static_cast<std::int64_t>(block_bytes / kFramesPerReadMin);
  return end_ == block_.size() && last_frame_bytes_ > 0 &&
         DeclaredSize().value_or(last_frame_bytes_) <= small;
}

std::size_t FrameReader::NextBlockBytes(std::size_t arrived) const {
  if (arrived > 0) return std::max(NextBlockBytes(0), buffered_bytes() + arrived);
  const auto declared = DeclaredSize();
  if (!declared || *declared < 0) return idle_block_bytes();
  const std::size_t whole = static_cast<std::size_t>(*declared) + kSizeFieldBytes;
  const std::size_t earned = std::max({kBlockBytesMin, 2 * buffered_bytes(), largest_frame_bytes_});
  // Exactly the frame where that is enough, so that it has a block of its own and the next frame
  // starts in a fresh one: nothing is copied in the steady state of equal frames.
  return std::max(std::min(whole, earned), kBlockBytesMin);
}

// Only the usual block of this stream: a large one goes with its frame.
bool FrameReader::ReusesBlock(std::size_t bytes) const {
  return block_.unique() && block_.size() >= bytes && block_.size() <= idle_block_bytes() &&
         begin_ > 0;
}

MutableBytes FrameReader::Prepare(std::size_t arrived) {
  const std::size_t part = buffered_bytes();
  if (end_ == block_.size() && ReusesBlock(NextBlockBytes(arrived))) {
    UnpoisonForReuse(block_, block_.size());
    std::memmove(block_.mutable_bytes().data(), block_.data() + begin_, part);
    begin_ = 0;
    end_ = part;
  } else if (end_ == block_.size()) {
    Slice fresh = Slice::Allocate(NextBlockBytes(arrived));
    KRONIKA_CHECK(fresh.size() > part);
    if (part > 0) std::memcpy(fresh.mutable_bytes().data(), block_.data() + begin_, part);
    block_ = std::move(fresh);
    begin_ = 0;
    end_ = part;
  }
  return block_.mutable_bytes().subspan(end_);
}

void FrameReader::Commit(std::size_t count) {
  KRONIKA_CHECK(count <= block_.size() - end_);
  end_ += count;
}

Result<std::optional<Slice>> FrameReader::Next() {
  const auto declared = DeclaredSize();
  if (!declared) return std::nullopt;
  if (*declared < 0 || static_cast<std::size_t>(*declared) > frame_bytes_max_) {
    return Fail(ErrorCode::kCorruption, "frame size " + std::to_string(*declared) +
                                            " is outside 0.." + std::to_string(frame_bytes_max_));
  }
  const auto size = static_cast<std::size_t>(*declared);
  if (buffered_bytes() < size + kSizeFieldBytes) return std::nullopt;
  Slice frame = block_.Sub(begin_ + kSizeFieldBytes, size);
  begin_ += size + kSizeFieldBytes;
  PoisonWhenReturned(block_, begin_);
  last_frame_bytes_ = size + kSizeFieldBytes;
  largest_frame_bytes_ = std::max(largest_frame_bytes_, last_frame_bytes_);
  if (begin_ == end_ && block_.size() > idle_block_bytes()) {
    // Letting go of a large block leaves its bytes to the frames alone.
    block_ = Slice();
    begin_ = end_ = 0;
  }
  return frame;
}

}  // namespace kronika
