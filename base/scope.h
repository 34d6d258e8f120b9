// Scope: the part of a loop's work that belongs to one owner, and ends with it. What was posted
// through it does not run after its end, its timers are cancelled, and its guarded callbacks
// (lifetime.h) do nothing.
//
// 1. The owner declares it as its last member, so that it ends before the others.
// 2. It is a Loop itself, and a scope on it ends with it. So objects that are given one Scope as
//    their loop stop together. It has to outlive them, as any loop does.
// 3. It is used on its loop only, Post() too, and test builds assert that. Another thread posts a
//    guarded callback to the loop.
// 4. Its timers have the loop's ids, so either may cancel them.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "base/lifetime.h"
#include "base/loop.h"

namespace kronika {

class Scope final : public Loop, private Lifetime {
 public:
  explicit Scope(Loop& loop);
  // NOLINTNEXTLINE(google-explicit-constructor): makes a scope inside `outer`, and no copy
  explicit Scope(Scope& outer) : Scope(static_cast<Loop&>(outer)) {}
  ~Scope() override { End(); }

  // Whatever is handed to it afterwards is dropped.
  void End();
  using Lifetime::ended;
  using Lifetime::Guard;
  using Lifetime::watch;

  Instant Now() const override { return loop_.Now(); }
  std::int64_t WallNowMs() const override { return loop_.WallNowMs(); }
  void Post(Thunk thunk, Origin origin = Origin::current()) override;
  TimerId RunAt(Instant when, Thunk thunk, Origin origin = Origin::current()) override;
  void Cancel(TimerId id) override { loop_.Cancel(id); }
  // Work that was handed over runs to its end; only `done` is dropped.
  void Background(Thunk work, Thunk done, Origin origin = Origin::current()) override;
  void NameTurn(std::string_view what) override { loop_.NameTurn(what); }
  Instant EndOfPeriod(Duration period) const override { return loop_.EndOfPeriod(period); }
  bool IsCurrent() const override { return loop_.IsCurrent(); }

 private:
  Loop& loop_;
  Scope* outer_;  // null: the loop is no scope, or this one has ended
  std::vector<Scope*> inner_;
  // Those that the loop still holds; null before the first one.
  std::shared_ptr<std::list<TimerId>> timers_;
};

}  // namespace kronika
