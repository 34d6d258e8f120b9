// A frame as bytes on a stream, and what guards it on the way: CRC-32C over all of it
// (docs/internals/formats.md). A transport computes it when it takes a frame, and compares it
// before it gives anything of the frame away. Any thread; pure.
//
// Budget: one pass over the bytes at either end. A batch at replication 3 passes four times: twice
// at its leader (measured: 28 GB/s from memory, 51 GB/s from the cache) and once at each follower,
// piece by piece behind the copy of the receipt and on the transport's thread (that copy falls from
// 27 to 16 GB/s). Together 0.13 s of CPU per GB produced, about a hundredth of the brokers' use.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

// The checksum is over everything behind it: the header's size, the header, the payload.
inline constexpr std::size_t kFrameChecksumBytes = 4;

std::uint32_t FrameChecksum(const Frame& frame);
// Whether what arrived, whose checksum is `found`, is what was sent.
bool Intact(std::uint32_t sent, std::uint32_t found);

// What goes before the payload: checksum, size of the header, header.
std::string FrameHead(const Frame& frame);
// The frame of a message whose bytes behind the checksum have the checksum `found`; its payload is
// a view. kCorruption: not what was sent.
Result<Frame> OpenFrame(const Slice& message, std::uint32_t found);

}  // namespace kronika::raft
