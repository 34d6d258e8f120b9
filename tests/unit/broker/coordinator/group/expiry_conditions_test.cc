// Safety rule G1: conditions that each, alone, keep a group or its old offsets from expiring.
#include <gtest/gtest.h>

#include "tests/unit/broker/coordinator/group/group_rig.h"

namespace kronika::broker::expiry_conditions_test {

class ExpiryConditions : public testing::Test, public GroupRig {
 protected:
  ExpiryConditions() {
    options.offsets_retention_ms = options.offsets_check_interval_ms = 1'000;
    FailOver();
  }
  void PassACheck() {
    Pass(1'000);
    Finish();
  }
};

TEST_F(ExpiryConditions, AGroupWithAMemberStaysWithoutOffsets) {
  Member member{Joining("a")};
  Settle({&member});
  PassACheck();
  EXPECT_NE(stored(), nullptr);
}

TEST_F(ExpiryConditions, OffsetsStayWhileOnlyTheMapKnowsOfMembers) {
  map.Apply(AsBytes(EncodeKey(OffsetKey{"g", "t", 0})), AsBytes(EncodeValue(StoredOffset{})));
  for (const std::size_t members : {1, 0}) {
    const StoredGroup group{.members = std::vector<StoredMember>(members)};
    map.Apply(AsBytes(EncodeKey(GroupKey{"g"})), AsBytes(EncodeValue(group)));
    PassACheck();
    EXPECT_EQ(map.CountOffsets("g"), members);
  }
}

TEST_F(ExpiryConditions, AnEmptyGroupWithoutATimeWaitsForATransactionAndKeepsItsOffset) {
  map.Apply(AsBytes(EncodeKey(GroupKey{"g"})), AsBytes(EncodeValue(StoredGroup{"consumer"})));
  const StoredOffset offset{.commit_timestamp_ms = now.wall_ms + 1'500};
  ASSERT_TRUE(map.ApplyPending(7, 0, AsBytes(EncodeKey(OffsetKey{"g", "t", 0})),
                               AsBytes(EncodeValue(offset))));
  PassACheck();
  EXPECT_NE(map.FindGroup("g"), nullptr);
  map.ApplyMarker(7, true);
  for (const std::size_t offsets : {1, 0}) {
    PassACheck();
    EXPECT_EQ(map.CountOffsets("g"), offsets);
  }
}

}  // namespace kronika::broker::expiry_conditions_test
