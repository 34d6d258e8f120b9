// RunInSteps: work that grows with the data, divided so that no turn of the loop does.
//
// On the loop. Sockets and timers have their chance between two steps, so a step keeps a key to go
// on from, never an iterator or a pointer into what others change.
#pragma once

#include <string_view>
#include <utility>

#include "base/loop.h"
#include "base/scope.h"

namespace kronika {

// True: it was the last.
using NextStep = std::move_only_function<bool()>;

// The first step runs inside the call; none runs after `owner` has ended. `name` is as for
// Loop::NameTurn().
inline void RunInSteps(Loop& loop, Lifetime::Watch owner, std::string_view name, NextStep step) {
  if (owner.ended()) return;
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

// The same for work that ends with a scope.
inline void RunInSteps(Scope& scope, std::string_view name, NextStep step) {
  if (!scope.ended()) RunInSteps(static_cast<Loop&>(scope), name, std::move(step));
}

}  // namespace kronika
