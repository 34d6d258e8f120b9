// See consumer_priority.h.
#include "broker/partition/waiting/consumer_priority.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {

std::int64_t RecentRecords::OnRead(std::int64_t end_offset, Instant now) {
  const bool knows_nothing = first_recent_ < 0 || now - period_began_ >= 3 * kPeriod;
  if (knows_nothing || now - period_began_ >= kPeriod) {
    first_recent_ = knows_nothing ? end_offset : next_first_recent_;
    next_first_recent_ = end_offset;
    period_began_ = now;
  }
  return first_recent_;
}

ConsumerPriority::PendingRead ConsumerPriority::BeginRead(GroupId partition) {
  const Instant now = scope_.Now();
  if (now >= next_sweep_) {
    std::erase_if(behind_until_, [now](const auto& each) { return each.second <= now; });
    next_sweep_ = now + kBehindFor;
  }
  behind_until_[partition] = now + kBehindFor;
  if (pending_reads() == 0) reading_since_ = now;
  return reads_;
}

// Reads side by side may be those of several groups, each of which needs all records. The bound
// keeps the many members of one group from taking nearly everything from the producers.
void ConsumerPriority::OnDelivered(std::size_t bytes) {
  constexpr std::size_t kGroupsMax = 4;
  const std::size_t groups = std::min(pending_reads(), kGroupsMax);
  AddCredit(static_cast<double>(bytes) / static_cast<double>(groups + 1));
  const Instant now = scope_.Now();
  const Instant began = std::exchange(reading_since_, now);
  limits_until_ = std::min(std::max(limits_until_, began) + 2 * (now - began), now + kGapMax);
}

bool ConsumerPriority::Admit(GroupId partition, std::size_t bytes) {
  if (!IsLimiting()) return true;
  const auto behind = behind_until_.find(partition);
  if (behind == behind_until_.end() || behind->second <= scope_.Now()) return true;
  if (!HasCredit() || (!waiting_.empty() && !offering_)) return false;
  credit_bytes_ -= static_cast<double>(bytes);
  return true;
}

void ConsumerPriority::Wait(Thunk resume) {
  waiting_.push_back(std::move(resume));
  if (waiting_.size() > 1 || offering_) return;
  ScheduleOffer();
  if (const auto times = logged_.Next(scope_.Now())) {
    log_.Info(
        "slowing producers because their consumers are waiting for recent records that have left "
        "the cache (tail_cache_bytes); times since the last report: {}",
        *times);
  }
}

void ConsumerPriority::AddCredit(double bytes) {
  const Instant now = scope_.Now();
  const std::chrono::duration<double> elapsed = now - std::exchange(refilled_at_, now);
  credit_bytes_ =
      std::min(credit_bytes_ + bytes + (elapsed.count() * kBytesPerSecondMin), kCreditBytesMax);
}

bool ConsumerPriority::HasCredit() {
  AddCredit(0);
  return credit_bytes_ > 0;
}

// A read ends without a call, and the credit grows with time.
void ConsumerPriority::ScheduleOffer() {
  scope_.RunAfter(std::chrono::milliseconds(2), [this] { OfferCredit(); });
}

void ConsumerPriority::OfferCredit() {
  constexpr int kPartitionsAtOnce = 256;  // keeps a turn of the loop short
  offering_ = true;
  for (int offered = 0; offered < kPartitionsAtOnce && !waiting_.empty(); ++offered) {
    if (IsLimiting() && !HasCredit()) break;
    Thunk resume = std::move(waiting_.front());
    waiting_.pop_front();
    resume();
  }
  offering_ = false;
  if (!waiting_.empty()) ScheduleOffer();
}

}  // namespace kronika::broker
