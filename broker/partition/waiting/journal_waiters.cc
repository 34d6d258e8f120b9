// See journal_waiters.h.
#include "broker/partition/waiting/journal_waiters.h"

#include <utility>

namespace kronika::broker {

void JournalWaiters::Add(Resume resume) {
  waiting_.push_back(std::move(resume));
  if (waiting_.size() > 1) return;
  turn_began_ = scope_.Now();
  ScheduleOffer();
}

void JournalWaiters::Wake() {
  if (waiting_.empty() || std::exchange(woken_, true)) return;
  scope_.Post([this] {
    woken_ = false;
    OfferRoom();
  });
}

// The journal also gains room when it recycles or creates a file, which no partition notices.
void JournalWaiters::ScheduleOffer() {
  scope_.Cancel(timer_);
  if (waiting_.empty()) return;
  timer_ = scope_.RunAfter(std::chrono::milliseconds(5), [this] { OfferRoom(); });
}

void JournalWaiters::OfferRoom() {
  constexpr int kLeadersAtOnce = 256;  // keeps a turn of the loop short
  offering_ = true;
  for (int offered = 0; !waiting_.empty(); ++offered) {
    if (offered == kLeadersAtOnce) {
      Wake();
      break;
    }
    if (!waiting_.front()()) {
      if (scope_.Now() - turn_began_ < kTurn) break;
      waiting_.push_back(std::move(waiting_.front()));
    }
    waiting_.pop_front();
    turn_began_ = scope_.Now();
  }
  offering_ = false;
  ScheduleOffer();
}

}  // namespace kronika::broker
