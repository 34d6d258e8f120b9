// More groups are awake than one tick is for.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft {
namespace {

// Ten shifts: an election timeout between brokers that hear each other lasts ten seconds.
class ShiftsTest : public ManagerTest {
 protected:
  static constexpr std::uint32_t kGroups = 100;

  void SetUp() override {
    options_.ticked_groups_max = 10;
    ManagerTest::SetUp();
    for (std::uint32_t i = 1; i < kGroups; ++i) FoundEverywhere(GroupId{kGroup.value + i});
    ASSERT_TRUE(RunUntil([&] { return Led(0) == kGroups; }, seconds(30)));
    ASSERT_TRUE(RunUntil([&] { return Asleep(0) && Asleep(1) && Asleep(2); }, seconds(30)));
  }
  std::uint32_t Led(std::size_t broker) {
    std::uint32_t out = 0;
    brokers_[broker]->manager.ForEach([&](Group& group) { out += group.status().serving ? 1 : 0; });
    return out;
  }
  bool Asleep(std::size_t broker) const {
    return brokers_[broker]->manager.quiescence().asleep() == kGroups;
  }
};

TEST_F(ShiftsTest, AShiftIsBoundedAndEveryGroupIsInOne) {
  brokers_[2]->loop.Pause();
  GroupManager& manager = brokers_[0]->manager;
  ASSERT_TRUE(RunUntil([&] { return manager.quiescence().asleep() == 0; }, seconds(2)));
  GroupId from;
  GroupId expected = kGroup;
  for (std::uint32_t shift = 1; shift <= 10; ++shift) {
    const bool last = manager.quiescence().VisitShift(
        from, [&](Group& group) { EXPECT_EQ(group.id().value, expected.value++); });
    ASSERT_EQ(expected.value, kGroup.value + 10 * shift);
    EXPECT_EQ(last, shift == 10);
  }
}

TEST_F(ShiftsTest, LeadersStayWhenAFollowerIsLostAndSleepAfterAMinute) {
  const Term term = brokers_[0]->group().status().term;
  brokers_[2]->loop.Pause();
  scheduler_.RunFor(seconds(50));
  EXPECT_EQ(brokers_[0]->manager.quiescence().asleep(), 0U);
  EXPECT_EQ(Led(0), kGroups);
  network_.Cut(BrokerId{1}, BrokerId{3});
  network_.Cut(BrokerId{3}, BrokerId{1});
  EXPECT_TRUE(RunUntil([&] { return Asleep(0) && Asleep(1); }, seconds(25)));
  EXPECT_EQ(brokers_[0]->group().status().term, term);
}

TEST_F(ShiftsTest, ALeaderThatStandsStillIsReplacedWithinSeconds) {
  brokers_[0]->loop.Pause();
  EXPECT_TRUE(RunUntil([&] { return Led(1) + Led(2) == kGroups; }, seconds(5)));
  brokers_[0]->loop.Resume();
  EXPECT_TRUE(RunUntil([&] { return Asleep(0) && Asleep(1) && Asleep(2); }, seconds(30)));
}

TEST_F(ShiftsTest, ALeaderThatNobodyAnswersStepsDownWithinSeconds) {
  brokers_[1]->loop.Pause();
  brokers_[2]->loop.Pause();
  EXPECT_TRUE(RunUntil([&] { return Led(0) == 0; }, seconds(6)));
}

}  // namespace
}  // namespace kronika::raft
