// See slots.h.
#include "broker/tiering/slots.h"

#include <utility>

namespace kronika::broker {

void Slots::Ask(std::uint64_t bytes, std::move_only_function<void(Slot)> job) {
  waiting_.push_back({bytes, std::move(job)});
  StartWaiting();
}

void Slots::StartWaiting() {
  static constexpr Duration kRetry = std::chrono::milliseconds(20);
  for (; !waiting_.empty(); waiting_.pop_front()) {
    Waiting& next = waiting_.front();
    const Usage amount{.jobs = 1, .bytes = next.bytes};
    if (!running_.TryTake(amount, max_))
      return running_.RetryAfter(kRetry, [this] { StartWaiting(); });
    auto release = scope_.Guard([this, amount](void*) {
      running_.Release(amount);
      StartWaiting();
    });
    scope_.Post([this, release, job = std::move(next.job)]() mutable { job(Slot(this, release)); });
  }
}

}  // namespace kronika::broker
