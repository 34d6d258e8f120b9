// LoopGate: lets another thread make a call on the loop, and wait for its completion.
//
// After Close() nobody waits any more, and nothing more is begun on the loop.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>

#include "base/loop.h"
#include "base/result.h"
#include "cmd/client/net/clock.h"

namespace kronika::surveyor {

class LoopGate {
 public:
  explicit LoopGate(Loop& loop) : loop_(loop) {}

  // On the loop.
  void Close();

  // Not on the loop. `begin` may outlive the call. kTimedOut; kDenied once the gate is closed, as
  // that is the error after which no client tries again.
  template <class T>
  Result<T> Call(std::move_only_function<void(Done<T>)> begin,
                 client::Moment deadline = client::Moment::max()) const {
    const auto result = std::make_shared<Result<T>>();
    auto run = [result, begin = std::move(begin)](Thunk finished) mutable {
      begin([result, finished = std::move(finished)](Result<T> given) mutable {
        *result = std::move(given);
        finished();
      });
    };
    KRONIKA_TRY(Await(std::move(run), deadline));
    return std::move(*result);
  }

 private:
  struct Shared {
    std::mutex mutex;
    std::condition_variable changed;
    bool closed = false;  // only the loop writes it
  };
  Status Await(std::move_only_function<void(Thunk)> run, client::Moment deadline) const;

  Loop& loop_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace kronika::surveyor
