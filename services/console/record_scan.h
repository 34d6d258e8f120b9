// RecordScan: picks one page of records out of many partitions, the newest or the oldest first.
// The caller fetches where it is told to, and may stop at any time.
//
// Pure; one thread at a time. Invariants:
// 1. Each matching record of the ranges is either in Records() or in Rest(). So a scan of Rest()
//    gives the next page, and no record is lost or repeated.
// 2. The records of a partition keep the order of their offsets. Partitions are merged by time.
// 3. At most two pages of excerpts are held, however much is read.
//
// Fetch reads only forwards. To go backwards a window before the end of the range is fetched. If
// the answer stops short of that end, it is dropped and the window shrinks.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "services/console/excerpt.h"
#include "services/console/form.h"

namespace kronika::web {

struct Range {
  std::int64_t from = 0;
  std::int64_t to = 0;  // the first offset behind it
};
using Ranges = std::map<std::int32_t, Range>;  // by partition

// "PARTITION.FROM.TO_PARTITION.FROM.TO", which the page sends back to go on.
std::string ToText(const Ranges& ranges);
Result<Ranges> ParseRanges(std::string_view text);

struct ScanOptions {
  bool newest_first = true;
  std::function<bool(const wal::RecordView&)> matches = [](const wal::RecordView&) { return true; };
  std::size_t records_max = kRowsPerPage;
  std::size_t bytes_max = SIZE_MAX;  // of a page's excerpts, unless it has only one
  ExcerptLimits limits = {};
  // Asked between two batches: whether to stop. A small answer can decompress to gigabytes.
  std::function<bool()> out_of_time = [] { return false; };
};

class RecordScan {
 public:
  RecordScan(const Ranges& ranges, ScanOptions options);

  // Where to fetch this partition of the ranges; none: it has no more for this page.
  std::optional<std::int64_t> Next(std::int32_t partition) const;
  // The answer to a fetch of up to `bytes_max` at Next(). False: it has no whole batch.
  // `aborted` has the base offsets of batches to pass over. kCorruption: a batch cannot be read.
  Result<bool> Take(std::int32_t partition, const Slice& fetched, std::size_t bytes_max,
                    const std::set<std::int64_t>& aborted = {});

  std::vector<RecordExcerpt> Records() const;
  Ranges Rest() const;
  // Moves all but the first `count` of Records() back into Rest().
  void Truncate(std::size_t count);

 private:
  struct Partition {
    Range unread;
    std::int64_t window = 1;
    std::int64_t rank = INT64_MIN;  // never falls, whatever the timestamps do
    bool done = false;
  };
  Status TakeBatch(std::int32_t partition, const wal::BatchHeader& header, const Slice& batch,
                   bool hidden);
  void Offer(RecordExcerpt record);
  void DropLast();
  bool Overflows(std::size_t records, std::size_t bytes) const;
  std::int64_t RankOf(std::int64_t timestamp) const;

  const ScanOptions options_;
  std::map<std::int32_t, Partition> partitions_;
  std::multimap<std::int64_t, RecordExcerpt> page_;  // by rank: the lowest is shown first
  std::size_t page_bytes_ = 0;
};

}  // namespace kronika::web
