// See dense_reader.h.
#include "services/backup/formats/dense_reader.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "wal/record_reader.h"

namespace kronika::backup {
namespace {

// Filling a gap takes a batch for each 2^31 offsets. Only damage makes one of this size.
constexpr std::int64_t kGapMax = std::int64_t{1} << 48;

std::int64_t CountKeyless(const Batch& batch) {
  std::int64_t out = 0;
  wal::RecordReader reader(batch.bytes.bytes(), batch.header);
  // A batch with a sound CRC is restored even if its records cannot be parsed.
  while (const wal::RecordView* record = reader.Next().value_or(nullptr))
    out += record->key ? 0 : 1;
  return out;
}

}  // namespace

Status DenseReader::ReadAhead() {
  while (ahead_.empty() && !read_all_) {
    KRONIKA_ASSIGN(auto read, reader_.Next());
    if (!read) {
      read_all_ = true;
      aborted_ = sieve_.OpenOffsets();
      std::ranges::move(sieve_.AbortOpen(log_.end), std::back_inserter(ahead_));
      break;
    }
    const std::int64_t offset = read->header.base_offset;
    auto kept = sieve_.Pass(std::move(*read));
    if (!kept) {
      return Fail(
          ErrorCode::kCorruption,
          "the source log is corrupt, so use another copy; cannot read the batch at offset " +
              std::to_string(offset) + ": " + kept.error().text,
          log_.folder);
    }
    if (*kept) ahead_.push_back(std::move(**kept));
  }
  return {};
}

Result<std::optional<Batch>> DenseReader::Next() {
  if (log_.end > INT64_MAX / 2)
    return Fail(ErrorCode::kCorruption,
                "the log ends at an invalid offset; the source is corrupt, so use another copy",
                log_.folder);
  KRONIKA_TRY(ReadAhead());
  const std::int64_t gap =
      (ahead_.empty() ? log_.end : ahead_.front().header.base_offset) - next_offset_;
  if (gap > kGapMax)
    return Fail(ErrorCode::kCorruption,
                "the gap between offsets is too large to be valid; the source is corrupt, so use "
                "another copy",
                log_.folder);
  if (gap > 0) {
    const auto size = static_cast<std::int32_t>(std::min<std::int64_t>(gap, INT32_MAX));
    ahead_.push_front(BatchOf({.base_offset = next_offset_, .last_offset_delta = size - 1}, {}));
  }
  if (ahead_.empty()) return std::nullopt;
  Batch out = std::move(ahead_.front());
  ahead_.pop_front();
  next_offset_ = out.header.next_offset();
  return out;
}

std::int64_t LogFacts::FirstAborted() const {
  std::int64_t out = INT64_MAX;
  for (const auto& [producer, offset] : doubts.aborts) out = std::min(out, offset);
  return out;
}

Result<LogFacts> CheckLog(const StoredLog& log, Watcher& watcher, LossQuery losses) {
  LogFacts out{.end = log.start};
  for (DenseReader reader(log);;) {
    KRONIKA_ASSIGN(const auto batch, reader.Next());
    if (!batch) {
      out.doubts.aborts = reader.aborted();
      return out;
    }
    const wal::BatchHeader& header = batch->header;
    KRONIKA_TRY(watcher.Passed(header.total_bytes, header.next_offset() - out.end));
    out.end = header.next_offset();
    out.bytes += header.total_bytes;
    out.batch_bytes_max = std::max(out.batch_bytes_max, header.total_bytes);
    // The header holds the CRC of the rest.
    out.crc = crc32c::Extend(out.crc, batch->bytes.bytes().first(wal::kBatchHeaderBytes));
    out.has_gaps = out.has_gaps || header.record_count <= header.last_offset_delta;
    if (losses.doubts_commits && IsCommitMarker(*batch))
      out.doubts.commits.try_emplace(header.producer_id, header.base_offset);
    if (header.control()) continue;
    out.records += header.record_count;
    if (header.max_timestamp >= 0 && header.max_timestamp < losses.expired_before_ms)
      out.expired += header.record_count;
    if (losses.counts_keyless) out.keyless += CountKeyless(*batch);
  }
}

}  // namespace kronika::backup
