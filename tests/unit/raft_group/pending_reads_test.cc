// PendingReads without a group.
#include "raft/group/pending_reads.h"

#include <gtest/gtest.h>

namespace kronika::raft {
namespace {

TEST(PendingReads, AReadWaitsForItsGrantAndThenForItsIndex) {
  PendingReads reads;
  std::vector<Index> answers;
  const auto context = reads.Add([&](Result<Index> index) { answers.push_back(index.value()); });
  reads.OnApplied(Index{4});
  reads.OnGrant({context, Index{5}, true});
  reads.OnApplied(Index{4});
  EXPECT_TRUE(answers.empty());
  reads.OnApplied(Index{6});
  EXPECT_EQ(std::vector{Index{5}}, answers);
  EXPECT_TRUE(reads.empty());
}

TEST(PendingReads, ARefusalAndTheEndFailTheirReads) {
  PendingReads reads;
  std::vector<ErrorCode> codes;
  const auto note = [&](Result<Index> index) { codes.push_back(index.error().code); };
  reads.OnGrant({reads.Add(note), Index{5}, false});
  reads.OnGrant({reads.Add(note), Index{5}, true});
  reads.Add(note);
  reads.Close();
  EXPECT_EQ((std::vector{ErrorCode::kNotLeader, ErrorCode::kShutdown, ErrorCode::kShutdown}),
            codes);
}

}  // namespace
}  // namespace kronika::raft
