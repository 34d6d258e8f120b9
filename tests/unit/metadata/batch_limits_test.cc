// Which ceilings of batches the controller takes.
#include "metadata/controller/batch_limits.h"

#include <gtest/gtest.h>

#include "metadata/controller/alter_configs.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

TEST(BatchLimits, EveryCeilingIsTakenWhateverIsKnownOfTheJournals) {
  World world = World::Registered(3);
  world.Create({.name = "t", .partitions = 1});
  ControllerView view = world.View();
  view.known_versions = {{{1}, 6}, {{2}, 6}};
  for (const bool new_controller : {true, false}) {
    if (!new_controller) view.batch_bytes_max = {{{1}, 40 << 20}, {{2}, 40 << 20}, {{3}, 5 << 20}};
    for (const char* bytes : {"52428800", "2147483647"}) {
      const TopicRequest topic{
          .name = "large", .id = TestUuid(99), .configs = {{"max.message.bytes", bytes}}};
      EXPECT_FALSE(CreateTopics(view, {&topic, 1}).results.front().refusal);
      const std::vector<AlterRequest> changes{
          {.subject = "t", .changes = {{"max.message.bytes", ConfigOperation::kSet, bytes}}},
          {.scope = ConfigScope::kBroker,
           .subject = "",
           .changes = {{"message.max.bytes", ConfigOperation::kSet, bytes}}}};
      for (const auto& refusal : AlterConfigs(view, changes).refusals) EXPECT_FALSE(refusal);
    }
  }
}

TEST(BatchLimits, ARestoreWithTooLargeABatchIsRefusedBeforeItBegins) {
  const World world = World::Registered(3);
  ControllerView view = world.View();
  view.batch_bytes_max = {{{1}, 40 << 20}, {{2}, 40 << 20}, {{3}, 5 << 20}};
  const auto refusal = [&](const char* bytes) {
    const TopicRequest topic{.name = "restored",
                             .id = TestUuid(99),
                             .configs = {{"kronika.restore", "1"}, {"max.message.bytes", bytes}}};
    return CreateTopics(view, {&topic, 1}).results.front().refusal.value_or(Refusal()).text;
  };
  EXPECT_EQ(refusal("5242880"), "");
  EXPECT_TRUE(refusal("5242881").contains("the journal of broker 3"));
}

TEST(BatchLimits, AnEarlierProgramMustNotLeadASmallerJournal) {
  const World world = World::Registered(3);
  ControllerView view = world.View();
  view.known_versions = {{{1}, 5}, {{2}, 6}, {{3}, 5}};
  view.batch_bytes_max = {{{1}, 40 << 20}, {{2}, 40 << 20}, {{3}, 5 << 20}};
  const auto refusal = [&](std::uint64_t bytes, const std::vector<BrokerId>& brokers) {
    return CheckBatchBytes(view, bytes, brokers).value_or(Refusal()).text;
  };
  EXPECT_TRUE(refusal(6 << 20, {{1}, {3}}).contains("upgrade broker 1"));
  EXPECT_EQ(refusal(5 << 20, {{1}, {3}}), "");
  EXPECT_EQ(refusal(100 << 20, {{1}, {2}}), "") << "its own journal is the limit";
  EXPECT_EQ(refusal(100 << 20, {{2}, {3}}), "");
}

}  // namespace
}  // namespace kronika::metadata
