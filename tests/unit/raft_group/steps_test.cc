// What a manager does over several turns, and what it knows without a look at all groups.
#include <gtest/gtest.h>

#include "raft/group_walk.h"
#include "tests/unit/raft_group/manager_world.h"

namespace kronika::raft {
namespace {

class StepsTest : public ManagerTest {
 protected:
  static constexpr std::uint32_t kGroups = 20;

  void SetUp() override {
    options_.processed_groups_max = 4;
    ManagerTest::SetUp();
    FoundEverywhere(kMetadataGroup);
    for (std::uint32_t i = 1; i < kGroups; ++i) FoundEverywhere(GroupId{kGroup.value + i});
  }
  GroupManager& first() { return brokers_[0]->manager; }
  template <class Condition>
  std::uint32_t Count(Condition condition) {
    std::uint32_t out = 0;
    first().ForEach([&](Group& group) { out += condition(group.status()) ? 1 : 0; });
    return out;
  }
};

TEST_F(StepsTest, ATurnServesSomeDirtyGroupsAndTheMetadata) {
  const auto serves = [](const NodeStatus& status) { return status.serving; };
  ASSERT_TRUE(RunUntil([&] { return Count(serves) == kGroups + 1; }, seconds(5)));
  scheduler_.RunFor(seconds(1));
  const auto propose = [&](GroupId id) {
    ASSERT_TRUE(first().Find(id)->Propose(EntryType::kData, Slice::CopyOf("entry")));
  };
  for (std::uint32_t i = 0; i < kGroups; ++i) propose(GroupId{kGroup.value + i});
  propose(kMetadataGroup);
  const auto took_it = [](const NodeStatus& status) { return status.last.value == 2; };
  ASSERT_TRUE(RunUntil([&] { return Count(took_it) > 0; }, seconds(1)));
  EXPECT_EQ(Count(took_it), 4U + 1);
  EXPECT_TRUE(took_it(first().Find(kMetadataGroup)->status()));
  const auto applied = [](const NodeStatus& status) { return status.applied.value == 2; };
  EXPECT_TRUE(RunUntil([&] { return Count(applied) == kGroups + 1; }, milliseconds(100)));
}

TEST_F(StepsTest, AWalkGoesOnBehindAGroupThatIsGone) {
  GroupWalk walk;
  EXPECT_EQ(walk.Next(first())->id(), kMetadataGroup);
  EXPECT_EQ(walk.Next(first())->id(), kGroup);
  first().CloseGroup(kGroup);
  Found(GroupId{1}, *brokers_[0], BrokerId{1});
  std::uint32_t next = kGroup.value + 1;
  EXPECT_TRUE(walk.Step(first(), [&](Group& group) { EXPECT_EQ(group.id().value, next++); }));
  EXPECT_EQ(next, kGroup.value + kGroups);
}

TEST_F(StepsTest, ACreationIsPendingUntilItIsDurableOrClosed) {
  EXPECT_TRUE(first().CreationsPending());
  ASSERT_TRUE(RunUntil([&] { return !first().CreationsPending(); }, seconds(1)));
  first().ForEach([](Group& group) { EXPECT_TRUE(group.active()); });
  Found(GroupId{1}, *brokers_[0], BrokerId{1});
  EXPECT_TRUE(first().CreationsPending());
  first().CloseGroup(GroupId{1});
  EXPECT_FALSE(first().CreationsPending());
}

TEST_F(StepsTest, MoreGroupsThanAStepHasHearOfALostLeaderAtOnce) {
  const GroupId last{100 + GroupWalk::kPerStep};
  for (std::uint32_t id = 100; id <= last.value; ++id) FoundEverywhere(GroupId{id});
  ASSERT_TRUE(RunUntil([&] { return first().Find(last)->status().serving; }, seconds(5)));
  scheduler_.RunFor(seconds(1));
  brokers_[0]->loop.Kill();
  brokers_[0]->transport.reset();
  // The third broker finds the loss and the second one's pre-votes together.
  brokers_[2]->loop.Pause();
  scheduler_.RunFor(milliseconds(100));
  brokers_[2]->loop.Resume();
  const Group& next = *brokers_[1]->manager.Find(last);
  EXPECT_TRUE(RunUntil([&] { return next.status().serving; }, milliseconds(200)));
}

// A question that must not be asked twice waits for it (kronika-sim operator).
TEST_F(StepsTest, APeerTakesCallsOnlyWhileItsDataStreamStands) {
  const BrokerId peer{2};
  ASSERT_TRUE(RunUntil([&] { return first().peers().TakesCalls(peer); }, seconds(2)));
  brokers_[0]->transport->Reset(peer, kMainLink, Lane::kData);
  ASSERT_TRUE(RunUntil([&] { return !first().peers().TakesCalls(peer); }, seconds(1)));
  EXPECT_TRUE(first().peers().IsLive(peer));
  EXPECT_TRUE(RunUntil([&] { return first().peers().TakesCalls(peer); }, seconds(5)));
}

}  // namespace
}  // namespace kronika::raft
