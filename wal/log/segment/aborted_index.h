// AbortedIndex: the aborted transactions whose markers are in a log. Readers with read_committed
// are told of them, and compaction drops their records.
//
// A value. Copies share their entries until one of them changes, so another thread may read a copy.
// 1. Entries are in the order of their markers.
// 2. The log has an entry exactly as long as it has its marker. A client that gets an entry without
//    the marker drops the producer's later batches, too.
//
// Source: KIP-98, "Reading the transactional messages".
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace kronika::wal {

struct AbortedTransaction {
  std::int64_t producer_id = -1;
  std::int64_t first_offset = 0;
  std::int64_t marker_offset = 0;
  bool operator==(const AbortedTransaction&) const = default;
};

class AbortedIndex {
 public:
  std::size_t size() const { return entries().size(); }
  bool empty() const { return entries().empty(); }

  // Its marker lies behind all others.
  void Add(const AbortedTransaction& aborted);
  // Keeps the entries whose markers lie in [from, to). False: it had no others.
  bool KeepMarkersIn(std::int64_t from, std::int64_t to);
  // `markers` are ascending offsets. False: none of them had an entry.
  bool RemoveMarkers(std::span<const std::int64_t> markers);

  // The transactions that began below `to` and ended at `from` or later.
  std::vector<AbortedTransaction> Overlapping(std::int64_t from, std::int64_t to) const;

  // u32 count; of each entry i64 producer id, first offset, marker offset.
  void Encode(LeWriter& out) const;
  // kCorruption: cut off, out of order, or a marker at `end_offset` or later.
  static Result<AbortedIndex> Decode(LeReader& in, std::int64_t end_offset);

  bool operator==(const AbortedIndex& other) const;

 private:
  struct Entry : AbortedTransaction {
    // Neither this transaction nor one behind it begins earlier, so a search can stop here.
    std::int64_t first_offset_min = 0;
  };
  std::span<const Entry> entries() const {
    return entries_ ? std::span<const Entry>(*entries_) : std::span<const Entry>();
  }
  // The entries whose markers lie at `offset` or later.
  std::span<const Entry> From(std::int64_t offset) const;
  void Assign(std::vector<Entry> entries);

  std::shared_ptr<std::vector<Entry>> entries_;  // null: none
};

}  // namespace kronika::wal
