// For how long a group counts as new.
#include "broker/leadership/new_groups.h"

#include <gtest/gtest.h>

namespace kronika::broker {
namespace {

TEST(NewGroups, EachCreationAgesByItself) {
  const Instant first{NewGroups::kAgeMax / 2};
  const Instant second = first + NewGroups::kAgeMax / 2;
  NewGroups groups;
  groups.OnLoaded({5});
  groups.OnCreated({7}, first);
  groups.OnCreated({8}, second);
  EXPECT_FALSE(groups.WasCreatedAfter({4}, Instant{}));
  EXPECT_TRUE(groups.WasCreatedAfter({5}, Instant{}));
  EXPECT_FALSE(groups.WasCreatedAfter({6}, first));
  groups.OnCreated({8}, first + NewGroups::kAgeMax);
  EXPECT_TRUE(groups.WasCreatedAfter({7}, first));
  EXPECT_FALSE(groups.WasCreatedAfter({7}, second));
}

}  // namespace
}  // namespace kronika::broker
