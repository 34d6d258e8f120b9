// The defaults of `workers` and `memory_budget_bytes`.
#include "cmd/daemon/process/cores.h"

#include <gtest/gtest.h>

#include <map>

#include "cmd/daemon/memory.h"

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

TEST(ControlGroups, TheLowestMemoryLimitCounts) {
  std::map<std::string, std::string> files = {
      {"/sys/fs/cgroup/a/b/memory.max", "max\n"},
      {"/sys/fs/cgroup/a/memory.max", "500\n"},
      {"/sys/fs/cgroup/memory.max", "700\n"},
      {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "900\n"}};
  const auto limit = [&](const char* groups) {
    files["/proc/self/cgroup"] = groups;
    return ControlGroupMemory([&](const std::string& path) { return files[path]; });
  };
  EXPECT_EQ(limit("0::/a/b\n"), 500U);
  EXPECT_EQ(limit("0::/\n"), 700U);
  EXPECT_EQ(limit("5:cpu:/a\n4:memory:/docker/1\n"), 900U);
  EXPECT_EQ(limit(""), UINT64_MAX);
}

TEST(ControlGroups, MemoryHighCountsLikeMemoryMax) {
  std::map<std::string, std::string> files = {{"/proc/self/cgroup", "0::/a/b\n"},
                                              {"/sys/fs/cgroup/a/b/memory.max", "max\n"},
                                              {"/sys/fs/cgroup/a/b/memory.high", "max\n"}};
  const auto limit_with = [&](const std::string& file, const char* text) {
    files["/sys/fs/cgroup/" + file] = text;
    return ControlGroupMemory([&](const std::string& path) { return files[path]; });
  };
  EXPECT_EQ(limit_with("a/memory.high", "max\n"), UINT64_MAX);
  EXPECT_EQ(limit_with("a/b/memory.high", "500\n"), 500U);
  EXPECT_EQ(limit_with("a/b/memory.max", "700\n"), 500U);
  EXPECT_EQ(limit_with("a/memory.high", "400\n"), 400U);
  EXPECT_EQ(limit_with("a/memory.max", "300\n"), 300U);
}

TEST(ControlGroups, TheLowestCpuQuotaCounts) {
  std::map<std::string, std::string> files = {{"/sys/fs/cgroup/a/b/cpu.max", "max 100000\n"},
                                              {"/sys/fs/cgroup/a/cpu.max", "400000 100000\n"},
                                              {"/sys/fs/cgroup/cpu.max", "600000 100000\n"}};
  const auto cores = [&](const char* groups) {
    files["/proc/self/cgroup"] = groups;
    return ControlGroupCores(64, [&](const std::string& path) { return files[path]; });
  };
  EXPECT_EQ(cores("0::/a/b\n"), 4U);
  EXPECT_EQ(cores("0::/\n"), 6U);
  EXPECT_EQ(cores("4:memory:/a\n"), 64U);

  for (const std::string group : {"/sys/fs/cgroup/cpu", "/sys/fs/cgroup/cpu/a"}) {
    files[group + "/cpu.cfs_period_us"] = "50000\n";
    files[group + "/cpu.cfs_quota_us"] = group.ends_with('a') ? "150000\n" : "-1\n";
  }
  EXPECT_EQ(cores("3:cpu,cpuacct:/a\n0::/\n"), 3U);
  EXPECT_EQ(cores("3:cpuacct,cpu:/a/b\n"), 3U);
  EXPECT_EQ(cores("3:cpu:/\n2:cpuset:/a\n"), 64U);
}

}  // namespace
}  // namespace kronika::cmd
