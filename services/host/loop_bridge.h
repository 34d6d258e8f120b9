// LoopBridge lets a service's threads run code on the broker's loop, the only thread that may touch
// the broker.
//
// Copies share one state. After Close() nothing more starts on the loop and no thread waits, so a
// copy may outlive the loop.
#pragma once

#include <memory>

#include "base/loop.h"
#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::host {

class LoopBridge {
 public:
  explicit LoopBridge(Loop& loop);

  // On the loop.
  void Close() const;
  // Any thread. `run` is dropped if the bridge is closed before its turn.
  void Post(Thunk run) const;

  // Runs `begin` on the loop and blocks until it completes; never call it on the loop. `begin` may
  // outlive the call. kTimedOut; kDenied once the bridge is closed, because the Kafka client does
  // not retry after that error.
  template <class T>
  Result<T> Call(std::move_only_function<void(Callback<T>)> begin,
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
  struct Shared;
  Status Await(std::move_only_function<void(Thunk)> run, client::Moment deadline) const;

  std::shared_ptr<Shared> shared_;
};

}  // namespace kronika::host
