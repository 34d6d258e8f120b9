// RunInSteps: work that grows with the data, divided so that no turn of the loop does.
//
// On the loop. Sockets and timers have their chance between two steps, so a step keeps a key to go
// on from, never an iterator or a pointer into what others change.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "base/loop.h"

namespace kronika {

// True: it was the last.
using NextStep = std::move_only_function<bool()>;

// The first step runs inside the call; none runs after `owner` has expired. `name` is as for
// Loop::NameTurn().
inline void RunInSteps(Loop& loop, std::weak_ptr<const void> owner, std::string_view name,
                       NextStep step) {
  if (owner.expired()) return;
  loop.NameTurn(name);
  if (step()) return;
  loop.Post([&loop, owner = std::move(owner), name, step = std::move(step)]() mutable {
    RunInSteps(loop, std::move(owner), name, std::move(step));
  });
}

// The same for a step that owns all that it needs.
inline void RunInSteps(Loop& loop, std::string_view name, NextStep step) {
  loop.NameTurn(name);
  if (step()) return;
  loop.Post(
      [&loop, name, step = std::move(step)]() mutable { RunInSteps(loop, name, std::move(step)); });
}

}  // namespace kronika
