// JournalWaiters: the leaders of one broker whose next batch waits for room in the journal, which
// all partitions share. Room is freed when any partition commits, and by checkpoints.
//
// On the broker's loop.
// 1. Room is offered in the order of arrival, and an offer ends at the first leader that does not
//    fit. Its cost does not depend on how many wait.
// 2. The first leader holds up the others for kTurn at most, and then goes to the back. A large
//    batch is therefore neither starved by small ones nor able to block them.
#pragma once

#include <chrono>
#include <deque>
#include <functional>

#include "base/scope.h"

namespace kronika::broker {

class JournalWaiters {
 public:
  // Appends what fits. Returns false if nothing did, to stay in the queue.
  using Resume = std::move_only_function<bool()>;

  static constexpr Duration kTurn = std::chrono::milliseconds(100);

  explicit JournalWaiters(Loop& loop) : scope_(loop) {}

  // Whether a producer's batch that is appended now would overtake others.
  bool others_are_first() const { return !waiting_.empty() && !offering_; }
  std::size_t size() const { return waiting_.size(); }
  // `resume` never runs inside this call.
  void Add(Resume resume);
  // Room may have been freed. It is offered in a later turn of the loop.
  void Wake();

 private:
  void OfferRoom();
  void ScheduleOffer();

  std::deque<Resume> waiting_;
  Instant turn_began_;
  TimerId timer_;
  bool woken_ = false;
  bool offering_ = false;
  Scope scope_;
};

}  // namespace kronika::broker
