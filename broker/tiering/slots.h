// Slots: lets a bounded number of jobs run at a time, with a bounded sum of bytes, in the order of
// asking. The bounds hold for all Slots with the same `usage` together. On the shard's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "base/limits/shared_limit.h"
#include "base/scope.h"

namespace kronika::broker {

// The slot is free again when its last copy is gone.
using Slot = std::shared_ptr<void>;

class Slots {
 public:
  // A job with more bytes than `max` runs alone.
  Slots(Loop& loop, UsageMax max, const SharedUsage& usage = {})
      : max_(max), running_(loop, usage), scope_(loop) {}

  // `job` never runs inside the call.
  void Ask(std::uint64_t bytes, std::move_only_function<void(Slot)> job);
  // In any shard.
  bool has_waiting() const { return !waiting_.empty() || running_.OthersWait(); }

 private:
  struct Waiting {
    std::uint64_t bytes = 0;
    std::move_only_function<void(Slot)> job;
  };
  void StartWaiting();

  const UsageMax max_;
  SharedLimit running_;
  std::deque<Waiting> waiting_;
  Scope scope_;
};

}  // namespace kronika::broker
