// AbortedOfRun: which batches of one run of whole batches belong to aborted transactions.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/check.h"
#include "wal/log/segment/aborted_index.h"
#include "wal/record_batch.h"

namespace kronika::wal {

// Of the batch at position `at` of a run that was checked.
inline BatchHeader HeaderAt(const Slice& run, std::size_t at) {
  const auto header = ParseBatchHeader(run.bytes().subspan(at));
  KRONIKA_CHECK(header && header->total_bytes <= run.size() - at, "runs hold whole batches");
  return *header;
}

class AbortedOfRun {
 public:
  AbortedOfRun(const Slice& run, const AbortedIndex& index) {
    if (index.empty()) return;
    std::int64_t from = INT64_MAX, to = 0;
    for (std::size_t at = 0; at < run.size();) {
      const BatchHeader header = HeaderAt(run, at);
      from = std::min(from, header.base_offset);
      to = header.next_offset();
      at += header.total_bytes;
    }
    for (const auto& aborted : index.Overlapping(from, to))
      first_offsets_[{aborted.producer_id, aborted.marker_offset}] = aborted.first_offset;
  }

  bool Holds(const BatchHeader& header) const {
    if (!header.transactional() || header.control()) return false;
    const auto next = first_offsets_.lower_bound({header.producer_id, header.base_offset});
    return next != first_offsets_.end() && next->first.first == header.producer_id &&
           next->second <= header.base_offset;
  }

 private:
  // By producer id and marker offset.
  std::map<std::pair<std::int64_t, std::int64_t>, std::int64_t> first_offsets_;
};

}  // namespace kronika::wal
