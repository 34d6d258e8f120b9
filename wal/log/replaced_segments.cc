// See replaced_segments.h.
#include "wal/log/replaced_segments.h"

#include <algorithm>
#include <utility>

#include "wal/log/segment/small_file.h"

namespace kronika::wal {

void ReplacedSegments::Add(Replaced run) {
  run.number = ++last_;
  runs_.push_back(std::move(run));
}

void ReplacedSegments::MarkDurable(std::uint64_t last) {
  for (auto& run : runs_) {
    run.durable = run.durable || run.number <= last;
  }
}

bool ReplacedSegments::OldestMayGo() const {
  const auto read = [](const auto& segment) { return segment.use_count() > 1; };
  return !settling_ && !runs_.empty() && runs_.front().durable &&
         std::ranges::none_of(runs_.front().old, read);
}

void ReplacedSegments::RemoveOldest(LocalLog& log, Done<void> done) {
  settling_ = true;
  const Replaced& first = runs_.front();
  std::vector<Step> steps;
  for (const auto& segment : first.old) {
    if (oldest_is_removed_) break;
    for (const SegmentFile file : kSegmentFiles) {
      steps.emplace_back([&log, path = segment->Path(file)](Done<void> next) {
        log.environment.open_files.Forget(path);
        RemoveFileIfThere(log.environment.files, path, std::move(next));
      });
    }
  }
  if (first.fresh && !first.fresh->replaced_end()) {
    steps.emplace_back([this, &log, fresh = first.fresh](Done<void> next) {
      oldest_is_removed_ = true;
      log.FinalNames(fresh, std::move(next));
    });
  }
  log.RunSteps(std::move(steps), [this, &log, done = std::move(done)](Status status) mutable {
    if (log.closed) return done(ShutDown());
    settling_ = false;
    if (status) {
      runs_.pop_front();
      oldest_is_removed_ = false;
    }
    done(std::move(status));
  });
}

}  // namespace kronika::wal
