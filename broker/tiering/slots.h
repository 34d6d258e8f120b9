// Slots: lets a bounded number of jobs run at a time, with a bounded sum of bytes, in the order of
// asking. On the shard's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "base/scope.h"

namespace kronika::broker {

// The slot is free again when its last copy is gone.
using Slot = std::shared_ptr<void>;

class Slots {
 public:
  struct Limits {
    std::size_t jobs = 1;
    std::uint64_t bytes = UINT64_MAX;  // a larger job runs alone
  };
  Slots(Loop& loop, Limits limits) : limits_(limits), scope_(loop) {}

  // `job` never runs inside the call.
  void Ask(std::uint64_t bytes, std::move_only_function<void(Slot)> job);
  bool has_waiting() const { return !waiting_.empty(); }

 private:
  struct Waiting {
    std::uint64_t bytes = 0;
    std::move_only_function<void(Slot)> job;
  };
  void StartWaiting();

  const Limits limits_;
  std::size_t jobs_ = 0;
  std::uint64_t bytes_ = 0;
  std::deque<Waiting> waiting_;
  Scope scope_;
};

}  // namespace kronika::broker
