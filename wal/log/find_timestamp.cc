// See find_timestamp.h.
#include "wal/log/find_timestamp.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wal/heavy_reads.h"

namespace kronika::wal {
namespace {

using Found = std::optional<OffsetAndTimestamp>;

// Calls `visit` for each batch of a run of whole checked batches until it returns a value or an
// error.
template <class Visit>
Result<Found> EachBatch(Bytes run, Visit visit) {
  while (!run.empty()) {
    const auto header = ParseBatchHeader(run);
    KRONIKA_CHECK(header && header->total_bytes <= run.size(), "runs hold whole checked batches");
    Result<Found> found = visit(run.first(header->total_bytes), *header);
    if (!found || *found) return found;
    run = run.subspan(header->total_bytes);
  }
  return Found{};
}

// `read(Bytes, const DecompressionLimits&)` is pure.
template <class T, class Read>
void SearchRun(HeavyReads* heavy, Slice run, Read read, Callback<T> done) {
  constexpr Duration kSearchTimeout = std::chrono::seconds(30);  // as that of ListOffsets
  Result<T> light = read(run.bytes(), {.light_only = heavy != nullptr});
  if (light || light.error().code != ErrorCode::kBusy) return done(std::move(light));
  const auto result = std::make_shared<Result<T>>();
  HeavyReads::Task task{.bytes = run.size(), .timeout = kSearchTimeout};
  task.work = [result, run = std::move(run), read](const std::atomic<bool>& cancelled) {
    *result = read(run.bytes(), {.cancelled = &cancelled});
  };
  task.done = [result, done = std::move(done)](const Status& searched) mutable {
    if (!searched) return done(std::unexpected(searched.error()));
    done(std::move(*result));
  };
  heavy->Add(std::move(task));
}

struct TimestampSearch : std::enable_shared_from_this<TimestampSearch> {
  std::shared_ptr<LogCore> core;
  std::int64_t at_least = 0;
  std::int64_t from = 0;  // everything below was searched
  Done<Found> done;

  // Calls `go_on` if the run has no answer.
  void Search(Slice run, Thunk go_on) {
    auto searched = [self = shared_from_this(),
                     go_on = std::move(go_on)](Result<Found> found) mutable {
      if (!found || *found) return self->done(std::move(found));
      if (self->core->closed) return self->done(ShutDown());
      go_on();
    };
    FindTimestampInRun(core->environment.heavy_reads, std::move(run), at_least,
                       core->log_start_offset, std::move(searched));
  }

  void Next() {
    if (core->closed) return done(ShutDown());
    from = std::max(from, core->log_start_offset);  // the segments below may be gone by now
    while (from < core->written_offset) {
      const auto segment = core->segments[core->SegmentOf(from)];
      const std::int64_t end = core->EndOfSegment(*segment);
      if (segment->max_timestamp() >= at_least && end > core->log_start_offset)
        return core->WithChunks(segment, [self = shared_from_this(), segment](Status status) {
          if (!status) return self->done(std::unexpected(std::move(status).error()));
          self->NextChunk(segment);
        });
      from = end;
    }
    SearchPending();
  }

  void NextChunk(const std::shared_ptr<Segment>& segment) {
    if (core->closed) return done(ShutDown());
    const auto& chunks = segment->chunks();
    for (std::size_t chunk = FindChunk(chunks, from); chunk < chunks.size(); ++chunk) {
      const std::int64_t end = core->EndOfChunk(*segment, chunk);
      const bool ruled_out =
          chunks[chunk].max_timestamp < at_least || end <= core->log_start_offset;
      if (!ruled_out) return SearchChunk(segment, chunk, end);
      from = end;
    }
    Next();
  }

  void SearchChunk(const std::shared_ptr<Segment>& segment, std::size_t chunk, std::int64_t end) {
    auto read = [self = shared_from_this(), segment, end](Result<Slice> bytes) {
      if (!bytes) return self->done(std::unexpected(std::move(bytes).error()));
      self->Search(*std::move(bytes), [self, segment, end] {
        self->from = end;
        if (end >= self->core->EndOfSegment(*segment)) return self->Next();
        self->NextChunk(segment);
      });
    };
    segment->ReadChunk(core->environment.open_files, chunk, end, std::move(read));
  }

  void SearchPending() {
    for (const auto& batch : core->pending.batches()) {
      const std::int64_t end = batch.header.next_offset();
      if (batch.header.max_timestamp < at_least || end <= from) continue;
      return Search(batch.bytes, [self = shared_from_this(), end] {
        self->from = end;
        self->core->environment.loop.Post([self] { self->Next(); });
      });
    }
    done(Found{});
  }

  // Begins with the one chunk that has something below the log start and something at or above it.
  // All other segments, chunks and batches are wholly below or wholly above.
  void StartLargest() {
    if (core->closed) return done(ShutDown());
    const auto first = std::ranges::find_if(core->segments, [this](const auto& segment) {
      return core->EndOfSegment(*segment) > core->log_start_offset;
    });
    if (first == core->segments.end()) {
      for (const auto& batch : core->pending.batches()) {
        if (batch.header.next_offset() > core->log_start_offset)
          return FindLargestAfter(batch.bytes, core->log_start_offset);
      }
    }
    if (first == core->segments.end() || (*first)->base_offset() >= core->log_start_offset)
      return FindLargest(kNoTimestamp);
    core->WithChunks(*first, [this, self = shared_from_this(), segment = *first](Status status) {
      if (!status) return done(std::unexpected(std::move(status).error()));
      if (core->closed) return done(ShutDown());
      const std::size_t chunk = FindChunk(segment->chunks(), core->log_start_offset);
      auto read = [self, offset = core->log_start_offset](const Result<Slice>& bytes) {
        if (!bytes) return self->done(std::unexpected(bytes.error()));
        self->FindLargestAfter(*bytes, offset);
      };
      segment->ReadChunk(core->environment.open_files, chunk, core->EndOfChunk(*segment, chunk),
                         std::move(read));
    });
  }

  void FindLargestAfter(Slice first_run, std::int64_t offset) {
    LargestTimestampInRun(core->environment.heavy_reads, std::move(first_run), offset,
                          [self = shared_from_this()](const Result<std::int64_t>& claim) {
                            if (!claim) return self->done(std::unexpected(claim.error()));
                            self->FindLargest(*claim);
                          });
  }

  // `claim` is the largest timestamp in that chunk.
  void FindLargest(std::int64_t claim) {
    if (core->closed) return done(ShutDown());
    from = core->log_start_offset;
    for (const auto& segment : core->segments) {
      if (segment->base_offset() >= from) claim = std::max(claim, segment->max_timestamp());
      if (!segment->chunks_loaded()) continue;
      for (const Chunk& chunk : segment->chunks()) {
        if (chunk.base_offset >= from) claim = std::max(claim, chunk.max_timestamp);
      }
    }
    for (const auto& batch : core->pending.batches()) {
      if (batch.header.base_offset >= from) claim = std::max(claim, batch.header.max_timestamp);
    }
    at_least = claim;
    Next();
  }
};

}  // namespace

void FindTimestampInRun(HeavyReads* heavy, Slice run, std::int64_t at_least, std::int64_t offset,
                        Callback<Found> done) {
  const auto read = [at_least, offset](Bytes bytes, const DecompressionLimits& limits) {
    return EachBatch(bytes, [&](Bytes batch, const BatchHeader& header) -> Result<Found> {
      if (header.max_timestamp < at_least || header.next_offset() <= offset) return Found{};
      return FindTimestamp(batch, header, at_least, offset, limits);
    });
  };
  SearchRun<Found>(heavy, std::move(run), read, std::move(done));
}

void LargestTimestampInRun(HeavyReads* heavy, Slice run, std::int64_t offset,
                           Callback<std::int64_t> done) {
  const auto read = [offset](Bytes bytes,
                             const DecompressionLimits& limits) -> Result<std::int64_t> {
    std::int64_t largest = kNoTimestamp;
    KRONIKA_TRY(EachBatch(bytes, [&](Bytes batch, const BatchHeader& header) -> Result<Found> {
      if (header.base_offset >= offset) {
        largest = std::max(largest, header.max_timestamp);
      } else if (header.next_offset() > offset) {
        KRONIKA_ASSIGN(const auto found, FindMaxTimestamp(batch, header, offset, limits));
        largest = std::max(largest, found.timestamp);
      }
      return Found{};
    }));
    return largest;
  };
  SearchRun<std::int64_t>(heavy, std::move(run), read, std::move(done));
}

void SearchTimestamp(std::shared_ptr<LogCore> core, std::int64_t at_least, Done<Found> done) {
  auto run = std::make_shared<TimestampSearch>();
  run->at_least = at_least;
  run->from = core->log_start_offset;
  run->core = std::move(core);
  run->done = std::move(done);
  run->core->environment.loop.Post([run] { run->Next(); });
}

void SearchLargestTimestamp(std::shared_ptr<LogCore> core, Done<OffsetAndTimestamp> done) {
  auto run = std::make_shared<TimestampSearch>();
  run->core = std::move(core);
  run->done = [done = std::move(done)](Result<Found> found) mutable {
    if (!found) return done(std::unexpected(std::move(found).error()));
    done(found->value_or(OffsetAndTimestamp{}));
  };
  run->core->environment.loop.Post([run] { run->StartLargest(); });
}

}  // namespace kronika::wal
