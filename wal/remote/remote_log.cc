// See remote_log.h.
#include "wal/remote/remote_log.h"

#include <algorithm>
#include <utility>

#include "wal/log/find_timestamp.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kChunksAhead = 24;
constexpr std::int64_t kAnyTime = INT64_MIN;

// A completion that passes an error on to `done`, and else calls `next(value, done)`.
template <class T, class Next>
auto OnSuccess(Done<T> done, Next next) {
  return [done = std::move(done), next = std::move(next)](auto result) mutable {
    if (!result) return done(std::unexpected(std::move(result).error()));
    next(*std::move(result), std::move(done));
  };
}

// One FindExtent under way: from a span to its parts, until it is at a single extent.
struct ExtentSearch {
  RemoteLog log;
  DownloadCache* trailers = nullptr;
  std::int64_t from = 0;
  RemoteLog::SpanFilter filter = nullptr;
  bool marks_passed = false;  // set if the caller has passed the offsets below `from`
  bool may_detour = true;
  std::int64_t later_max_timestamp = kNoTimestamp;

  void Begin(Callback<FoundExtent> done) {
    if (from >= log.catalog().end_offset()) return done(FoundExtent{});
    Choose(log.catalog().spans, std::move(done));
  }

  void Choose(std::span<const Span> spans, Callback<FoundExtent> done) {
    auto at = std::ranges::upper_bound(spans, from, {}, &Span::end_offset);
    if (at == spans.end() || at->base_offset > from) return done(ReportUncoveredOffset());
    if (at != spans.begin()) MarkIfJustPassed(*(at - 1));
    for (; at != spans.end() && filter && !filter(*at); ++at) from = at->end_offset;
    if (at == spans.end()) return Begin(std::move(done));
    for (const Span& later : std::span(at + 1, spans.end()))
      later_max_timestamp = std::max(later_max_timestamp, later.max_timestamp);
    if (at->extents == 1) return done(FoundExtent{*at, later_max_timestamp});
    Open(*at, std::move(done));
  }

  std::unexpected<Error> ReportUncoveredOffset() const {
    const Catalog& catalog = log.catalog();
    const auto top = std::ranges::upper_bound(catalog.spans, from, {}, &Span::end_offset);
    auto failure = Fail(ErrorCode::kCorruption,
                        "an object's index does not cover offset " + std::to_string(from),
                        top == catalog.spans.end() ? "catalog" : catalog.KeyOf(*top));
    if (from >= catalog.start_offset) trailers->ReportFailure(failure.error());
    return failure;
  }

  // Otherwise a scan fills the cache with trailers that it no longer needs, and all downloads wait
  // for DownloadCache::kKeptMin.
  void MarkIfJustPassed(const Span& span) const {
    if (marks_passed && span.end_offset == from && from > log.catalog().start_offset)
      trailers->MarkPassed({log.catalog().KeyOf(span), span.last.trailer_position});
  }

  void Open(const Span& span, Callback<FoundExtent> done) const {
    log.ReadTrailer(span, [self = *this, end = span.end_offset, done = std::move(done)](
                              const Result<RemoteLog::TrailerPtr>& trailer) mutable {
      if (!trailer) return self.Detour(end, trailer.error(), std::move(done));
      std::vector<Span> parts = (*trailer)->before.spans;
      parts.push_back((*trailer)->extent.span);
      self.Choose(parts, std::move(done));
    });
  }

  // The trailer of the extent behind a span has its parts, too.
  void Detour(std::int64_t end, const Error& why, Callback<FoundExtent> done) {
    const bool is_lost = why.code == ErrorCode::kNotFound || why.code == ErrorCode::kCorruption;
    if (!is_lost || !std::exchange(may_detour, false)) return done(std::unexpected(why));
    auto choose = [self = *this](const RemoteLog::TrailerPtr& next,
                                 Done<FoundExtent> done) mutable {
      self.Choose(next->before.spans, std::move(done));
    };
    auto open = [log = log, why, choose](const FoundExtent& next, Done<FoundExtent> done) {
      if (!next.extent) return done(std::unexpected(why));
      log.ReadTrailer(*next.extent, OnSuccess(std::move(done), choose));
    };
    ExtentSearch{.log = log, .trailers = trailers, .from = end, .may_detour = false}.Begin(
        OnSuccess(std::move(done), std::move(open)));
  }
};

Download TrailerDownload(const Catalog& catalog, const Span& span) {
  auto check = [span](const Slice& bytes) -> Result<ObjectPart> {
    KRONIKA_ASSIGN(Trailer trailer, DecodeTrailer(bytes.bytes(), span.last));
    if (trailer.extent.span.end_offset == span.end_offset) return trailer;
    return Fail(ErrorCode::kCorruption, "the object's offsets differ from those recorded for it");
  };
  return {{catalog.KeyOf(span), span.last.trailer_position}, span.last.trailer_bytes, check};
}

// The number of the chunk that holds `offset`; their count if the extent has none.
std::size_t FirstChunkFrom(const Trailer& trailer, std::int64_t offset) {
  return trailer.chunks.empty() ? 0 : FindChunk(trailer.chunks, offset);
}

void StampEpoch(MutableBytes batches, std::int32_t epoch) {
  while (!batches.empty()) {
    const BatchHeader header = *ParseBatchHeader(batches);
    StampBatch(batches.first(header.total_bytes), header.base_offset, epoch);
    batches = batches.subspan(header.total_bytes);
  }
}

std::vector<AbortedTransaction> AbortedIn(const Catalog& catalog, const Trailer& trailer,
                                          std::int64_t from, std::int64_t to) {
  auto out = trailer.aborted.Overlapping(from, to);
  for (const AbortedTransaction& cut : catalog.aborted) {
    const auto covers_it = [&cut](const AbortedTransaction& other) {
      return other.producer_id == cut.producer_id && other.first_offset <= cut.first_offset &&
             other.marker_offset > cut.first_offset;
    };
    if (cut.first_offset < to && cut.marker_offset >= from && std::ranges::none_of(out, covers_it))
      out.push_back(cut);
  }
  return out;
}

}  // namespace

void RemoteLog::FindExtent(std::int64_t from, SpanFilter filter, Callback<FoundExtent> done) const {
  ExtentSearch{*this, &caches_->trailers, from, std::move(filter), marks_passed_}.Begin(
      std::move(done));
}

RemoteLog RemoteLog::KeepingTrailers() const {
  RemoteLog out = *this;
  out.marks_passed_ = false;
  return out;
}

void RemoteLog::ReadTrailer(const Span& span, Callback<TrailerPtr> done) const {
  caches_->trailers.Get(
      TrailerDownload(*catalog_, span),
      OnSuccess(std::move(done), [](const ObjectPartPtr& part, Done<TrailerPtr> done) {
        done(TrailerPtr(part, &std::get<Trailer>(*part)));
      }));
}

Download RemoteLog::DownloadOf(const TrailerPtr& trailer, std::size_t chunk) const {
  const Span& span = trailer->extent.span;
  const std::int32_t epoch = span.end_offset <= catalog_->adopted_to ? catalog_->adopted_epoch : -1;
  auto check = [trailer, chunk, epoch](Slice bytes) -> Result<ObjectPart> {
    KRONIKA_TRY(CheckRemoteChunk(*trailer, chunk, bytes.bytes()));
    if (epoch >= 0) StampEpoch(bytes.mutable_bytes(), epoch);
    return bytes;
  };
  return {{catalog_->KeyOf(span), trailer->chunks[chunk].position, epoch},
          trailer->chunks[chunk].length,
          std::move(check)};
}

void RemoteLog::FindChunk(TimeQuery query, Callback<FoundChunk> done) const {
  auto read = [log = *this, query](FoundChunk found, Done<FoundChunk> done) mutable {
    const std::vector<Chunk>& chunks = found.trailer->chunks;
    found.number = FirstChunkFrom(*found.trailer, query.from);
    while (found.number < chunks.size() && chunks[found.number].max_timestamp < query.at_least)
      ++found.number;
    query.from = found.trailer->extent.span.end_offset;
    if (found.number == chunks.size())
      return log.KeepingTrailers().FindChunk(query, std::move(done));
    auto give = [found](const ObjectPartPtr& part, Done<FoundChunk> done) mutable {
      found.batches = std::get<Slice>(*part);
      done(std::move(found));
    };
    log.caches_->chunks.Get(log.DownloadOf(found.trailer, found.number),
                            OnSuccess(std::move(done), std::move(give)));
  };
  auto open = [log = *this, read](const FoundExtent& found, Done<FoundChunk> done) {
    if (!found.extent) return done(FoundChunk{});
    auto opened = [read = read, found](TrailerPtr trailer, Done<FoundChunk> done) mutable {
      read({.trailer = std::move(trailer), .later_max_timestamp = found.later_max_timestamp},
           std::move(done));
    };
    log.ReadTrailer(*found.extent, OnSuccess(std::move(done), std::move(opened)));
  };
  const auto may_hold = [query](const Span& span) {
    return span.max_timestamp >= query.at_least && span.base_offset < query.to;
  };
  FindExtent(query.from, may_hold, OnSuccess(std::move(done), std::move(open)));
}

void RemoteLog::Read(std::int64_t offset, const ReadLimits& limits,
                     Callback<RemoteRange> done) const {
  auto take = [log = *this, offset, limits](const FoundChunk& chunk, Done<RemoteRange> done) {
    if (!chunk.trailer) return done(RemoteRange{{.next_offset = log.catalog_->end_offset()}});
    RemoteRange out{{.next_offset = offset}};
    const std::int64_t end = chunk.trailer->EndOfChunk(chunk.number);
    const bool took_all = TakeBatches(chunk.batches, limits, out.range);
    if (took_all && out.range.bytes == 0)
      return log.KeepingTrailers().Read(end, limits, std::move(done));
    if (out.range.next_offset == end)
      out.ended_chunk = log.DownloadOf(chunk.trailer, chunk.number).id;
    out.aborted = AbortedIn(*log.catalog_, *chunk.trailer, offset, out.range.next_offset);
    done(std::move(out));
  };
  FindChunk({.at_least = kAnyTime, .from = offset}, OnSuccess(std::move(done), std::move(take)));
}

void RemoteLog::ReadAhead(const RemoteRange& read, std::int64_t local_start) const {
  if (read.ended_chunk) caches_->chunks.MarkPassed(*read.ended_chunk);
  Prefetch(read.range.next_offset, local_start, kChunksAhead);
}

void RemoteLog::Prefetch(std::int64_t from, std::int64_t to, std::size_t chunks) const {
  if (from >= to || chunks == 0) return;
  // Not FindExtent: the reader still needs the trailers below `from`.
  ExtentSearch search{*this, &caches_->trailers, from};
  search.Begin([log = *this, from, to, chunks](const Result<FoundExtent>& found) {
    if (!found || !found->extent) return;
    const Span& span = *found->extent;
    // ReadTrailer alone would queue the download in front of those that readers wait for.
    if (!log.caches_->trailers.Prefetch(TrailerDownload(*log.catalog_, span))) return;
    // That is one chunk, so the extents behind it need not wait for its trailer.
    const bool is_small = span.bytes() <= kRemoteChunkBytes;
    log.ReadTrailer(
        span, [log, from, to, left = chunks, is_small](const Result<TrailerPtr>& trailer) mutable {
          if (!trailer) return;
          const std::vector<Chunk>& all = (*trailer)->chunks;
          for (std::size_t i = FirstChunkFrom(**trailer, from); i < all.size() && left > 0;
               ++i, --left) {
            if (all[i].base_offset < to) log.caches_->chunks.Prefetch(log.DownloadOf(*trailer, i));
          }
          if (!is_small) log.Prefetch((*trailer)->extent.span.end_offset, to, left);
        });
    if (is_small) log.Prefetch(span.end_offset, to, chunks - 1);
  });
}

void RemoteLog::FindTimestamp(TimeQuery query, Callback<FoundRecord> done) const {
  auto search = [log = *this, query](const FoundChunk& chunk, Done<FoundRecord> done) mutable {
    if (!chunk.trailer) return done(FoundRecord{});
    log.caches_->chunks.MarkPassed(log.DownloadOf(chunk.trailer, chunk.number).id);
    auto go_on = [log, query, end = chunk.trailer->EndOfChunk(chunk.number)](
                     FoundRecord found, Done<FoundRecord> done) mutable {
      if (found) return done(found);
      query.from = end;
      log.FindTimestamp(query, std::move(done));
    };
    FindTimestampInRun(log.heavy_reads_, chunk.batches, query.at_least, query.from,
                       OnSuccess(std::move(done), std::move(go_on)));
  };
  FindChunk(query, OnSuccess(std::move(done), std::move(search)));
}

// The first span, extent and chunk may owe their largest timestamps to deleted records.
void RemoteLog::FindLargestTimestamp(std::int64_t at_least, Callback<FoundRecord> done) const {
  const std::int64_t start = catalog_->start_offset;
  auto search = [log = *this, at_least, start](const FoundChunk& first, Done<FoundRecord> done) {
    if (!first.trailer) return done(FoundRecord{});
    log.caches_->chunks.MarkPassed(log.DownloadOf(first.trailer, first.number).id);
    std::int64_t largest = std::max(at_least, first.later_max_timestamp);
    for (const Chunk& later : std::span(first.trailer->chunks).subspan(first.number + 1))
      largest = std::max(largest, later.max_timestamp);
    auto go_on = [log, largest, start](std::int64_t own, Done<FoundRecord> done) {
      log.FindTimestamp({.at_least = std::max(largest, own), .from = start}, std::move(done));
    };
    LargestTimestampInRun(log.heavy_reads_, first.batches, start,
                          OnSuccess(std::move(done), std::move(go_on)));
  };
  FindChunk({.at_least = at_least, .from = start}, OnSuccess(std::move(done), std::move(search)));
}

}  // namespace kronika::wal
