// See digest.h.
#include "wal/log/scrub/digest.h"

#include <algorithm>
#include <utility>

#include "base/crypto/siphash.h"
#include "base/planted.h"
#include "wal/log/aborted_of_run.h"
#include "wal/log/offset_map.h"
#include "wal/log/scrub/log_scan.h"

namespace kronika::wal {
namespace {

// Calls `take` with the committed records of `run` that lie in the range and have a key, until it
// returns false.
template <class Take>
Result<bool> ForEachKeyed(const Slice& run, OffsetRange range, const AbortedIndex& index,
                          Take take) {
  const AbortedOfRun aborted(run, index);
  for (std::size_t at = 0; at < run.size();) {
    const BatchHeader header = HeaderAt(run, at);
    const Bytes batch = run.bytes().subspan(at, header.total_bytes);
    at += header.total_bytes;
    if (!range.Meets(header) || header.control()) continue;
    if (aborted.Holds(header) && !KRONIKA_PLANTED("fold-counts-aborted")) continue;
    RecordReader reader(batch, header);
    while (true) {
      const auto next = reader.Next();
      if (!next) return Fail(ErrorCode::kInvalidArgument, next.error().Describe());
      const RecordView* record = *next;
      if (record == nullptr) break;
      if (record->offset < range.from || record->offset >= range.to || !record->key) continue;
      if (!take(*record, *record->key)) return false;
    }
  }
  return true;
}

// The keys above `cleaned_to` go into a map, then every record is looked up in it. Keys that do not
// fit are divided into shards by their hash, and each shard takes two such walks.
class FoldRun : public std::enable_shared_from_this<FoldRun> {
 public:
  FoldRun(const Manifest& log, const FoldRange& fold, std::weak_ptr<LogScan> scan,
          Done<std::uint64_t> done)
      : fold_(fold),
        dirty_{std::clamp(log.cleaned_to, fold.range.from, fold.end), fold.end},
        aborted_(log.aborted),
        scan_(std::move(scan)),
        done_(std::move(done)) {}

  void MapShard() {
    map_.reset();
    full_ = false;
    auto self = shared_from_this();
    scan_.lock()->Walk(
        dirty_, [self](const Slice& run) { return self->MapKeysOf(run); },
        [self](Status status) {
          if (!status) return self->done_(std::unexpected(std::move(status).error()));
          if (!self->full_) return self->SumShard();
          self->shards_ *= 2;
          self->shard_ = self->sum_ = 0;
          self->MapShard();
        });
  }

 private:
  bool InShard(Bytes key) const {
    return shards_ == 1 || SipHash128({1, 1}, key).high % shards_ == shard_;
  }

  Result<bool> MapKeysOf(const Slice& run) {
    const auto keys_max = static_cast<std::size_t>(dirty_.to - dirty_.from);
    if (!map_) map_ = std::make_unique<OffsetMap>(SipSeed{}, fold_.map_bytes_max, keys_max);
    return ForEachKeyed(run, dirty_, aborted_, [this](const RecordView& record, Bytes key) {
      full_ = InShard(key) && !map_->Put(key, record.offset);
      return !full_;
    });
  }

  Result<bool> SumRecordsOf(const Slice& run) {
    return ForEachKeyed(run, fold_.range, aborted_, [this](const RecordView& record, Bytes key) {
      if (!record.value || !InShard(key) || (map_ && map_->Find(key) > record.offset)) return true;
      Hash128 hash{static_cast<std::uint64_t>(record.offset),
                   static_cast<std::uint64_t>(record.timestamp)};
      for (const Bytes part : {key, *record.value, record.header_bytes})
        hash = SipHash128({hash.low, hash.high}, part);
      sum_ += hash.low;
      return true;
    });
  }

  void SumShard() {
    auto self = shared_from_this();
    scan_.lock()->Walk(
        fold_.range, [self](const Slice& run) { return self->SumRecordsOf(run); },
        [self](Status status) {
          if (!status) return self->done_(std::unexpected(std::move(status).error()));
          if (++self->shard_ < self->shards_) return self->MapShard();
          self->done_(self->sum_);
        });
  }

  const FoldRange fold_;
  const OffsetRange dirty_;
  const AbortedIndex aborted_;
  const std::weak_ptr<LogScan> scan_;  // it owns this object, and lives while it calls back
  Done<std::uint64_t> done_;
  std::unique_ptr<OffsetMap> map_;
  bool full_ = false;
  std::uint64_t shards_ = 1;
  std::uint64_t shard_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace

std::uint64_t DigestOfBatches(const Slice& run, OffsetRange range) {
  std::uint64_t sum = 0;
  for (std::size_t at = 0; at < run.size();) {
    const BatchHeader header = HeaderAt(run, at);
    if (range.Meets(header)) sum += SipHash128({}, run.bytes().subspan(at, header.total_bytes)).low;
    at += header.total_bytes;
  }
  return sum;
}

void LogDigests::OfBatches(OffsetRange range, ReadPace pace, Done<std::uint64_t> done) {
  auto sum = std::make_shared<std::uint64_t>(0);
  auto add = [sum, range](const Slice& run) {
    *sum += DigestOfBatches(run, range);
    return true;
  };
  std::make_shared<LogScan>(core_, range, std::move(pace))
      ->Walk(range, std::move(add), [sum, done = std::move(done)](Status status) mutable {
        if (!status) return done(std::unexpected(std::move(status).error()));
        done(*sum);
      });
}

void LogDigests::OfFold(const FoldRange& fold, ReadPace pace, Done<std::uint64_t> done) {
  const auto scan =
      std::make_shared<LogScan>(core_, OffsetRange{fold.range.from, fold.end}, std::move(pace));
  scan->SkipSideFiles();
  std::make_shared<FoldRun>(core_->identity, fold, scan, std::move(done))->MapShard();
}

}  // namespace kronika::wal
