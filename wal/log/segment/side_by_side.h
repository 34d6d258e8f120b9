// RunSideBySide: asynchronous steps that all start at once.
//
// Runs on the loop that the steps complete on. `done` runs when all have ended, with the first
// error. There must be at least one step.
#pragma once

#include "wal/log/segment/in_order.h"

namespace kronika::wal {

inline void RunSideBySide(std::vector<Step> steps, Callback<void> done) {
  KRONIKA_CHECK(!steps.empty());
  struct Running {
    std::size_t steps = 0;
    Status status;
    Callback<void> done;
  };
  const auto running = std::make_shared<Running>(Running{steps.size(), {}, std::move(done)});
  for (Step& step : steps) {
    step([running](Status status) {
      if (running->status) running->status = std::move(status);
      if (--running->steps == 0) running->done(std::move(running->status));
    });
  }
}

}  // namespace kronika::wal
