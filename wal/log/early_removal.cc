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

// Where the active segment ends once the writes under way are complete. If that is not above the
// log start offset, the next batch rolls the segment.
std::int64_t EndOfActiveSegment(const LogCore& core) {
  if (core.batches_being_written > 0)
    return core.pending.batches()[core.batches_being_written - 1].header.next_offset();
  return core.ahead ? std::max(core.written_offset, core.ahead->end_offset()) : core.written_offset;
}

bool MustKeepFile(const LogCore& core, const std::shared_ptr<Segment>& segment) {
  if (!core.segments.empty() && segment == core.segments.back()) return true;
  return segment->removal().ends_a_manifest && segment->base_offset() >= core.stored_last_base;
}

std::uint32_t LargestSafeHole(const Segment& segment) {
  const std::uint32_t bytes =
      segment.removal().was_written_ahead ? segment.removal().stored_bytes : segment.bytes();
  return static_cast<std::uint32_t>(bytes / kBlockBytes * kBlockBytes);
}

std::vector<std::shared_ptr<Segment>> RemovableBelow(const LogCore& core, std::int64_t offset) {
  std::vector<std::shared_ptr<Segment>> out;
  const auto consider = [&](const std::shared_ptr<Segment>& segment) {
    if (segment->is_abandoned() || !segment->has_final_names()) return;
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
  if (!core.segments.empty() && EndOfActiveSegment(core) <= offset) consider(core.segments.back());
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

Step PunchHoleIn(LogCore& core, const std::shared_ptr<Segment>& segment, std::uint32_t bytes) {
  segment->removal().hole_bytes = bytes;
  return [&core, segment, bytes](Done<void> next) {
    auto punched = [segment, next = std::move(next)](const Status& status) mutable {
      IgnoreError(status, "not every file system has holes; the file is removed later anyway");
      next({});
    };
    core.environment.files.PunchHole(segment->Path(SegmentFile::kLog), bytes, std::move(punched));
  };
}

}  // namespace

std::uint64_t RemoveSegmentsEarly(const std::shared_ptr<LogCore>& core, std::int64_t offset) {
  if (core->closing || core->compacting || core->removing_early) return 0;
  std::uint64_t bytes = 0;
  std::vector<Step> steps;
  for (const auto& segment : RemovableBelow(*core, std::min(offset, FirstNeededOffset(*core)))) {
    if (!MustKeepFile(*core, segment)) {
      bytes += segment->bytes() - segment->removal().hole_bytes;
      steps.push_back(AbandonAndRemove(*core, segment));
    } else if (const std::uint32_t hole = LargestSafeHole(*segment);
               hole > segment->removal().hole_bytes) {
      bytes += hole - segment->removal().hole_bytes;
      steps.push_back(PunchHoleIn(*core, segment, hole));
    }
  }
  core->removing_early = true;
  core->RunSteps(std::move(steps), [core](const Status&) {
    core->removing_early = false;
    if (core->close && !core->busy) core->Idle();
  });
  return bytes;
}

}  // namespace kronika::wal
