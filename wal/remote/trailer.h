// The object of an extent: batches as they lie in a segment, and a trailer that describes them.
//
//   chunk | chunk | ... | trailer | u32 bytes of the trailer   u32 its CRC-32C   u32 'KRX1'
//
// Pure. A chunk is a run of whole batches, and what one request reads.
// 1. The trailer has the CRC of each chunk, and the catalog that of the trailer (safety rule S3).
// 2. A trailer has the catalog before its extent. So a restore needs only the newest object, and
//    finds its trailer by the footer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wal/log/segment/chunk_sums.h"
#include "wal/remote/catalog.h"

namespace kronika::wal {

inline constexpr std::size_t kFooterBytes = 12;
inline constexpr std::uint32_t kRemoteChunkBytes = 4 << 20;  // the read that passes it ends a chunk

struct Trailer {
  Catalog before;
  Extent extent;
  std::vector<Chunk> chunks = {};  // none: compaction has left nothing of its offsets
  AbortedIndex aborted = {};       // all that overlap the extent, wherever their markers are
  bool operator==(const Trailer&) const = default;

  std::int64_t EndOfChunk(std::size_t chunk) const {
    return chunk + 1 < chunks.size() ? chunks[chunk + 1].base_offset : extent.span.end_offset;
  }
};

// Gives trailer and footer, and notes their position, size and CRC in `extent.span.last`.
std::string SealTrailer(Trailer& trailer);
// `object` is from a catalog, or from DecodeFooter. kCorruption.
Result<Trailer> DecodeTrailer(Bytes bytes, const ExtentObject& object);
// `footer` is the end of the object `name`. kCorruption; kUnsupported: a later format.
Result<ExtentObject> DecodeFooter(Bytes footer, const ExtentName& name, std::uint64_t object_bytes);
// kCorruption: `bytes` are not those of that chunk.
Status CheckRemoteChunk(const Trailer& trailer, std::size_t chunk, Bytes bytes);

}  // namespace kronika::wal
