// The slots of a broker with two shards.
#include <gtest/gtest.h>

#include <string>

#include "base/fake/sim_loop.h"
#include "broker/tiering/slots.h"

namespace kronika::broker {
namespace {

TEST(SharedSlots, ShardsTakeTurns) {
  SeededRng rng(1);
  SimScheduler scheduler(rng);
  SimLoop loop(scheduler);
  const SharedUsage usage = SharedUsage::ForSeveralLoops();
  Slots first(loop, {.jobs = 1}, usage), second(loop, {.jobs = 1}, usage);
  std::string order;
  Slot running;
  for (const char name : {'a', 'b', 'a', 'a', 'b'}) {
    (name == 'a' ? first : second).Ask(0, [&, name](Slot slot) {
      EXPECT_FALSE(running);
      order += name;
      running = std::move(slot);
    });
  }
  for (int i = 0; i < 5; ++i) {
    scheduler.RunFor(std::chrono::seconds(1));
    running.reset();
  }
  EXPECT_EQ(order, "ababa");
}

}  // namespace
}  // namespace kronika::broker
