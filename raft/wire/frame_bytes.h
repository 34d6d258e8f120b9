// A frame as bytes on a stream, and what guards it on the way: CRC-32C over all of it
// (docs/internals/formats.md). A transport computes it when it takes a frame, and compares it
// before it gives anything of the frame away. Any thread; pure.
//
// Budget: the receiver reads the bytes once. The sender reads only payloads whose own checksums it
// does not know; those of producers' batches it does, so damage in its memory shows, too.
#pragma once

#include <cstdint>
#include <string>

#include "base/queue.h"
#include "base/result.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

// The checksum is over everything behind it: the header's size, the header, the payload.
inline constexpr std::size_t kFrameChecksumBytes = 4;

std::uint32_t FrameChecksum(const Frame& frame);

// What goes before the payload: checksum, size of the header, header.
std::string FrameHead(const Frame& frame);
// The frame of a message whose bytes behind the checksum have the checksum `found`; its payload is
// a view. kCorruption: not what was sent.
Result<Frame> OpenFrame(const Slice& message, std::uint32_t found);

// The checksums that are found for a stream's messages, each of which stands behind its size. They
// are taken piece by piece, by the thread that has just read the piece.
class FrameSums {
 public:
  void Feed(Bytes bytes);
  // Of the oldest message, which was fed whole.
  std::uint32_t Take();

 private:
  std::size_t position_ = 0;  // in the message, from the first byte of its size
  std::size_t size_ = 0;
  std::uint32_t crc_ = 0;
  Queue<std::uint32_t> sums_;
};

}  // namespace kronika::raft
