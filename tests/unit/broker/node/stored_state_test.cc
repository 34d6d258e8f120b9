// StoredState: which damage of the journal ends the whole directory.
#include "broker/node/stored_state.h"

#include <gtest/gtest.h>

namespace kronika::broker::stored_state_test {
namespace {

Status ReplayWithDamageOf(GroupId group) {
  const metadata::BrokerRegistered self{.broker = BrokerId{2}};
  wal::OpenedJournal opened;
  opened.verdict.damages.push_back({.sequence = 5, .groups = {group}});
  return StoredState(self).Replay(opened);
}

TEST(StoredState, OnlyLostRecordsOfTheMetadataGroupFenceTheDirectory) {
  EXPECT_TRUE(ReplayWithDamageOf(GroupId{7}));
  const Status lost = ReplayWithDamageOf(kMetadataGroup);
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code, ErrorCode::kFenced);
}

}  // namespace
}  // namespace kronika::broker::stored_state_test
