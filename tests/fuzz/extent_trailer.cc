// Fuzz target: the object of an extent, as a restore and a read take it apart. Its sums are made to
// match, so that the fields behind them are reached.
//
// KRONIKA_CORPUS=DIR writes a first input to DIR and ends.
#include <cstdlib>
#include <fstream>

#include "base/check.h"
#include "base/crc32c.h"
#include "wal/record_builder.h"
#include "wal/remote/extent_builder.h"

namespace kronika::wal {
namespace {

Status Run(Bytes bytes) {
  if (bytes.size() < kFooterBytes) return {};
  KRONIKA_ASSIGN(auto place, DecodeFooter(bytes.last(kFooterBytes), {}, bytes.size()));
  const Bytes stored = bytes.subspan(place.trailer_position, place.trailer_bytes);
  place.trailer_crc = crc32c::Value(stored);
  KRONIKA_ASSIGN(Trailer trailer, DecodeTrailer(stored, place));
  if (Catalog catalog = trailer.before; catalog.Add(trailer.extent, 0)) {
    catalog.Adopt(1);
    KRONIKA_CHECK(Catalog::Decode(AsBytes(catalog.Encode())) == catalog);
    for (const Span& span : catalog.spans) KRONIKA_CHECK(ExtentName::Parse(catalog.KeyOf(span)));
  }
  for (std::size_t i = 0; i < trailer.chunks.size(); ++i) {
    Chunk& chunk = trailer.chunks[i];
    const Slice run = Slice::CopyOf(bytes.subspan(chunk.position, chunk.length));
    chunk.data_crc = crc32c::Value(run.bytes());
    KRONIKA_TRY(CheckRemoteChunk(trailer, i, run.bytes()));
    BatchRange range{.next_offset = chunk.base_offset};
    TakeBatches(run, {}, range);
    KRONIKA_CHECK(range.next_offset <= trailer.EndOfChunk(i));
  }
  return {};
}

Slice FirstInput() {
  Catalog catalog;
  AbortedIndex aborted;
  aborted.Add({7, 0, 30});
  Slice out;
  for (std::int64_t offset = 0; offset < 19; ++offset) {
    RecordBuilder records({.base_offset = offset, .producer_id = 7, .transactional = true});
    const Slice batch = records.Add({.value = "v"}).Build();
    ExtentBuilder builder(catalog, {});
    builder.Add({{batch}, offset + 1, batch.size()}, aborted);
    out = Flatten(builder.Finish({}));
    catalog.Add(builder.extent(), 0);
  }
  KRONIKA_CHECK(Run(out.bytes()).has_value());
  return out;
}

}  // namespace
}  // namespace kronika::wal

extern "C" int LLVMFuzzerInitialize(int*, char***) {
  const char* folder = std::getenv("KRONIKA_CORPUS");
  if (folder == nullptr) return 0;
  std::ofstream(std::string(folder) + "/extent", std::ios::binary)
      << kronika::wal::FirstInput().text();
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  kronika::IgnoreError(kronika::wal::Run(std::as_bytes(std::span(data, size))),
                       "most inputs are damaged");
  return 0;
}
