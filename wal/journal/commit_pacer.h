// CommitPacer: under a rate limit, lets the queue's deferred appends into group commits in small
// portions, so that producers slow down gradually while a checkpoint is behind.
//
// Called on the journal's loop.
// 1. It is a token bucket: a load below the limit is not delayed.
// 2. A portion is about 50 ms of the rate and at least one entry. No pause exceeds 200 ms.
// 3. Entries wait before any disk write begins, so a pause never counts as disk time (SAFETY B5).
#pragma once

#include <functional>
#include <optional>

#include "wal/journal/journal_space.h"

namespace kronika::wal {

class CommitPacer {
 public:
  // `wake` is called when appends that were deferred may go into a group commit.
  CommitPacer(JournalSpace& space, WriteQueue& queue, std::function<void()> wake)
      : space_(space), queue_(queue), wake_(std::move(wake)) {}

  void SetLimit(std::optional<std::uint64_t> bytes_per_second);
  // Resumes the appends that the limit allows now, and schedules the rest.
  void ResumeDue();
  // Counts journal space against the limit.
  void Charge(std::size_t bytes);
  Duration throttled() const { return throttled_; }

 private:
  double BytesIn(Duration time) const;
  void Refill(Duration saved_max);
  void ResumePortion();
  void PauseIfDeferred();
  void EndPause();

  JournalSpace& space_;
  WriteQueue& queue_;
  const std::function<void()> wake_;
  double bytes_per_second_ = 0;  // 0: no limit
  double credit_bytes_ = 0;
  Instant refilled_at_;
  std::optional<Instant> paused_since_;
  TimerId timer_;
  Duration throttled_{};
};

}  // namespace kronika::wal
