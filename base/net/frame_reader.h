// FrameReader: cuts a stream of bytes into frames as Kafka has them: a big-endian i32 size, then
// that many bytes. Brokers among themselves use the same form.
//
// Pure; called from the stream's loop. How it keeps memory and copies small:
//
//   block   |  frame 1  |  frame 2  | part of frame 3 |      free      |
//                                   ^ begin_          ^ end_           ^ block_.size()
//
// 1. Frames leave as views into the block that their bytes were read into; a part is copied only
//    when its block is too short for the rest.
// 2. A declared size allocates nothing by itself: a new block is never larger than kBlockBytesMin,
//    twice the bytes of the part that are here, or the largest frame this connection really sent
//    (capped while no frame has begun), whichever is most. Or it is made for small frames that
//    have arrived, so that one read takes many.
// 3. A block that no frame refers to any more is read into again.
// 4. After an error the reader gives no more frames.
// Source: Kafka protocol guide, "Network" and "Common request and response structure".
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/buffer.h"
#include "base/result.h"

namespace kronika {

class FrameReader {
 public:
  static constexpr std::size_t kBlockBytesMin = 4096;
  static constexpr std::size_t kIdleBlockBytesMax = 128 * 1024;

  static constexpr std::size_t kFramesPerReadMin = 8;

  // Frames above `frame_bytes_max` (without the size field) are an error.
  explicit FrameReader(std::size_t frame_bytes_max,
                       std::size_t idle_block_bytes_max = kIdleBlockBytesMax)
      : frame_bytes_max_(frame_bytes_max), idle_block_bytes_max_(idle_block_bytes_max) {}

  // Where the next bytes of the stream go; at least room_bytes(). Only after Next() has asked for
  // more bytes. Valid until the next call of any member. A new block has room for `arrived` bytes.
  MutableBytes Prepare(std::size_t arrived = 0);
  // Whether a new block is due, and one of `block_bytes` would hold many frames.
  bool GainsFromBlockOf(std::size_t block_bytes) const;
  // `count` bytes were written to the front of what Prepare() gave.
  void Commit(std::size_t count);
  // The next whole frame without its size field; nothing when more bytes are needed; kCorruption
  // when the declared size is negative or above the cap.
  Result<std::optional<Slice>> Next();

  // The size of the frame at the front as declared, once its size field is here.
  std::optional<std::int64_t> DeclaredSize() const;
  // How much Prepare() will give, or less.
  std::size_t room_bytes(std::size_t arrived = 0) const;
  // The block of a connection on which no frame has begun: as large as its frames, within bounds.
  std::size_t idle_block_bytes() const;
  // What has arrived of the frames that Next() has not given yet, from the first size field on.
  Bytes buffered() const { return block_.bytes().subspan(begin_, buffered_bytes()); }
  std::size_t buffered_bytes() const { return end_ - begin_; }
  std::size_t block_bytes() const { return block_.size(); }

 private:
  std::size_t NextBlockBytes(std::size_t arrived) const;
  bool ReusesBlock(std::size_t bytes) const;

  std::size_t frame_bytes_max_;
  std::size_t idle_block_bytes_max_;
  Slice block_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t largest_frame_bytes_ = 0;  // with the size field, of frames received whole
  std::size_t last_frame_bytes_ = 0;
};

}  // namespace kronika
