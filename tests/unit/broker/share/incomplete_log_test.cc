// Share groups of a log that a restore or a mirror is still filling.
#include "tests/unit/broker/share/share_world.h"

namespace kronika::broker {
namespace {

TEST_F(ShareLeaderTest, NoUnknownGroupIsServedAndNoneDuringARestore) {
  EXPECT_EQ(leader_->Find(group_), nullptr);
  Open();
  host_.offsets.restoring = true;
  FailOver();
  EXPECT_EQ(leader_->Find(group_), nullptr);
}

TEST_F(ShareLeaderTest, AMirrorIsNotCalledARestore) {
  host_.offsets.restoring = true;
  EXPECT_STREQ(leader_->WhyUnavailable(), "the topic is being restored");
  host_.offsets.mirroring = true;
  EXPECT_TRUE(std::string_view(leader_->WhyUnavailable()).contains("read-only mirror"));
}

}  // namespace
}  // namespace kronika::broker
