// TimerHeap against a map.
#include "base/runtime/timer_heap.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "base/rng.h"

namespace kronika {
namespace {

TEST(TimerHeap, KeepsTheOrderAndForgetsIdsThatAreGone) {
  SeededRng rng(5);
  TimerHeap heap;
  std::map<std::pair<Instant, std::size_t>, bool> model;  // time, number
  std::vector<std::pair<Instant, TimerId>> added;
  std::size_t ran = 0;
  for (int step = 0; step < 20'000; ++step) {
    if (added.empty() || rng.Chance(0.5)) {
      const Instant when{Duration(rng.Below(50))};
      model[{when, added.size()}] = true;
      added.emplace_back(when, heap.Add(when, {[&ran, n = added.size()] { ran = n; }, {}}));
    } else if (rng.Chance(0.7)) {
      const std::size_t number = added.size() - 1 - rng.Below(std::min(added.size(), 100UL));
      LoopTask task = heap.Remove(added[number].second);
      ASSERT_EQ(task.thunk != nullptr, model.erase({added[number].first, number}) == 1);
    } else if (!model.empty()) {
      heap.RemoveFirst().thunk();
      ASSERT_EQ(ran, model.extract(model.begin()).key().second);
    }
    ASSERT_EQ(heap.empty(), model.empty());
  }
  EXPECT_EQ(heap.Remove({}).thunk, nullptr);
}

}  // namespace
}  // namespace kronika
