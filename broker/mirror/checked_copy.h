// CheckedCopy is a PartitionCopy that compares its last batch with the source's after each Locate.
// That shows a tail which the source has replaced without a new leader epoch (safety rule M2).
//
// It stands between LinkPuller and the copy, which sees no batch before the check has ended.
// Only two batches that contradict each other stop the copy. If either is missing, it goes on.
#pragma once

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/mirror/partition_copy.h"
#include "broker/partition/partition.h"
#include "metadata/image/image.h"
#include "wal/record_batch.h"

namespace kronika::broker {

class CheckedCopy final : public PartitionCopy {
 public:
  CheckedCopy(const Environment& environment, Partitions& partitions, PartitionId id,
              const metadata::Topic& topic, const MirrorPosition& position)
      : PartitionCopy(environment, id, topic.name, *topic.mirror, position),
        loop_(environment.loop),
        partitions_(partitions),
        partition_id_(id),
        mirror_period_(topic.mirror->period) {}

  // BrokerMirrors makes no other kind of copy.
  static CheckedCopy& Of(PartitionCopy& copy) { return static_cast<CheckedCopy&>(copy); }

  // In place of query(). None while the local batch is being read.
  std::optional<MirrorSource::Query> NextQuery() {
    MirrorSource::Query out = query();
    if (!check_ || phase() != Phase::kFetch) return out;
    if (!check_->reading) ReadLastBatch();
    const bool overdue = loop_.Now() - check_->since >= kPatience;
    if (!check_->read && !overdue) return std::nullopt;
    if (!check_->ours || (overdue && check_->unanswered >= kUnansweredMax)) {
      check_.reset();
    } else if (check_->source_reaches_end) {
      --out.offset;
      ++check_->unanswered;
    }
    return out;
  }

  // In place of OnLocated().
  void TakeLocated(const MirrorSource::Located& located, Instant asked_at) {
    OnLocated(located, asked_at);
    check_.reset();
    // Without an epoch nothing was copied in this period, as after a reversal.
    if (phase() != Phase::kFetch || query().copied_epoch < 0 || located.log_start >= query().offset)
      return;
    check_ = std::make_shared<Check>();
    check_->offset = query().offset - 1;
    check_->since = loop_.Now();
    check_->source_reaches_end = located.high_watermark > check_->offset;
    ReadLastBatch();
  }

  // In place of OnFetched().
  void TakeFetched(MirrorSource::Fetched fetched, Instant asked_at) {
    if (!check_ || phase() != Phase::kFetch) return OnFetched(std::move(fetched), asked_at);
    const std::int64_t offset = check_->offset;
    if (!check_->source_reaches_end) {
      check_->source_reaches_end = fetched.high_watermark > offset;
      check_->since = loop_.Now();
      fetched.batches.clear();
    } else if (IsUnreadable(fetched.error)) {
      return check_.reset();
    } else if (!fetched.batches.empty()) {
      const auto theirs = HeaderAt(fetched.batches.front(), offset);
      // A restore from a backup cuts the batch in which the log starts.
      const bool is_whole = check_->ours->base_offset >= fetched.log_start;
      if (theirs && is_whole && Contradict(*check_->ours, *theirs)) return StopAsDiverged();
      check_.reset();
      std::erase_if(fetched.batches, [offset](const Slice& batch) {
        const auto header = wal::ParseBatchHeader(batch.bytes());
        return header && header->last_offset() <= offset;
      });
    }
    OnFetched(std::move(fetched), asked_at);
  }

 private:
  // A batch that takes longer, perhaps from a failing bucket, is not compared. The source's must
  // also have missed many fetches, because a rate limit may delay its turn.
  static constexpr Duration kPatience = std::chrono::seconds(30);
  static constexpr int kUnansweredMax = 100;

  struct Check {
    std::int64_t offset = 0;  // the last copied one
    Instant since;
    // Until then fetches ask for the copy's end, which a shorter source refuses.
    bool source_reaches_end = false;
    bool reading = false;
    bool read = false;
    int unanswered = 0;
    std::optional<wal::BatchHeader> ours;
  };

  static bool IsUnreadable(KafkaError error) {
    return error == KafkaError::kCorruptMessage || error == KafkaError::kKafkaStorageError ||
           error == KafkaError::kUnknownServerError ||
           error == KafkaError::kUnsupportedForMessageFormat;
  }

  // None for a batch at other offsets, a filler, or one that compaction has emptied.
  static std::optional<wal::BatchHeader> HeaderAt(const Slice& batch, std::int64_t offset) {
    const auto header = wal::ParseBatchHeader(batch.bytes());
    if (!header || header->record_count <= 0 || header->base_offset > offset ||
        header->last_offset() < offset)
      return std::nullopt;
    return *header;
  }

  // Compaction may have rewritten either batch, but it keeps the producer.
  static bool Contradict(const wal::BatchHeader& ours, const wal::BatchHeader& theirs) {
    if (ours.producer_id != theirs.producer_id) return true;
    const auto is_rewritten = [](const wal::BatchHeader& header) {
      return header.record_count <= header.last_offset_delta || header.has_delete_horizon();
    };
    if (is_rewritten(ours) || is_rewritten(theirs)) return false;
    return ours.base_offset != theirs.base_offset || ours.crc != theirs.crc;
  }

  // Does nothing until the batch is committed.
  void ReadLastBatch() {
    Partition* partition = partitions_.Find(partition_id_.topic, partition_id_.number);
    if (partition == nullptr || partition->Status().high_watermark <= check_->offset) return;
    check_->reading = true;
    partition->Read({.offset = check_->offset, .bytes_max = 1, .first_batch_whole = true},
                    [check = check_](const ReadResult& result) {
                      check->read = true;
                      if (result.error == KafkaError::kNone && !result.records.empty())
                        check->ours = HeaderAt(Flatten(result.records), check->offset);
                    });
  }

  void StopAsDiverged() {
    std::string text = fmt::format(
        "the source has lost records that were copied: it now has another batch at offset {}",
        check_->offset);
    Partition* partition = partitions_.Find(partition_id_.topic, partition_id_.number);
    PartitionMirror* log = partition != nullptr ? partition->mirror() : nullptr;
    if (log != nullptr && log->Position(mirror_period_).term == term())
      IgnoreError(log->Stop(mirror_period_, MirrorStop::kDiverged, text), "the check is repeated");
    Restart(std::move(text));
  }

  Loop& loop_;
  Partitions& partitions_;
  const PartitionId partition_id_;
  const std::uint32_t mirror_period_;
  std::shared_ptr<Check> check_;  // shared with the local read; null when no check is due
};

}  // namespace kronika::broker
