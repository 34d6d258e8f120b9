// See commit_pacer.h.
#include "wal/journal/commit_pacer.h"

#include <algorithm>
#include <utility>

namespace kronika::wal {
namespace {

constexpr Duration kPacedPortion = std::chrono::milliseconds(50);
constexpr Duration kPacedPauseMax = std::chrono::milliseconds(200);

}  // namespace

void CommitPacer::SetLimit(std::optional<std::uint64_t> bytes_per_second) {
  const bool was_limited = bytes_per_second_ > 0;
  bytes_per_second_ = bytes_per_second ? std::max(1.0, static_cast<double>(*bytes_per_second)) : 0;
  if (was_limited == bytes_per_second.has_value()) return;
  credit_bytes_ = BytesIn(kPacedPortion);
  refilled_at_ = space_.loop.Now();
  queue_.DeferAppends(bytes_per_second.has_value());
  if (bytes_per_second) return;
  if (paused_since_) space_.loop.Cancel(timer_);
  EndPause();
  wake_();
}

void CommitPacer::ResumeDue() {
  if (paused_since_ || queue_.deferred_bytes() == 0) return;
  Refill(kPacedPortion);
  if (credit_bytes_ > 0) ResumePortion();
  PauseIfDeferred();
}

void CommitPacer::Charge(std::size_t bytes) {
  const double debt_max = BytesIn(kPacedPauseMax - kPacedPortion);
  credit_bytes_ = std::max(credit_bytes_ - static_cast<double>(bytes), -debt_max);
}

double CommitPacer::BytesIn(Duration time) const {
  return bytes_per_second_ * std::chrono::duration<double>(time).count();
}

void CommitPacer::Refill(Duration saved_max) {
  const Instant now = space_.loop.Now();
  credit_bytes_ += BytesIn(now - std::exchange(refilled_at_, now));
  credit_bytes_ = std::min(credit_bytes_, BytesIn(saved_max));
}

void CommitPacer::ResumePortion() {
  Charge(queue_.ResumeDeferred(static_cast<std::size_t>(std::max(credit_bytes_, 1.0))));
}

void CommitPacer::PauseIfDeferred() {
  if (queue_.deferred_bytes() == 0) return;
  const std::chrono::duration<double> debt(-credit_bytes_ / bytes_per_second_);
  const auto pause = std::clamp<std::chrono::duration<double>>(debt + kPacedPortion, kPacedPortion,
                                                               kPacedPauseMax);
  paused_since_ = space_.loop.Now();
  timer_ = space_.loop.RunAfter(std::chrono::duration_cast<Duration>(pause), space_.Guard([this] {
    EndPause();
    // A timer that a busy loop runs late must not lower the rate.
    Refill(kPacedPauseMax);
    ResumePortion();
    PauseIfDeferred();
    wake_();
  }));
}

void CommitPacer::EndPause() {
  if (paused_since_) throttled_ += space_.loop.Now() - *paused_since_;
  paused_since_.reset();
}

}  // namespace kronika::wal
