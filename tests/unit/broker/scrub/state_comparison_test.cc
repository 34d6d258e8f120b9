// Two replicas' states are compared at one index, also while entries keep coming.
#include "broker/scrub/shard/state_comparison.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kronika::broker::state_comparison_test {

// It applies `rate` entries between two questions, and never gets beyond `last`.
struct BusyReplica {
  std::uint64_t applied = 0;
  std::uint64_t rate = 0;
  std::uint32_t damage = 0;
  std::uint64_t last = UINT64_MAX;

  void operator()(Index at, Done<StateDigest> done) {
    applied = std::min(std::max(applied + rate, at.value), last);
    done(StateDigest{Index{applied}, static_cast<std::uint32_t>(applied) + damage});
  }
};

std::string Verdict(BusyReplica own, BusyReplica peer) {
  std::string out;
  CompareStates(own, peer, [&](const Result<bool>& equal) {
    out = equal ? (*equal ? "equal" : "differs") : "not compared";
  });
  return out;
}

TEST(StateComparison, OnlyDigestsOfOneIndexCount) {
  EXPECT_EQ(Verdict({7}, {7}), "equal");
  EXPECT_EQ(Verdict({7}, {.applied = 7, .damage = 1}), "differs");
  EXPECT_EQ(Verdict({90, 50}, {80, 50}), "equal");
  EXPECT_EQ(Verdict({90, 50}, {80, 50, 1}), "differs");
  EXPECT_EQ(Verdict({90}, {.last = 80}), "not compared");
}

}  // namespace kronika::broker::state_comparison_test
