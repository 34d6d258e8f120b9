// The four codecs of Kafka's record batches, as streams. The only users of zlib, snappy, lz4 and
// zstd in the broker.
//
// A client chooses the bytes that are decompressed:
// 1. Output is produced in pieces. Only a block of snappy is produced whole; it has at most 22
//    times its compressed size.
// 2. Malformed input is kCorruption. Objects are used from one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "wal/record_batch.h"

namespace kronika::wal {

// Produces the decompressed bytes in order.
class Decompressor {
 public:
  virtual ~Decompressor() = default;
  // Fills up to to.size() bytes; 0 = the end. `to` is not empty.
  virtual Result<std::size_t> Read(MutableBytes to) = 0;
};

// `compressed` must outlive the object. `codec` is not kNone. Snappy comes in two framings, told
// apart by the first bytes: blocks behind a header (Java's clients) and one raw block (librdkafka).
// Output beyond `bytes_max` is kInvalidArgument.
std::unique_ptr<Decompressor> MakeDecompressor(Codec codec, Bytes compressed,
                                               std::size_t bytes_max = SIZE_MAX);

// Makes one frame of the pieces that it is given.
class Compressor {
 public:
  virtual ~Compressor() = default;
  // Appends to `out` what is ready of the frame. The last piece completes it. Below 4 GiB a piece.
  virtual void Write(Bytes piece, bool is_last, std::string& out) = 0;
};

// Snappy in Java's framing. kNone copies. `level` as in Kafka's compression.*.level, where 9 is
// lz4's fast mode, and any other its thorough one; snappy has none.
std::unique_ptr<Compressor> MakeCompressor(Codec codec, std::optional<int> level = std::nullopt);
// The same in one piece.
std::string Compress(Codec codec, Bytes bytes, std::optional<int> level = std::nullopt);

}  // namespace kronika::wal
