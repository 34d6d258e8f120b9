// See last_batch_check.h.
#include "broker/mirror/shard/last_batch_check.h"

#include <utility>

#include "broker/partition/partition.h"
#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

// A batch that takes longer, perhaps from a failing bucket, is not compared. The source's must
// also be missing from many responses in a row that had room for it.
constexpr Duration kLastBatchPatience = std::chrono::seconds(30);
constexpr int kLastBatchFetchesMax = 100;

bool IsUnreadableAtSource(KafkaError error) {
  return error == KafkaError::kCorruptMessage || error == KafkaError::kKafkaStorageError ||
         error == KafkaError::kUnknownServerError ||
         error == KafkaError::kUnsupportedForMessageFormat;
}

// None for a batch at other offsets, a filler, or one that compaction has emptied.
std::optional<wal::BatchHeader> ComparableHeaderAt(const Slice& batch, std::int64_t offset) {
  const auto header = wal::ParseBatchHeader(batch.bytes());
  if (!header || header->record_count <= 0 || header->base_offset > offset ||
      header->last_offset() < offset)
    return std::nullopt;
  return *header;
}

// Compaction may have rewritten either batch, but it keeps the producer.
bool BatchesContradict(const wal::BatchHeader& ours, const wal::BatchHeader& theirs) {
  if (ours.producer_id != theirs.producer_id) return true;
  const auto is_rewritten = [](const wal::BatchHeader& header) {
    return header.record_count <= header.last_offset_delta || header.has_delete_horizon();
  };
  if (is_rewritten(ours) || is_rewritten(theirs)) return false;
  if (ours.base_offset != theirs.base_offset) return true;
  // A source may store the same records again with another codec.
  return ours.attributes == theirs.attributes ? ours.crc != theirs.crc
                                              : ours.max_timestamp != theirs.max_timestamp;
}

}  // namespace

struct LastBatchCheck::Check {
  std::int64_t offset = 0;  // the last copied one
  Instant since;
  // Until then fetches ask for the copy's end, which a shorter source refuses.
  bool source_reaches_end = false;
  bool reading = false;
  bool read = false;
  int unanswered = 0;
  std::optional<wal::BatchHeader> ours;
};

void LastBatchCheck::Begin(const MirrorSource::Query& next, const MirrorSource::Located& located) {
  const std::shared_ptr<Check> unfinished = std::exchange(check_, nullptr);
  // Without an epoch nothing was copied in this period, as after a reversal.
  if (next.copied_epoch < 0 || located.log_start >= next.offset) return;
  // A slow local read is not repeated, or the partition could miss its turn on every connection.
  const bool has_ours = unfinished && unfinished->ours && unfinished->offset == next.offset - 1;
  check_ = has_ours ? unfinished : std::make_shared<Check>();
  check_->offset = next.offset - 1;
  check_->since = loop_.Now();
  check_->source_reaches_end = located.high_watermark > check_->offset;
  check_->unanswered = 0;
  if (!has_ours) ReadLastBatch();
}

std::optional<MirrorSource::Query> LastBatchCheck::NextFetch(MirrorSource::Query next) {
  if (!check_) return next;
  if (!check_->reading) ReadLastBatch();
  const bool overdue = loop_.Now() - check_->since >= kLastBatchPatience;
  if (!check_->read && !overdue) return std::nullopt;
  if (!check_->ours || (overdue && check_->unanswered >= kLastBatchFetchesMax)) {
    check_.reset();
  } else if (check_->source_reaches_end) {
    --next.offset;
  }
  return next;
}

LastBatchCheck::Verdict LastBatchCheck::OnFetched(MirrorSource::Fetched& fetched) {
  if (!check_) return Verdict::kUseResponse;
  const std::int64_t offset = check_->offset;
  if (!check_->source_reaches_end) {
    check_->source_reaches_end = fetched.high_watermark > offset;
    check_->since = loop_.Now();
    fetched.batches.clear();
  } else if (IsUnreadableAtSource(fetched.error)) {
    check_.reset();
    return Verdict::kIgnoreResponse;
  } else if (!fetched.batches.empty()) {
    const auto theirs = ComparableHeaderAt(fetched.batches.front(), offset);
    // A restore from a backup cuts the batch in which the log starts.
    const bool is_whole = check_->ours->base_offset >= fetched.log_start;
    if (theirs && is_whole && BatchesContradict(*check_->ours, *theirs)) return Verdict::kDiverged;
    check_.reset();
    std::erase_if(fetched.batches, [offset](const Slice& batch) {
      const auto header = wal::ParseBatchHeader(batch.bytes());
      return header && header->last_offset() <= offset;
    });
  }
  return Verdict::kUseResponse;
}

void LastBatchCheck::OnResponse(bool had_room) {
  if (check_)
    check_->unanswered = had_room && check_->source_reaches_end ? check_->unanswered + 1 : 0;
}

void LastBatchCheck::ReadLastBatch() {
  Partition* partition = partitions_.Find(id_.topic, id_.number);
  if (partition == nullptr || partition->Status().high_watermark <= check_->offset) return;
  check_->reading = true;
  check_->since = loop_.Now();
  partition->Read({.offset = check_->offset, .bytes_max = 1, .first_batch_whole = true},
                  [check = check_](const ReadResult& result) {
                    check->read = true;
                    if (result.error == KafkaError::kNone && !result.records.empty())
                      check->ours = ComparableHeaderAt(Flatten(result.records), check->offset);
                  });
}

}  // namespace kronika::broker
