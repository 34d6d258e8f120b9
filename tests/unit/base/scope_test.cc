// What ends with a scope, and what does not.
#include "base/scope.h"

#include <gtest/gtest.h>

#include <optional>

#include "base/fake/sim_loop.h"
#include "base/steps.h"

namespace kronika::scope_test {
namespace {

constexpr Duration kSoon = std::chrono::milliseconds(10);

class Scopes : public testing::Test {
 protected:
  Thunk Count() {
    return [this] { ++runs_; };
  }
  void GiveWork(Loop& loop) {
    loop.Post(Count());
    loop.RunAfter(kSoon, Count());
    loop.Background([] {}, Count());
  }
  int RunAll() {
    scheduler_.RunFor(std::chrono::seconds(1));
    return runs_;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  int runs_ = 0;
};

TEST_F(Scopes, WorkRunsWhileTheScopeLasts) {
  Scope scope(loop_);
  GiveWork(scope);
  scope.Guard([this](int more) { runs_ += more; })(10);
  EXPECT_EQ(RunAll(), 13);
}

TEST_F(Scopes, NothingRunsAfterItIsDestroyed) {
  std::optional<Scope> scope(std::in_place, loop_);
  GiveWork(*scope);
  Thunk guarded = scope->Guard(Count());
  const Lifetime::Watch watch = scope->watch();
  EXPECT_FALSE(watch.ended());
  scope.reset();
  guarded();
  EXPECT_TRUE(watch.ended());
  EXPECT_EQ(RunAll(), 0);
}

TEST_F(Scopes, ItsTimersLeaveTheLoopAtItsEnd) {
  Scope scope(loop_);
  scope.RunAfter(kSoon, Count());
  loop_.RunAfter(kSoon, Count());
  scope.End();
  GiveWork(scope);
  EXPECT_EQ(scheduler_.pending(), 1U);
  EXPECT_EQ(RunAll(), 1);
}

TEST_F(Scopes, TheLoopCancelsATimerOfTheScope) {
  Scope scope(loop_);
  loop_.Cancel(scope.RunAfter(kSoon, Count()));
  scope.Cancel(scope.RunAfter(kSoon, Count()));
  scope.RunAfter(kSoon, Count());
  EXPECT_EQ(RunAll(), 1);
}

TEST_F(Scopes, ATimerMayDestroyItsScope) {
  std::optional<Scope> scope(std::in_place, loop_);
  scope->RunAfter(kSoon, [&] { scope.reset(); });
  scope->RunAfter(kSoon, Count());
  EXPECT_EQ(RunAll(), 0);
  EXPECT_FALSE(scope.has_value());
}

TEST_F(Scopes, InnerScopesEndWithTheOuterOne) {
  Scope outer(loop_);
  Scope middle(outer);
  Scope inner(static_cast<Loop&>(middle));
  GiveWork(inner);
  outer.End();
  EXPECT_TRUE(inner.ended());
  EXPECT_TRUE(Scope(outer).ended());
  EXPECT_EQ(RunAll(), 0);
}

TEST_F(Scopes, TheOuterScopeOutlastsAnInnerOne) {
  Scope outer(loop_);
  {
    Scope inner(outer);
    GiveWork(inner);
  }
  GiveWork(outer);
  EXPECT_EQ(RunAll(), 3);
}

TEST_F(Scopes, StepsStopWithIt) {
  Scope scope(loop_);
  const auto step = [&] {
    if (++runs_ == 2) scope.End();
    return runs_ == 5;
  };
  RunInSteps(scope, "steps", step);
  EXPECT_EQ(RunAll(), 2);
  RunInSteps(scope, "steps", step);
  EXPECT_EQ(RunAll(), 2);
}

}  // namespace
}  // namespace kronika::scope_test
