// See loop_bridge.h.
#include "services/host/loop_bridge.h"

#include <condition_variable>
#include <mutex>

namespace kronika::host {

struct LoopBridge::Shared {
  std::mutex mutex;
  std::condition_variable changed;
  Loop* loop = nullptr;  // null once closed; only the loop writes it
};

LoopBridge::LoopBridge(Loop& loop) : shared_(std::make_shared<Shared>()) {
  shared_->loop = &loop;
}

void LoopBridge::Close() const {
  const std::lock_guard lock(shared_->mutex);
  shared_->loop = nullptr;
  shared_->changed.notify_all();
}

void LoopBridge::Post(Thunk run) const {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->loop == nullptr) return;
  shared_->loop->Post([shared = shared_, run = std::move(run)]() mutable {
    if (shared->loop != nullptr) run();
  });
}

Status LoopBridge::Await(std::move_only_function<void(Thunk)> run, client::Moment deadline) const {
  const auto finished = std::make_shared<bool>(false);
  Post([shared = shared_, finished, run = std::move(run)]() mutable {
    run([shared, finished] {
      const std::lock_guard lock(shared->mutex);
      *finished = true;
      shared->changed.notify_all();
    });
  });
  std::unique_lock lock(shared_->mutex);
  const auto is_over = [&] { return *finished || shared_->loop == nullptr; };
  // A library that converts a deadline to the system clock overflows on the last one, and spins.
  if (deadline == client::Moment::max()) {
    shared_->changed.wait(lock, is_over);
  } else {
    shared_->changed.wait_until(lock, deadline, is_over);
  }
  if (shared_->loop == nullptr) return Fail(ErrorCode::kDenied, "the broker is stopping");
  return *finished ? Status() : Fail(ErrorCode::kTimedOut, "timed out waiting for a response");
}

}  // namespace kronika::host
