// TimerHeap: a loop's timers in the order of their times. Nearly every request sets one and cancels
// it, so neither allocates, and neither searches.
//
// On the loop's thread.
// 1. Timers with equal times leave in the order in which they were added.
// 2. An id names a slot and how often that was used, so the id of a timer that is gone finds none.
#pragma once

#include <cstdint>
#include <vector>

#include "base/loop.h"

namespace kronika {

struct LoopTask {
  Thunk thunk;
  Origin origin;
};

class TimerHeap {
 public:
  struct Key {
    Instant when;
    std::uint64_t sequence = 0;
    auto operator<=>(const Key&) const = default;
  };

  TimerId Add(Instant when, LoopTask task);
  // An empty task if there is no such timer.
  LoopTask Remove(TimerId id);
  bool empty() const { return heap_.empty(); }
  // These two need a timer.
  const Key& first() const { return heap_.front().key; }
  LoopTask RemoveFirst() { return RemoveAt(0); }
  std::uint64_t last_sequence() const { return last_sequence_; }

 private:
  struct Node {
    Key key;
    std::uint32_t slot = 0;
  };
  struct Slot {
    LoopTask task;
    std::uint32_t uses = 0;  // odd while it holds a timer
    std::uint32_t position = 0;
  };
  LoopTask RemoveAt(std::size_t position);
  // Puts `node` where it belongs, from the free `position` up or down.
  void Settle(std::size_t position, Node node);
  void Put(std::size_t position, Node node);

  std::vector<Node> heap_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::uint64_t last_sequence_ = 0;
};

}  // namespace kronika
