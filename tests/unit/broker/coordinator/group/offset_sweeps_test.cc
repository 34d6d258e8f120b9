// The walks through all groups, for offsets that expired or lost their topic.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "broker/coordinator/group/state/displaced_offsets.h"
#include "metadata/image/records.h"
#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker::offset_sweeps_test {
namespace {

class OffsetSweeps : public testing::Test, public GroupRig {
 protected:
  static constexpr std::size_t kGroups = 300;

  OffsetSweeps() {
    options.offsets_retention_ms = options.offsets_check_interval_ms = 1'000;
    proposals_max = kGroups;
    FailOver();
  }
  void Store(const OffsetKey& key, std::uint8_t topic = 1) {
    const StoredOffset offset{.commit_timestamp_ms = now.wall_ms, .topic = Uuid{{topic}}};
    map.Apply(AsBytes(EncodeKey(key)), AsBytes(EncodeValue(offset)));
  }
  void PassSteps() {
    for (int step = 0; step < 100; ++step) {
      Finish();
      Pass(1);
    }
  }
};

TEST_F(OffsetSweeps, ExpiryTakesSeveralTicksAndMissesNoGroup) {
  Store({"", "t", 0});
  for (std::size_t i = 1; i < kGroups; ++i) Store({std::to_string(i), "t", 0});
  Pass(1'000);
  EXPECT_GT(proposals.size(), 0U);
  EXPECT_LT(proposals.size(), kGroups / 2);
  PassSteps();
  EXPECT_EQ(map.Describe(), "");
  EXPECT_GT(coordinator->NextDeadline(), now.steady_ms + 1);
}

TEST_F(OffsetSweeps, TopicsThatAreDeletedDuringASweepAreForgottenByAllGroups) {
  for (std::size_t i = 0; i < kGroups; ++i) {
    for (const std::uint8_t topic : {1, 2, 3, 4})
      Store({std::to_string(i), std::to_string(topic), 0}, topic);
  }
  for (const std::uint8_t topic : {1, 2, 3})
    coordinator->offsets().ForgetTopics({Uuid{{topic}}}, now);
  Pass(0);
  EXPECT_LT(proposals.size(), kGroups / 2);
  PassSteps();
  for (std::size_t i = 0; i < kGroups; ++i) {
    EXPECT_EQ(map.CountOffsets(std::to_string(i)), 1U);
    EXPECT_TRUE(map.FindOffset({std::to_string(i), "4", 0}));
  }
}

TEST_F(OffsetSweeps, NothingExpiresWhileTheGateRefuses) {
  Store({"g", "t", 0});
  for (const bool may_expire : {false, true}) {
    now.may_expire = may_expire;
    Pass(1'000);
    PassSteps();
    EXPECT_EQ(map.CountOffsets("g"), may_expire ? 0U : 1U);
  }
}

TEST_F(OffsetSweeps, OffsetsOfSubscribedTopicsStay) {
  Member member{Joining("a")};
  for (int i = 0; i < 20; ++i) {
    const std::string topic = fmt::format("topic-{}", i);
    if (i % 2 == 0) member.next.topics->insert(topic);
    Store({"g", topic, 0});
  }
  Settle({&member});
  Pass(1'000);
  Finish();
  for (int i = 0; i < 20; ++i)
    EXPECT_EQ(map.FindOffset({"g", fmt::format("topic-{}", i), 0}) != nullptr, i % 2 == 0) << i;
}

// The topic "t" has the id 1, and "u" stands for a deleted topic that had its name.
class DisplacedOffsets : public OffsetSweeps {
 protected:
  DisplacedOffsets() {
    image.format_version = metadata::kFormatVersion;
    SetTopic("u", 4);
  }
  static OffsetKey CopyOf(std::uint8_t topic, std::int32_t partition) {
    return {"g", DisplacedName("t", Uuid{{topic}}), partition};
  }
};

TEST_F(DisplacedOffsets, ACommitCopiesOnlyThoseOfStoredTopicsAndRemovesItsOwnCopy) {
  Store({"g", "t", 0}, 2);
  Store({"g", "t", 1}, 3);
  Store(CopyOf(1, 2));
  EXPECT_EQ(Commit("", -1, {0, 1, 2}), KafkaError::kNone);
  EXPECT_TRUE(map.FindOffset(CopyOf(2, 0)));
  EXPECT_EQ(map.CountOffsets("g"), 4U) << map.Describe();
}

TEST_F(DisplacedOffsets, ASubscriptionKeepsOnlyCopiesThatCanStillCount) {
  Member member{Joining("a")};
  Store({"g", "t", 0});
  Store(CopyOf(1, 0));
  Store(CopyOf(1, 1));
  Store(CopyOf(2, 0), 2);
  Store(CopyOf(3, 0), 3);
  Settle({&member});
  for (int check = 0; check < 2; ++check) {
    Pass(1'000);
    PassSteps();
  }
  EXPECT_TRUE(map.FindOffset(CopyOf(1, 1)));
  EXPECT_TRUE(map.FindOffset(CopyOf(2, 0)));
  EXPECT_EQ(map.CountOffsets("g"), 3U) << map.Describe();
}

}  // namespace
}  // namespace kronika::broker::offset_sweeps_test
