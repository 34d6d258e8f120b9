// See recompress.h.
#include "wal/recompress.h"

#include <cstring>
#include <string>
#include <vector>

#include "wal/record_builder.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kPieceBytes = 64 * 1024;
// A batch up to this size is compressed in one piece.
constexpr std::size_t kPendingBytesMax = 4 << 20;
constexpr std::int16_t kCodecBits = 7;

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

Status BatchWriter::Add(const RecordView& record, std::int64_t base_timestamp) {
  AppendRecord(pending_, record, base_timestamp);
  return AddEncoded({});
}

Status BatchWriter::AddEncoded(Bytes records) {
  pending_ += AsText(records);
  if (pending_.size() <= kPendingBytesMax) return {};
  KRONIKA_TRY(Write(AsBytes(pending_), /*is_last=*/false));
  pending_.clear();
  return {};
}

Status BatchWriter::Write(Bytes records, bool is_last) {
  compressor_->Write(records, is_last, compressed_);
  if (kBatchHeaderBytes + compressed_.size() <= bytes_max_) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the rewritten batch would have more than " + std::to_string(bytes_max_) + " bytes");
}

Result<Slice> BatchWriter::Finish(BatchHeader header) {
  KRONIKA_TRY(Write(AsBytes(pending_), /*is_last=*/true));
  header.attributes =
      static_cast<std::int16_t>((header.attributes & ~kCodecBits) | static_cast<int>(codec_));
  return MakeBatch(header, AsBytes(compressed_));
}

Result<Slice> Recompress(Bytes batch, const BatchHeader& header, const Compression& wanted,
                         std::size_t bytes_max) {
  BatchWriter writer(wanted, bytes_max);
  const Bytes records = batch.subspan(kBatchHeaderBytes);
  if (header.codec() == Codec::kNone) {
    KRONIKA_TRY(writer.AddEncoded(records));
    return writer.Finish(header);
  }
  const auto stream = MakeDecompressor(header.codec(), records);
  for (std::vector<std::byte> piece(kPieceBytes);;) {
    KRONIKA_ASSIGN(const auto size, stream->Read(piece));
    if (size == 0) return writer.Finish(header);
    KRONIKA_TRY(writer.AddEncoded(Bytes(piece).first(size)));
  }
}

Result<Slice> Renumber(Bytes batch, const BatchHeader& header, const Compression& wanted,
                       std::size_t bytes_max) {
  RecordReader reader(batch, header);
  BatchWriter writer(wanted, bytes_max);
  for (std::int32_t delta = 0;; ++delta) {
    KRONIKA_ASSIGN(const auto next, reader.Next());
    if (next == nullptr) return writer.Finish(header);
    RecordView record = *next;
    record.offset_delta = delta;
    KRONIKA_TRY(writer.Add(record, header.base_timestamp));
  }
}

}  // namespace kronika::wal
