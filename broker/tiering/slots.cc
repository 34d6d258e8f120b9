// See slots.h.
#include "broker/tiering/slots.h"

#include <utility>

namespace kronika::broker {

void Slots::Ask(std::uint64_t bytes, std::move_only_function<void(Slot)> job) {
  waiting_.push_back({bytes, std::move(job)});
  StartWaiting();
}

void Slots::StartWaiting() {
  for (; !waiting_.empty() && jobs_ < limits_.jobs; waiting_.pop_front()) {
    Waiting& next = waiting_.front();
    if (jobs_ > 0 && bytes_ + next.bytes > limits_.bytes) return;
    ++jobs_;
    bytes_ += next.bytes;
    auto release = scope_.Guard([this, bytes = next.bytes](void*) {
      --jobs_;
      bytes_ -= bytes;
      StartWaiting();
    });
    scope_.Post([this, release, job = std::move(next.job)]() mutable { job(Slot(this, release)); });
  }
}

}  // namespace kronika::broker
