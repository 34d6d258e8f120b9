// See recompress.h.
#include "wal/recompress.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "wal/compression.h"
#include "wal/record_builder.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kPieceBytes = 64 * 1024;
constexpr std::int16_t kCodecBits = 7;

Result<std::vector<std::byte>> Decompress(Codec codec, Bytes compressed) {
  const auto stream = MakeDecompressor(codec, compressed, {});
  std::vector<std::byte> out;
  std::size_t size = 0;
  while (true) {
    if (out.size() - size < kPieceBytes) out.resize(std::max(out.size() * 2, 4 * kPieceBytes));
    KRONIKA_ASSIGN(const auto more, stream->Read(MutableBytes(out).subspan(size)));
    if (more == 0) break;
    size += more;
  }
  out.resize(size);
  return out;
}

Slice CompressedBatch(BatchHeader header, Bytes records, const Compression& wanted) {
  std::string compressed;
  if (wanted.codec != Codec::kNone) {
    compressed = Compress(wanted.codec, records, wanted.level);
    records = AsBytes(compressed);
  }
  header.attributes =
      static_cast<std::int16_t>((header.attributes & ~kCodecBits) | static_cast<int>(wanted.codec));
  return MakeBatch(header, records);
}

}  // namespace

void AppendRecord(std::string& out, const RecordView& record, std::int64_t base_timestamp) {
  const std::size_t begin = out.size();
  out += '\0';
  // Unsigned, because a client chose the time and the difference may wrap.
  AppendVarint(out, static_cast<std::int64_t>(static_cast<std::uint64_t>(record.timestamp) -
                                              static_cast<std::uint64_t>(base_timestamp)));
  AppendVarint(out, record.offset_delta);
  for (const auto& field : {record.key, record.value}) {
    AppendVarint(out, field ? static_cast<std::int64_t>(field->size()) : -1);
    if (field) out.append(AsText(*field));
  }
  AppendVarint(out, record.header_count);
  out.append(AsText(record.header_bytes));
  std::string length;
  AppendVarint(length, static_cast<std::int64_t>(out.size() - begin));
  out.insert(begin, length);
}

Slice MakeBatch(BatchHeader header, Bytes records) {
  header.total_bytes = kBatchHeaderBytes + records.size();
  Slice out = Slice::Allocate(header.total_bytes);
  StoreBatchHeader(out.mutable_bytes(), header);
  if (!records.empty())
    std::memcpy(out.mutable_bytes().data() + kBatchHeaderBytes, records.data(), records.size());
  header.crc = ComputeBatchCrc(out.bytes());
  StoreBatchHeader(out.mutable_bytes(), header);
  return out;
}

Result<Slice> Recompress(Bytes batch, BatchHeader header, const Compression& wanted) {
  Bytes records = batch.subspan(kBatchHeaderBytes);
  std::vector<std::byte> decompressed;
  if (header.codec() != Codec::kNone) {
    KRONIKA_ASSIGN(decompressed, Decompress(header.codec(), records));
    records = decompressed;
  }
  return CompressedBatch(header, records, wanted);
}

Result<Slice> Renumber(Bytes batch, const BatchHeader& header, const Compression& wanted) {
  RecordReader reader(batch, header);
  std::string records;
  for (std::int32_t delta = 0;; ++delta) {
    KRONIKA_ASSIGN(const auto next, reader.Next());
    if (next == nullptr) return CompressedBatch(header, AsBytes(records), wanted);
    RecordView record = *next;
    record.offset_delta = delta;
    AppendRecord(records, record, header.base_timestamp);
  }
}

}  // namespace kronika::wal
