// The groups of problems that `kronika cluster health` shows on a terminal.
//
// Single thread.
#include "cmd/kronika/cluster/problem_summary.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kronika::cmd {
namespace {

// One topic with 100 partitions for each broker, on three neighbours, all in sync.
health::HealthView RingOfBrokers(std::int32_t brokers) {
  health::HealthView view;
  view.info.controller = 1;
  for (std::int32_t id = 1; id <= brokers; ++id) view.info.brokers.push_back({.id = id});
  view.info.topics.push_back({.name = "t"});
  for (std::int32_t index = 0; index < 100 * brokers; ++index) {
    const std::vector replicas{index % brokers + 1, (index + 1) % brokers + 1,
                               (index + 2) % brokers + 1};
    view.info.topics[0].partitions.push_back(
        {.index = index, .leader = replicas[0], .replicas = replicas, .in_sync = replicas});
  }
  return view;
}

TEST(ProblemSummary, GroupsAcrossPlacementsAndPutsTheWorstFirst) {
  health::HealthView view = RingOfBrokers(5);
  view.short_of_disk = {2};
  view.info.topics[0].partitions[2].in_sync = {3, 4};
  EXPECT_EQ(SummarizeProblems(health::Judge(view).partitions),
            "100 partitions: cannot be written: its leader, broker 2, is low on disk space; short "
            "of disk on broker 2\n  100 of t\n"
            "200 partitions: short of disk on broker 2\n  200 of t\n"
            "1 partition: not in sync on broker 5\n  t-2\n");
}

TEST(ProblemSummary, StaysShortWhenEveryDiskOfALargeClusterIsFull) {
  health::HealthView view = RingOfBrokers(30);
  for (const auto& broker : view.info.brokers) view.short_of_disk.insert(broker.id);
  const std::string summary = SummarizeProblems(health::Judge(view).partitions);
  EXPECT_EQ(std::ranges::count(summary, '\n'), 21);
  EXPECT_TRUE(summary.ends_with("\nand 2000 partitions with other problems\n")) << summary;
}

}  // namespace
}  // namespace kronika::cmd
