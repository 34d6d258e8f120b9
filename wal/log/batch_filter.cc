// See batch_filter.h.
#include "wal/log/batch_filter.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/planted.h"
#include "wal/log/aborted_of_run.h"
#include "wal/recompress.h"
#include "wal/record_reader.h"

namespace kronika::wal {
namespace {

// Invariant 2. Nothing is of its time: searches by time pass over it.
Slice WithoutRecords(BatchHeader header) {
  header.attributes = static_cast<std::int16_t>(header.attributes & ~(kDeleteHorizonBit | 7));
  header.base_timestamp = header.max_timestamp = kNoTimestamp;
  header.record_count = 0;
  return MakeBatch(header, {});
}

struct HashedRecord {
  std::int64_t offset = 0;
  std::int64_t timestamp = 0;
  std::optional<Hash128> key;
  bool has_value = false;
};

// Gives the records of a batch, whose keys it hashes some records ahead (OffsetMap::Hash).
class HashingReader {
 public:
  HashingReader(Bytes batch, const BatchHeader& header, const OffsetMap& map)
      : reader_(batch, header), map_(map) {}

  // Null at the end.
  Result<const HashedRecord*> Next() {
    if (next_ == count_) KRONIKA_TRY(ReadAhead());
    return next_ < count_ ? &ahead_[next_++] : nullptr;
  }

 private:
  Status ReadAhead() {
    for (next_ = count_ = 0; count_ < ahead_.size() && !ended_; ++count_) {
      KRONIKA_ASSIGN(const auto* record, reader_.Next());
      ended_ = record == nullptr;
      if (ended_) break;
      ahead_[count_] = {record->offset, record->timestamp,
                        record->key.transform([this](Bytes key) { return map_.Hash(key); }),
                        record->value.has_value()};
    }
    return {};
  }

  RecordReader reader_;
  const OffsetMap& map_;
  std::array<HashedRecord, 16> ahead_;
  std::size_t next_ = 0, count_ = 0;
  bool ended_ = false;
};

class BatchRun {
 public:
  BatchRun(const Slice& batch, const BatchHeader& header, const FilterRules& rules)
      : batch_(batch), header_(header), rules_(rules) {}

  Status Choose(Filtered& out) {
    HashingReader reader(batch_.bytes(), header_, rules_.map);
    while (true) {
      KRONIKA_ASSIGN(auto record, reader.Next());
      if (record == nullptr) return {};
      keeps_.push_back(Keeps(*record, out));
      if (!keeps_.back()) continue;
      ++kept_;
      tombstones_ = tombstones_ || !record->has_value || header_.control();
      max_timestamp_ = kept_ == 1 ? record->timestamp : std::max(max_timestamp_, record->timestamp);
    }
  }

  // At least one record is kept.
  Result<Slice> Rebuild() {
    BatchHeader header = header_;
    if (NotesTime()) {
      header.attributes = static_cast<std::int16_t>(header.attributes | kDeleteHorizonBit);
      header.base_timestamp = rules_.now_ms + rules_.delete_retention_ms;
    }
    if (header.timestamp_type() == TimestampType::kCreateTime)
      header.max_timestamp = max_timestamp_;
    header.record_count = static_cast<std::int32_t>(kept_);
    BatchWriter writer({.codec = header.codec()});
    RecordReader reader(batch_.bytes(), header_);
    for (const bool keeps : keeps_) {
      KRONIKA_ASSIGN(const auto* record, reader.Next());
      if (keeps) KRONIKA_TRY(writer.Add(*record, header.base_timestamp));
    }
    return writer.Finish(header);
  }

  bool unchanged() const { return kept_ == keeps_.size() && !NotesTime(); }
  std::uint64_t kept() const { return kept_; }

 private:
  // A pass that does not cover the whole batch leaves that to the next one (invariant 3).
  bool NotesTime() const {
    return tombstones_ && !header_.has_delete_horizon() && header_.last_offset() < rules_.map_end;
  }

  bool Keeps(const HashedRecord& record, Filtered& out) const {
    const bool too_early = KRONIKA_PLANTED("tombstone-dropped-too-early") && !record.has_value;
    if (record.offset >= rules_.map_end && !too_early) return true;
    if (!header_.control()) {
      if (!record.key || rules_.map.Find(*record.key) > record.offset) return false;
      if (record.has_value) return true;
    }
    const bool time_is_up =
        header_.has_delete_horizon() && rules_.now_ms >= header_.delete_horizon_ms();
    if (!time_is_up && !too_early) return true;
    if (header_.control()) out.markers_removed.push_back(record.offset);
    out.tombstone_removed = std::max(out.tombstone_removed, record.offset);
    return false;
  }

  const Slice& batch_;
  const BatchHeader& header_;
  const FilterRules& rules_;
  std::vector<bool> keeps_;  // of each record
  std::uint64_t kept_ = 0;
  bool tombstones_ = false;
  std::int64_t max_timestamp_ = kNoTimestamp;
};

// Whether it is a marker that follows batches of its transaction (invariant 4).
bool EndsBatchesSeen(const BatchHeader& header, std::set<std::int64_t>& before_marker) {
  if (header.control()) return before_marker.erase(header.producer_id) > 0;
  if (header.transactional()) before_marker.insert(header.producer_id);
  return false;
}

Status FilterOne(const Slice& batch, const BatchHeader& header, const FilterRules& rules,
                 const AbortedOfRun& aborted, Filtered& out) {
  if (EndsBatchesSeen(header, out.before_marker) ||
      (header.record_count == 0 && header.base_offset >= rules.map_end)) {
    out.batches.push_back(batch);
    return {};
  }
  BatchRun run(batch, header, rules);
  if (!aborted.Holds(header)) KRONIKA_TRY(run.Choose(out));
  out.records_seen += static_cast<std::uint64_t>(header.record_count);
  out.records_kept += run.kept();
  if (run.kept() > 0 && run.unchanged()) {
    out.batches.push_back(batch);
    return {};
  }
  out.changed = true;
  if (run.kept() > 0) {
    KRONIKA_ASSIGN(auto rebuilt, run.Rebuild());
    out.batches.push_back(std::move(rebuilt));
    return {};
  }
  const auto last = rules.last_batches.find(header.producer_id);
  if (header.has_producer_id() && last != rules.last_batches.end() &&
      last->second == header.base_offset)
    out.batches.push_back(WithoutRecords(header));
  return {};
}

// A few batches of a run would hold the memory of all of it.
void LetGoOf(const Slice& run, std::size_t first, Slices& batches) {
  const auto inside = [&](const Slice& batch) {
    return batch.data() >= run.data() && batch.data() < run.data() + run.size();
  };
  std::size_t bytes = 0;
  for (std::size_t i = first; i < batches.size(); ++i)
    bytes += inside(batches[i]) ? batches[i].size() : 0;
  if (bytes * 2 >= run.size()) return;
  for (std::size_t i = first; i < batches.size(); ++i) {
    if (inside(batches[i])) batches[i] = Slice::CopyOf(batches[i].bytes());
  }
}

}  // namespace

Status FilterBatches(const Slice& run, const FilterRules& rules, Filtered& out) {
  const std::size_t first = out.batches.size();
  const AbortedOfRun aborted(run, rules.aborted);
  for (std::size_t at = 0; at < run.size();) {
    const BatchHeader header = HeaderAt(run, at);
    const Slice batch = run.Sub(at, header.total_bytes);
    KRONIKA_TRY(FilterOne(batch, header, rules, aborted, out));
    at += header.total_bytes;
  }
  LetGoOf(run, first, out.batches);
  return {};
}

Result<bool> MapKeys(const Slice& run, std::int64_t& next, OffsetMap& map,
                     const AbortedIndex& aborted) {
  const AbortedOfRun ignored(run, aborted);
  for (std::size_t at = 0; at < run.size();) {
    const BatchHeader header = HeaderAt(run, at);
    const Bytes batch = run.bytes().subspan(at, header.total_bytes);
    at += header.total_bytes;
    if (header.next_offset() <= next) continue;
    if (!header.control() &&
        (!ignored.Holds(header) || KRONIKA_PLANTED("aborted-records-compact"))) {
      HashingReader reader(batch, header, map);
      while (true) {
        KRONIKA_ASSIGN(auto record, reader.Next());
        if (record == nullptr) break;
        if (record->offset < next) continue;
        if (record->key && !map.Put(*record->key, record->offset)) return false;
        next = record->offset + 1;
      }
    }
    next = header.next_offset();
  }
  return true;
}

}  // namespace kronika::wal
