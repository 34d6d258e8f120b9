// See loop_gate.h.
#include "cmd/services/surveyor/loop_gate.h"

namespace kronika::surveyor {

void LoopGate::Close() {
  const std::lock_guard lock(shared_->mutex);
  shared_->closed = true;
  shared_->changed.notify_all();
}

Status LoopGate::Await(std::move_only_function<void(Thunk)> run, client::Moment deadline) const {
  const auto finished = std::make_shared<bool>(false);
  loop_.Post([shared = shared_, finished, run = std::move(run)]() mutable {
    if (shared->closed) return;
    run([shared, finished] {
      const std::lock_guard lock(shared->mutex);
      *finished = true;
      shared->changed.notify_all();
    });
  });
  std::unique_lock lock(shared_->mutex);
  shared_->changed.wait_until(lock, deadline, [&] { return *finished || shared_->closed; });
  if (shared_->closed) return Fail(ErrorCode::kDenied, "the broker is stopping");
  return *finished ? Status() : Fail(ErrorCode::kTimedOut, "no answer in time");
}

}  // namespace kronika::surveyor
