// The default of `workers`.
#include "cmd/daemon/cores.h"

#include <gtest/gtest.h>

namespace kronika::cmd {
namespace {

TEST(Cores, AContainersQuotaCounts) {
  EXPECT_EQ(CoresWithin(64, "400000 100000\n"), 4U);
  EXPECT_EQ(CoresWithin(2, "400000 100000\n"), 2U);
  for (const char* no_quota : {"max 100000\n", "", "7", "400000 0\n"})
    EXPECT_EQ(CoresWithin(64, no_quota), 64U) << no_quota;
}

TEST(Cores, HalfOfThemAreWorkers) {
  EXPECT_EQ(WorkersFor(CoresWithin(64, "50000 100000\n")), 1U);
  EXPECT_EQ(WorkersFor(3), 1U);
  EXPECT_EQ(WorkersFor(8), 4U);
  EXPECT_EQ(WorkersFor(128), 8U);
}

}  // namespace
}  // namespace kronika::cmd
