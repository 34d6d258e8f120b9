// See sieve.h.
#include "services/backup/formats/sieve.h"

#include <algorithm>
#include <utility>

#include "wal/marker.h"
#include "wal/recompress.h"
#include "wal/record_builder.h"

namespace kronika::backup {
namespace {

Batch Parsed(Slice bytes) {
  return {*wal::ParseBatchHeader(bytes.bytes()), std::move(bytes)};
}

// The batch as if it had begun at `start`, which lies inside it.
Result<Batch> CutFront(const Batch& batch, std::int64_t start) {
  wal::BatchHeader header = batch.header;
  header.last_offset_delta = static_cast<std::int32_t>(header.last_offset() - start);
  if (header.base_sequence != wal::kNoSequence)
    header.base_sequence = (batch.header.last_sequence() - header.last_offset_delta) & INT32_MAX;
  header.base_offset = start;
  header.record_count = 0;
  header.max_timestamp = wal::kNoTimestamp;
  wal::BatchWriter writer({.codec = header.codec()});
  wal::RecordReader reader(batch.bytes.bytes(), batch.header);
  while (true) {
    KRONIKA_ASSIGN(const auto next, reader.Next());
    if (next == nullptr) break;
    wal::RecordView record = *next;
    if (record.offset < start) continue;
    record.offset_delta = static_cast<std::int32_t>(record.offset - start);
    KRONIKA_TRY(writer.Add(record, header.base_timestamp));
    header.max_timestamp = std::max(header.max_timestamp, record.timestamp);
    ++header.record_count;
  }
  KRONIKA_ASSIGN(auto cut, writer.Finish(header));
  return Parsed(std::move(cut));
}

}  // namespace

Batch BatchOf(const wal::BatchHeader& header, Bytes records) {
  return Parsed(wal::MakeBatch(header, records));
}

bool IsCommitMarker(const Batch& batch) {
  if (!batch.header.control()) return false;
  const auto marker = wal::ParseMarker(batch.bytes.bytes(), batch.header);
  return marker && marker->commit;
}

Result<std::optional<Batch>> Sieve::Pass(Batch batch) {
  if (batch.header.next_offset() <= log_start_ || batch.header.record_count == 0)
    return std::nullopt;
  if (batch.header.base_offset < log_start_) {
    KRONIKA_ASSIGN(auto cut, CutFront(batch, log_start_));
    if (cut.header.record_count == 0) return std::nullopt;
    batch = std::move(cut);
  }
  const wal::BatchHeader& header = batch.header;
  if (header.control()) {
    KRONIKA_TRY(wal::ParseMarker(batch.bytes.bytes(), header));
    open_.erase(header.producer_id);
  } else if (header.transactional()) {
    Open& open = open_.try_emplace(header.producer_id, header.base_offset).first->second;
    open.epoch = header.producer_epoch;
    open.timestamp = header.max_timestamp;
  }
  return batch;
}

std::int64_t Sieve::FirstOpen() const {
  std::int64_t out = INT64_MAX;
  for (const auto& [producer, open] : open_) out = std::min(out, open.first_offset);
  return out;
}

std::map<std::int64_t, std::int64_t> Sieve::OpenOffsets() const {
  std::map<std::int64_t, std::int64_t> out;
  for (const auto& [producer, open] : open_) out[producer] = open.first_offset;
  return out;
}

std::vector<Batch> Sieve::AbortOpen(std::int64_t end) {
  std::vector<Batch> out;
  for (const auto& [producer, open] : std::exchange(open_, {})) {
    out.push_back(Parsed(wal::BuildTransactionMarker({.base_offset = end + std::ssize(out),
                                                      .producer_id = producer,
                                                      .producer_epoch = open.epoch},
                                                     open.timestamp, false, 0)));
  }
  return out;
}

}  // namespace kronika::backup
