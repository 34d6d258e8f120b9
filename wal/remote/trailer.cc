// See trailer.h.
#include "wal/remote/trailer.h"

#include <utility>

#include "base/crc32c.h"
#include "base/planted.h"
#include "wal/remote/fields.h"

namespace kronika::wal {
namespace {

constexpr std::uint32_t kExtentMagic = 0x3158524b;  // "KRX1"
constexpr std::uint32_t kMagicWithoutVersion = 0x00ffffff;

std::unexpected<Error> DamagedObject(std::string_view why) {
  return Fail(ErrorCode::kCorruption, "the object is corrupt: " + std::string(why));
}

bool HasSoundChunks(const Trailer& trailer) {
  const Span& span = trailer.extent.span;
  std::uint64_t position = 0;
  for (std::size_t i = 0; i < trailer.chunks.size(); ++i) {
    const Chunk& chunk = trailer.chunks[i];
    if (chunk.position != position || chunk.length == 0) return false;
    if (chunk.base_offset >= trailer.EndOfChunk(i)) return false;
    position += chunk.length;
  }
  return position == span.bytes() && position == span.last.trailer_position &&
         (trailer.chunks.empty() || trailer.chunks[0].base_offset == span.base_offset);
}

}  // namespace

std::string SealTrailer(Trailer& trailer) {
  ExtentObject& object = trailer.extent.span.last;
  object.trailer_position = static_cast<std::uint32_t>(trailer.extent.span.bytes());
  object.trailer_bytes = object.trailer_crc = 0;
  LeWriter out;
  out.Blob(trailer.before.Encode());
  FieldWriter{out}(trailer.extent, trailer.chunks);
  trailer.aborted.Encode(out);
  object.trailer_bytes = static_cast<std::uint32_t>(out.out().size());
  object.trailer_crc = crc32c::Value(AsBytes(out.out()));
  out.Int(object.trailer_bytes).Int(object.trailer_crc).Int(kExtentMagic);
  return out.Take();
}

Result<Trailer> DecodeTrailer(Bytes bytes, const ExtentObject& object) {
  if (crc32c::Value(bytes) != object.trailer_crc)
    return DamagedObject("the checksum of its trailer does not match");
  LeReader in(bytes);
  Trailer out;
  KRONIKA_ASSIGN(out.before, Catalog::Decode(in.Blob()));
  KRONIKA_ASSIGN(out.extent, Extent::Decode(in));
  FieldReader{in}(out.chunks);
  KRONIKA_ASSIGN(out.aborted, AbortedIndex::Decode(in, INT64_MAX));
  ExtentObject& stored = out.extent.span.last;
  stored.trailer_bytes = object.trailer_bytes;
  stored.trailer_crc = object.trailer_crc;
  if (stored != object) return DamagedObject("its trailer belongs to another object");
  // Searches go from trailer to trailer, and end because each leads further back.
  const bool leads_back = out.before.chain != out.extent.chain || out.before.spans.empty() ||
                          out.before.end_offset() == out.extent.span.base_offset;
  if (!in.ok() || in.left() != 0 || !leads_back || !HasSoundChunks(out))
    return DamagedObject("the fields of its trailer are inconsistent");
  return out;
}

Result<ExtentObject> DecodeFooter(Bytes footer, const ExtentName& name,
                                  std::uint64_t object_bytes) {
  LeReader in(footer);
  ExtentObject out{.nonce = name.nonce, .generation = name.generation, .claim = name.claim};
  out.trailer_bytes = in.Int<std::uint32_t>();
  out.trailer_crc = in.Int<std::uint32_t>();
  const auto magic = in.Int<std::uint32_t>();
  if (((magic ^ kExtentMagic) & kMagicWithoutVersion) != 0)
    return DamagedObject("it has no footer");
  if (magic != kExtentMagic)
    return Fail(ErrorCode::kUnsupported,
                "a later release of Kronika wrote the object; upgrade to read it");
  if (out.trailer_bytes == 0 || out.trailer_bytes > kTrailerBytesMax || object_bytes > UINT32_MAX ||
      out.trailer_bytes + kFooterBytes > object_bytes)
    return DamagedObject("its footer does not match its size");
  out.trailer_position =
      static_cast<std::uint32_t>(object_bytes - kFooterBytes - out.trailer_bytes);
  return out;
}

Status CheckRemoteChunk(const Trailer& trailer, std::size_t chunk, Bytes bytes) {
  if (crc32c::Value(bytes) != trailer.chunks[chunk].data_crc &&
      !KRONIKA_PLANTED("remote-chunk-unchecked"))
    return DamagedObject("the checksum of a chunk does not match");
  const std::int64_t end = trailer.EndOfChunk(chunk);
  for (std::int64_t next = 0; !bytes.empty();) {
    const auto header = ParseBatchHeader(bytes);
    if (!header || header->total_bytes > bytes.size() || header->base_offset < next ||
        header->last_offset_delta < 0 || header->base_offset >= end - header->last_offset_delta)
      return DamagedObject("a chunk does not contain the expected batches");
    next = header->next_offset();
    bytes = bytes.subspan(header->total_bytes);
  }
  return {};
}

}  // namespace kronika::wal
