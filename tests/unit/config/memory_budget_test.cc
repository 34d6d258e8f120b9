// How the memory budget is divided.
#include "config/memory_budget.h"

#include <gtest/gtest.h>

namespace kronika::config {
namespace {

Options BudgetOptions(std::vector<std::string> keys = {}) {
  return Load({.yaml = "{node_id: 1, data_dir: d}", .overrides = std::move(keys)}).value();
}

TEST(DivideMemory, AnOrdinaryMachineHasTheUsualSizes) {
  const Options options = BudgetOptions({"storage_url=s3://bucket/prefix"});
  const MemoryBudget budget = DivideMemory(options, 4ULL << 30);
  for (const auto bytes : {budget.tail_cache, budget.storage_cache, budget.uploads,
                           budget.share_reads, budget.follower_cache})
    EXPECT_EQ(bytes, 256U << 20);
  EXPECT_TRUE(BrokerDefaultsWithin(budget, options).empty());
}

TEST(DivideMemory, ASmallLimitShrinksThePartsThatAreNotSet) {
  const Options options = BudgetOptions(
      {"tail_cache_bytes=256MiB", "broker_defaults.log.cleaner.dedupe.buffer.size=134217728"});
  const MemoryBudget budget = DivideMemory(options, 1 << 30);
  EXPECT_EQ(budget.total, 768U << 20);
  EXPECT_EQ(budget.reserved, budget.total / 4);
  EXPECT_EQ(budget.tail_cache, 256U << 20);
  EXPECT_EQ(budget.compaction, 128U << 20);
  EXPECT_EQ(BrokerDefaultsWithin(budget, options)["queued.max.request.bytes"],
            std::to_string(38 << 20));
  EXPECT_EQ(budget.warning, "");
}

TEST(DivideMemory, WarnsOfWhatDoesNotFit) {
  for (const char* key : {"tail_cache_bytes=1GiB", "memory_budget_bytes=2GiB"})
    EXPECT_NE(DivideMemory(BudgetOptions({key}), 1 << 30).warning, "") << key;
  EXPECT_NE(DivideMemory(BudgetOptions(), 64 << 20).warning, "");
}

}  // namespace
}  // namespace kronika::config
