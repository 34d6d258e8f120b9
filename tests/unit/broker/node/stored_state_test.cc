// StoredState: which damage of the journal ends the whole directory, and when folders are listed.
#include "broker/node/stored_state.h"

#include <gtest/gtest.h>

#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker::stored_state_test {
namespace {

Status ReplayWithDamageOf(GroupId group) {
  const metadata::BrokerRegistered self{.broker = BrokerId{2}};
  std::vector<wal::OpenedJournal> opened(1);
  opened.front().verdict.damages.push_back({.sequence = 5, .groups = {group}});
  return StoredState(self).Replay(opened);
}

TEST(StoredState, OnlyLostRecordsOfTheMetadataGroupFenceTheDirectory) {
  EXPECT_TRUE(ReplayWithDamageOf(GroupId{7}));
  const Status lost = ReplayWithDamageOf(kMetadataGroup);
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code, ErrorCode::kFenced);
}

TEST(StoredState, DamageToAllGroupsOfAFurtherShardRefusesTheDirectory) {
  SeededRng rng(1);
  SimScheduler scheduler(rng);
  SimLoop loop(scheduler);
  FakeKvStore store(rng);
  FakeKv kv(store, loop);
  KvBatch batch;
  JournalSet{.shards = 2}.Replace({}, batch);
  kv.Apply(std::move(batch), Durability::kSynced, [](const Status&) {});
  const metadata::BrokerRegistered self{.broker = BrokerId{2}};
  StoredState stored(self);
  ASSERT_TRUE(stored.Load(kv));
  std::vector<wal::OpenedJournal> opened(3);
  opened[2].verdict.damages.push_back({.sequence = 5, .all_groups = true});
  const Status replayed = stored.Replay(opened);
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.error().code, ErrorCode::kFenced);
  EXPECT_TRUE(replayed.error().text.contains("the journal of shard 2"));
}

TEST(StoredState, ListsTheFolderOfARemovedReplicaThatNoCheckpointNames) {
  SeededRng rng(1);
  SimScheduler scheduler(rng);
  SimLoop loop(scheduler);
  FakeDisk disk(rng);
  disk.WriteAll("t-0/00000000000000000000.log", "records");
  FakeFiles files(disk, loop);
  FakeKvStore store(rng);
  FakeKv kv(store, loop);
  const metadata::BrokerRegistered self{.broker = BrokerId{2}};
  StoredState stored(self);
  stored.replicas().journal[GroupId{7}].removed = true;
  bool passed = false;
  stored.CheckSegments(kv, files, [&](const Status& checked) { passed = checked.has_value(); });
  ASSERT_TRUE(scheduler.RunUntilTrue([&] { return passed; }, std::chrono::seconds(1)));
  EXPECT_EQ(stored.replicas().folders, std::set<std::string>{"t-0"});
}

}  // namespace
}  // namespace kronika::broker::stored_state_test
