// See early_removal.h.
#include "wal/log/early_removal.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "wal/log/log_core.h"

namespace kronika::wal {
namespace {

// No reader and no snapshot needs what lies below it.
std::int64_t FirstNeededOffset(LogCore& core) {
  std::int64_t out = core.log_start_offset;
  for (const auto& stream : core.OpenStreams()) out = std::min(out, stream->next_offset);
  // A log that has grown since is not continued by that snapshot any more.
  if (core.joined.end_offset == core.end_offset) out = std::min(out, core.joined.start_offset);
  return out;
}

std::vector<std::shared_ptr<Segment>> RemovableBelow(const LogCore& core, std::int64_t offset) {
  std::vector<std::shared_ptr<Segment>> out;
  const auto consider = [&](const std::shared_ptr<Segment>& segment) {
    const bool is_read_at_start =
        segment->ends_a_manifest() && segment->base_offset() >= core.stored_last_base;
    if (is_read_at_start || segment->is_abandoned() || !segment->has_final_names()) return;
    if (segment->bytes() > 0 && core.EndOfSegment(*segment) <= offset) out.push_back(segment);
  };
  for (const Replaced& run : core.replaced.runs()) {
    if (!run.durable) std::ranges::for_each(run.old, consider);
  }
  // They stay in the list while a checkpoint is under way.
  for (std::size_t i = 0; i + 1 < core.segments.size(); ++i) {
    if (core.segments[i]->base_offset() >= offset) break;
    consider(core.segments[i]);
  }
  return out;
}

// The step holds the segment, so no other file takes its name meanwhile.
Step AbandonAndRemove(LogCore& core, const std::shared_ptr<Segment>& segment) {
  segment->Abandon(core.EndOfSegment(*segment));
  return [&core, segment](Done<void> next) {
    auto removed = [&core, segment, next = std::move(next)](const Status& status) mutable {
      IgnoreError(status, "it is tried again with the segment's other files");
      // A reader may have opened it meanwhile.
      if (!core.closed) core.environment.open_files.Forget(segment->Path(SegmentFile::kLog));
      next({});
    };
    core.environment.open_files.Forget(segment->Path(SegmentFile::kLog));
    core.environment.files.Remove(segment->Path(SegmentFile::kLog), std::move(removed));
  };
}

}  // namespace

std::uint64_t RemoveSegmentsEarly(const std::shared_ptr<LogCore>& core, std::int64_t offset) {
  if (core->closing || core->compacting || core->removing_early) return 0;
  std::uint64_t bytes = 0;
  std::vector<Step> steps;
  for (const auto& segment : RemovableBelow(*core, std::min(offset, FirstNeededOffset(*core)))) {
    bytes += segment->bytes();
    steps.push_back(AbandonAndRemove(*core, segment));
  }
  core->removing_early = true;
  core->RunSteps(std::move(steps), [core](const Status&) {
    core->removing_early = false;
    if (core->close && !core->busy) core->Idle();
  });
  return bytes;
}

}  // namespace kronika::wal
