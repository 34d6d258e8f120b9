// For how long a group counts as new.
#include "broker/leadership/new_groups.h"

#include <gtest/gtest.h>

namespace kronika::broker {
namespace {

TEST(NewGroups, EachCreationAgesByItself) {
  const Instant first{};
  const Instant second = first + NewGroups::kAgeMax / 2;
  NewGroups groups;
  groups.OnLoaded({5});
  groups.OnCreated({7}, first);
  groups.OnCreated({8}, second);
  EXPECT_FALSE(groups.Contains({4}, second));
  EXPECT_TRUE(groups.Contains({5}, second));
  EXPECT_FALSE(groups.Contains({6}, first + NewGroups::kAgeMax));
  EXPECT_TRUE(groups.Contains({7}, first + NewGroups::kAgeMax));
  groups.OnCreated({8}, first + NewGroups::kAgeMax);
  EXPECT_FALSE(groups.Contains({7}, second + NewGroups::kAgeMax));
}

}  // namespace
}  // namespace kronika::broker
