// RemoteLog: the batches that a catalog names, by offset and by time.
//
// On the broker's loop. A small value, which its operations copy. Completions run inside the call
// if the caches have all that it takes; errors are as DownloadCache's.
// 1. Every byte was checked against sums that lead back to the catalog (safety rule S3).
// 2. An object that cannot be read is an error, and never passed over. If it is the only one, the
//    records of all others can still be read.
#pragma once

#include <functional>
#include <optional>

#include "wal/record_reader.h"
#include "wal/remote/download_cache.h"
#include "wal/tail.h"

namespace kronika::wal {

class HeavyReads;

// Apart, so that a reader's chunks do not push out the trailers that lead to them.
struct RemoteCaches {
  DownloadCache trailers;
  DownloadCache chunks;
};

struct RemoteRange {
  BatchRange range;
  std::vector<AbortedTransaction> aborted = {};  // those that reach into it
  std::optional<Download::Id> ended_chunk = std::nullopt;
};

struct FoundExtent {
  std::optional<Span> extent;
  std::int64_t later_max_timestamp = kNoTimestamp;  // of all extents behind it
};

class RemoteLog {
 public:
  using TrailerPtr = std::shared_ptr<const Trailer>;
  using FoundRecord = std::optional<OffsetAndTimestamp>;
  // If it is false of a span, it has to be false of each of its extents.
  using SpanFilter = std::function<bool(const Span&)>;

  // `heavy_reads` is for searches by time, as in LogEnvironment.
  RemoteLog(RemoteCaches& caches, CatalogPtr catalog, HeavyReads* heavy_reads = nullptr)
      : caches_(&caches), catalog_(std::move(catalog)), heavy_reads_(heavy_reads) {}

  // Offsets are at or above the catalog's start.
  // Batches of one chunk, from the one that holds `offset` on. If compaction left none, the range
  // is empty and at the catalog's end.
  void Read(std::int64_t offset, const ReadLimits& limits, Callback<RemoteRange> done) const;
  // A reader got `read`: downloads what it will ask for next, below `local_start`.
  void ReadAhead(const RemoteRange& read, std::int64_t local_start) const;

  struct TimeQuery {
    std::int64_t at_least = 0;
    std::int64_t from = 0;
    std::int64_t to = INT64_MAX;  // extents that begin here or later are left out
  };
  void FindTimestamp(TimeQuery query, Callback<FoundRecord> done) const;
  // The first record with the largest timestamp; none if that is below `at_least`.
  void FindLargestTimestamp(std::int64_t at_least, Callback<FoundRecord> done) const;
  // The first extent that ends above `from` and passes the filter, if there is a filter.
  void FindExtent(std::int64_t from, SpanFilter filter, Callback<FoundExtent> done) const;
  // Of the span's last extent.
  void ReadTrailer(const Span& span, Callback<TrailerPtr> done) const;
  const Catalog& catalog() const { return *catalog_; }

 private:
  struct FoundChunk {
    TrailerPtr trailer = nullptr;  // null: there is none
    std::size_t number = 0;
    Slice batches = {};
    std::int64_t later_max_timestamp = kNoTimestamp;  // of the extents behind its own
  };
  // Reads the first chunk that may hold an answer to the query.
  void FindChunk(TimeQuery query, Callback<FoundChunk> done) const;
  Download DownloadOf(const TrailerPtr& trailer, std::size_t chunk) const;
  void Prefetch(std::int64_t from, std::int64_t to, std::size_t chunks) const;
  // For a search that goes on behind objects without records. A woken fetch repeats the whole
  // search, so their trailers must not be marked as passed.
  RemoteLog KeepingTrailers() const;

  RemoteCaches* caches_;
  CatalogPtr catalog_;
  HeavyReads* heavy_reads_;
  bool marks_passed_ = true;
};

}  // namespace kronika::wal
