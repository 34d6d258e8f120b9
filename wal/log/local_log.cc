// See local_log.h.
#include "wal/log/local_log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wal/log/segment/small_file.h"

namespace kronika::wal {

LocalLog::LocalLog(LogEnvironment e, LogOptions o, Manifest manifest)
    : environment(e),
      options(o),
      identity(std::move(manifest)),
      log_start_offset(identity.log_start_offset),
      written_offset(identity.end_offset) {
  const Segment::Place place{identity.directory, identity.group, options.index_interval_bytes};
  for (const auto& segment : identity.segments) {
    segments.push_back(std::make_shared<Segment>(place, segment));
    // Earlier releases did not mark a segment whose successor a compaction removed.
    if (identity.compactions > 0 && segment.base_offset < identity.cleaned_to)
      segments.back()->MarkSparse();
  }
}

std::size_t LocalLog::SegmentOf(std::int64_t offset) const {
  KRONIKA_CHECK(!segments.empty());
  auto after = std::ranges::upper_bound(segments, offset, {},
                                        [](const auto& s) { return s->base_offset(); });
  return after == segments.begin() ? 0 : static_cast<std::size_t>(after - segments.begin()) - 1;
}

std::int64_t LocalLog::EndOfSegment(const Segment& segment) const {
  if (segment.replaced_end()) return *segment.replaced_end();
  const std::size_t next = SegmentOf(segment.base_offset()) + 1;
  return next < segments.size() ? segments[next]->base_offset() : written_offset;
}

std::int64_t LocalLog::EndOfChunk(const Segment& segment, std::size_t chunk) const {
  const auto& chunks = segment.chunks();
  return chunk + 1 < chunks.size() ? chunks[chunk + 1].base_offset : EndOfSegment(segment);
}

void LocalLog::WithChunks(const std::shared_ptr<Segment>& segment, Callback<void> done) {
  if (closed) return done(ShutDown());
  if (segment->chunks_loaded()) return done({});
  segment->LoadChunks(environment.open_files, std::move(done));
}

std::vector<SegmentFacts> LocalLog::Facts() const {
  std::vector<SegmentFacts> out;
  for (const auto& segment : segments) {
    out.push_back({segment->base_offset(), EndOfSegment(*segment), segment->bytes(),
                   segment->first_append_time_ms(), segment->max_timestamp(),
                   segment->last_append_time_ms()});
  }
  return out;
}

std::shared_ptr<Segment> LocalLog::NewSegment(std::int64_t base_offset,
                                              std::int64_t first_append_time_ms,
                                              std::uint32_t compaction) const {
  const Segment::Place place{identity.directory, identity.group, options.index_interval_bytes};
  return std::make_shared<Segment>(place, base_offset, first_append_time_ms, compaction);
}

void LocalLog::FinalNames(const std::shared_ptr<Segment>& segment, Callback<void> done) {
  std::vector<Step> steps;
  for (const SegmentFile file : kSegmentFiles) {
    steps.emplace_back(
        [this, from = segment->Path(file), to = segment->FinalPath(file)](Done<void> next) {
          environment.open_files.Forget(from);
          environment.files.Rename(from, to, UnlessMissing(std::move(next)));
        });
  }
  RunSteps(std::move(steps), [segment, done = std::move(done)](Status status) mutable {
    if (status) segment->SetFinalNames();
    done(std::move(status));
  });
}

// What is tried again and again must not fill the disk. What stays goes at the next start.
void LocalLog::RemoveUnfinished(const Segment& fresh) {
  if (closed) return;
  for (const SegmentFile file : kSegmentFiles) {
    environment.open_files.Forget(fresh.Path(file));
    environment.files.Remove(fresh.Path(file), [](const Status&) {});
  }
}

void LocalLog::RunSteps(std::vector<Step> steps, Callback<void> done) {
  if (steps.empty()) return done({});
  for (auto& step : steps) {
    step = [self = shared_from_this(), step = std::move(step)](Done<void> next) mutable {
      if (self->closed) return next(ShutDown());
      step(std::move(next));
    };
  }
  InOrder::Run(std::move(steps), std::move(done));
}

}  // namespace kronika::wal
