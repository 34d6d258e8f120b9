// Replicas with batches that the journal only refers to (SAFETY A19).
#include <gtest/gtest.h>

#include "broker/replicas/write_watchdog.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"
#include "wal/record_builder.h"

namespace kronika::broker::replicas_test {
namespace {

// The first life stores entry 2. The second finds a reference for entry 3, which is not committed.
class WrittenAhead : public ReplicasTest {
 protected:
  static raft::Entry Batch(std::int64_t offset) {
    wal::RecordBuilder builder({.base_offset = offset, .leader_epoch = 3});
    builder.Add({.value = "x"});
    return {.index = {static_cast<std::uint64_t>(offset) + 2},
            .term = {3},
            .type = raft::EntryType::kData,
            .payload = builder.Build()};
  }
  void RestartWithReferenceInto(const std::string& path) {
    RecoveredReplicas recovered{.metadata_last = Index{6}};
    raft::RecoveredGroup& journal = recovered.journal[kGroup] = WithEntries(Replica(1, 6));
    journal.hard_state = raft::HardState{.term = {3}, .commit = {2}};
    journal.entries[1] = Batch(0);
    Recover(1, 1, recovered);
    ApplyTopicCreated();
    MakeManifestDurable(replicas_->FindGroup(kGroup)->log(), [](const Status&) {});
    Run();
    replicas_.reset();
    manager_.reset();
    transport_.reset();
    const std::string stored = kv_.Get(PartitionKey(kGroup))->value_or("");
    recovered.manifests[kGroup] = wal::DecodeManifest(AsBytes(stored)).value();
    const Slice batch = journal.entries.emplace_back(Batch(1)).payload;
    const std::string before = disk_.ReadAll(path).value_or("");
    disk_.WriteAll(path, before + std::string(batch.text()));
    journal.last_reference = {{3},
                              {path, static_cast<std::uint32_t>(before.size()),
                               static_cast<std::uint32_t>(batch.size())}};
    Recover(1, 1, std::move(recovered));
  }
};

TEST_F(WrittenAhead, AStoreThatDoesNotKnowTheSegmentFencesAndRemovesNothing) {
  const std::string path = "t-0/00000000000000000001.log";
  RestartWithReferenceInto(path);
  EXPECT_EQ(replicas_->FindGroup(kGroup), nullptr);
  EXPECT_TRUE(kv_.Get(FencedKey(kGroup)).value());
  EXPECT_TRUE(disk_.ReadAll(path));
}

TEST_F(WrittenAhead, ADiskThatIsShortOfRoomTakesNoRun) {
  RestartWithReferenceInto("t-0/00000000000000000000.log");
  const auto takes = [this] {
    const wal::PayloadRun run{.group = kGroup, .first = {3}, .last = {3}, .last_term = {3}};
    const bool taken = replicas_->FindMachine(kGroup)->ahead().Write(run, [](const auto&) {});
    Run();
    return taken;
  };
  takes();  // has the manifest stored
  EXPECT_TRUE(takes());
  disk_.SetCapacity(900'000);
  reserve_.Start();
  Run();
  EXPECT_FALSE(takes());
}

TEST_F(WrittenAhead, OnAFullDiskADeletedSegmentGoesOnceTheJournalHasItsLastBatches) {
  Done<void> taken;
  take_payloads_ = [&](GroupId, const std::vector<wal::JournalEntry>& entries, Done<void> done) {
    EXPECT_EQ(entries.at(0).payload.text(), Batch(1).payload.text());
    taken = std::move(done);
  };
  const std::string path = "t-0/00000000000000000000.log";
  RestartWithReferenceInto(path);
  disk_.SetCapacity(100'000);
  reserve_.Start();
  manager_->leader_states().Learn({.group = kGroup, .term = {4}, .leader = {2}, .log_start = 50});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(disk_.ReadAll(path));
  ASSERT_TRUE(taken);
  taken({});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_FALSE(disk_.ReadAll(path));
}

TEST(WriteWatchdogTest, AWriteHangsFromTenSecondsOnUntilItEnds) {
  SeededRng rng{1};
  SimScheduler scheduler{rng};
  const SimLoop loop{scheduler};
  WriteWatchdog watchdog(loop);
  bool told = false;
  auto slow = watchdog.Watch<void>([&](const Status&) { told = true; });
  scheduler.RunFor(std::chrono::seconds(9));
  EXPECT_FALSE(watchdog.Hangs());
  const auto later = watchdog.Watch<void>([](const Status&) {});
  scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(watchdog.Hangs());
  std::exchange(slow, nullptr)({});
  EXPECT_TRUE(told);
  EXPECT_FALSE(watchdog.Hangs());
}

}  // namespace
}  // namespace kronika::broker::replicas_test
