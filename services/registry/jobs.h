// Jobs lets the parts of the registry run blocking work on its threads (host::Service::Submit).
//
// Called on the loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/loop.h"

namespace kronika::registry {

class Jobs {
 public:
  using Submit = std::function<void(Thunk job, Thunk done)>;
  explicit Jobs(Submit submit) : submit_(std::move(submit)) {}

  // `job` owns what it uses. `done(result)` runs on the loop unless the service has stopped, and
  // may be destroyed on another thread.
  void Run(auto job, auto done) const {
    const auto result = std::make_shared<std::optional<decltype(job())>>();
    submit_([result, job = std::move(job)]() mutable { result->emplace(job()); },
            [result, done = std::move(done)]() mutable { done(std::move(**result)); });
  }

 private:
  const Submit submit_;
};

}  // namespace kronika::registry
