// Who gets how many of the process's descriptors.
#include "cmd/daemon/process/descriptors.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace kronika::cmd {
namespace {

constexpr std::size_t kJournalFiles = 8;

TEST(Descriptors, TheSoftLimitBecomesTheHardOne) {
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, 256);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
  const auto raised = RaiseDescriptorLimit();
  ASSERT_TRUE(raised);
  EXPECT_EQ(raised->before, limit.rlim_cur);
  EXPECT_EQ(raised->now, limit.rlim_max);
  limit.rlim_cur = before;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
}

TEST(Descriptors, ClientsGetWhatFilesAndBrokersLeave) {
  for (const std::size_t limit : {1024UL, 4096UL, 65'536UL, 524'288UL, 1'073'741'816UL}) {
    const auto shares = ShareDescriptors(limit, kJournalFiles);
    EXPECT_GE(shares.clients, limit * 4 / 10) << limit;
    EXPECT_GE(shares.segment_files, limit / 5) << limit;
    EXPECT_LE(shares.clients + shares.segment_files + kJournalFiles + 192, limit) << limit;
  }
}

TEST(Descriptors, EverybodyGetsAFewOfTooFew) {
  for (const std::size_t limit : {0UL, 100UL, 256UL}) {
    const auto shares = ShareDescriptors(limit, kJournalFiles);
    EXPECT_GE(shares.clients, 32U);
    EXPECT_GE(shares.segment_files, 32U);
  }
}

}  // namespace
}  // namespace kronika::cmd
