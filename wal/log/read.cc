// Reading batches by offset, from memory or from checked chunks.
#include <algorithm>
#include <utility>

#include "wal/log/log_core.h"

namespace kronika::wal {
namespace {

// One Read under way.
struct ReadRun : std::enable_shared_from_this<ReadRun> {
  std::shared_ptr<LogCore> core;
  ReadLimits limits;
  BatchRange range;
  Done<BatchRange> done;

  void Finish() { done(std::move(range)); }

  void Next() {
    if (core->closed) return done(ShutDown());
    // The start may have moved meanwhile: what is left of the segments begins later, and the reader
    // would skip records without a word.
    if (range.next_offset < core->log_start_offset) {
      if (range.bytes > 0) return Finish();
      return done(kronika::Fail(ErrorCode::kInvalidArgument, "offset is outside of the log"));
    }
    if (!core->tail.Read(limits, range)) return Finish();
    const std::int64_t end = std::min(core->written_offset, limits.offset_max);
    // Batches from memory are an answer already. A segment is read only if there are none yet, or
    // if more of them are cheap.
    if (range.next_offset >= end || (range.bytes > 0 && range.bytes >= limits.bytes_max / 2))
      return Finish();
    const auto segment = core->segments[core->SegmentOf(range.next_offset)];
    core->WithChunks(segment, [self = shared_from_this(), segment](Status status) {
      if (!status) return self->done(std::unexpected(std::move(status).error()));
      self->ReadChunkOf(segment);
    });
  }

  void ReadChunkOf(const std::shared_ptr<Segment>& segment) {
    if (core->closed) return done(ShutDown());
    const std::size_t chunk = FindChunk(segment->chunks(), range.next_offset);
    const std::int64_t base_offset = segment->chunks()[chunk].base_offset;
    const std::int64_t next_offset = core->EndOfChunk(*segment, chunk);
    auto read = [self = shared_from_this(), segment, base_offset,
                 next_offset](Result<Slice> bytes) {
      if (!bytes) return self->done(std::unexpected(std::move(bytes).error()));
      if (self->core->closed) return self->done(ShutDown());
      const bool goes_on = TakeBatches(*bytes, self->limits, self->range);
      // The reader comes back for the rest. What a compaction replaced meanwhile is not kept.
      const bool rest = !goes_on && self->range.next_offset < next_offset;
      if (rest && !segment->replaced_end())
        self->core->tail.Insert(*bytes, base_offset, next_offset);
      if (!goes_on) return self->Finish();
      self->range.next_offset = std::max(self->range.next_offset, next_offset);
      self->Next();
    };
    const bool gives_way = limits.for_consumer && !limits.is_recent;
    segment->ReadChunk(core->environment.open_files, chunk, next_offset, std::move(read),
                       gives_way ? ReadSpeed::kPaced : ReadSpeed::kFull);
  }
};

}  // namespace

void LogCore::ReadLastBatch(std::int64_t end, Callback<std::optional<LastBatch>> done) {
  if (closed) return done(ShutDown());
  Read(end - 1, {.bytes_max = 1}, [done = std::move(done)](Result<BatchRange> range) mutable {
    const bool outside = !range && range.error().code == ErrorCode::kInvalidArgument;
    if (outside || (range && range->batches.empty())) return done(std::nullopt);
    const auto header =
        range ? ParseBatchHeader(range->batches.front().bytes()) : std::unexpected(range.error());
    if (!header) return done(std::unexpected(header.error()));
    done(LastBatch{header->next_offset(), header->leader_epoch, header->crc});
  });
}

void LogCore::Read(std::int64_t offset, ReadLimits limits, Done<BatchRange> done) {
  auto run = std::make_shared<ReadRun>();
  run->core = Self();
  run->limits = limits;
  run->range.next_offset = offset;
  run->done = std::move(done);
  const bool inside = offset >= log_start_offset && offset <= end_offset;
  environment.loop.Post([run, inside] {
    if (inside) return run->Next();
    run->done(kronika::Fail(ErrorCode::kInvalidArgument, "offset is outside of the log"));
  });
}

}  // namespace kronika::wal
