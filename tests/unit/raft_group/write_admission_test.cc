// WriteAdmission and WriteAccount: what counts against the share of uncommitted entries.
#include "raft/group/write_admission.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "raft/fake/fake_log_store.h"

namespace kronika::raft {
namespace {

class WriteAdmissionTest : public testing::Test {
 protected:
  bool TakesProposal(std::size_t bytes) const {
    return admission_.Admit(bytes, EntriesOf::kOwnProposal).has_value();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeLogDisk disk_;
  FakeLogStore store_{loop_, disk_};
  WriteAdmission admission_{store_, 1000};
};

TEST_F(WriteAdmissionTest, OnlyALeaderKeepsToTheShare) {
  EXPECT_TRUE(TakesProposal(5000)) << "one entry is always taken";
  admission_.OnAdmitted(600);
  EXPECT_TRUE(TakesProposal(400));
  EXPECT_FALSE(TakesProposal(401));
  EXPECT_TRUE(admission_.Admit(401, EntriesOf::kLeader).has_value());
}

TEST_F(WriteAdmissionTest, EntriesCountUntilTheyAreTruncatedOrCommitted) {
  WriteAccount account(admission_, GroupId{7}, {{Index{1}, Term{1}}, {Index{2}, Term{1}}});
  EXPECT_FALSE(TakesProposal(1000 - kEntryOverhead));
  account.CountAppended({.truncate_from = Index{2}});
  EXPECT_TRUE(TakesProposal(1000 - kEntryOverhead));
  EXPECT_FALSE(TakesProposal(1000));
  account.CountCommitted(Index{1});
  EXPECT_TRUE(TakesProposal(1000));
}

TEST_F(WriteAdmissionTest, TheLastQuarterIsForGroupsThatCommit) {
  WriteAccount stuck(admission_, GroupId{7}, {{Index{1}, Term{1}}});
  const WriteAccount other(admission_, GroupId{8}, {});
  EXPECT_FALSE(stuck.HasToCommitFirst(750 - kEntryOverhead));
  EXPECT_TRUE(stuck.HasToCommitFirst(800));
  EXPECT_FALSE(other.HasToCommitFirst(800));
  stuck.CountCommitted(Index{1});
  EXPECT_FALSE(stuck.HasToCommitFirst(800));
}

TEST_F(WriteAdmissionTest, TheShareShrinksToTheMemoryThatOtherShardsLeave) {
  const SharedBytes memory(1600, 2);
  WriteAdmission other(store_, 1000);
  admission_.ShareMemory(memory);
  other.ShareMemory(memory);
  admission_.AddUncommitted(100);
  other.AddUncommitted(1000);
  EXPECT_TRUE(TakesProposal(500));
  EXPECT_FALSE(TakesProposal(501));
  other.RemoveUncommitted(1000);
  EXPECT_TRUE(TakesProposal(900));
}

}  // namespace
}  // namespace kronika::raft
