// JournalSet: the names of a set's journals, its record in the store, and the removal of others.
#include "broker/shard/journal_set.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>

#include "base/bytes.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/model/store_keys.h"

namespace kronika::broker::journal_set_test {
namespace {

using Names = std::set<std::string>;

class JournalSetTest : public testing::Test {
 protected:
  // Stores `next` with a mark for each of its journals; returns all keys of the store.
  Names Replace(const JournalSet& next) {
    KvBatch batch;
    next.Replace(JournalSet::Load(kv_).value(), batch);
    for (ShardId shard = 0; shard < next.size(); ++shard) batch.Put(next.CheckpointKey(shard), "");
    kv_.Apply(std::move(batch), Durability::kSynced, [](const Status&) {});
    EXPECT_EQ(JournalSet::Load(kv_).value(), next);
    Names out;
    for (const auto& [key, value] : store_.pairs()) out.insert(key);
    return out;
  }
  // Returns the files that a power loss leaves afterwards.
  Names RemoveAllBut(const JournalSet& set) {
    FakeFiles files(disk_, loop_);
    std::optional<Status> removed;
    RemoveOtherJournals(files, "journal", set, [&](const Status& status) { removed = status; });
    scheduler_.RunFor(std::chrono::seconds(1));
    EXPECT_TRUE(removed && *removed);
    disk_.Crash({.keep_name = 0});
    const std::vector<std::string> names = disk_.Names();
    return {names.begin(), names.end()};
  }
  void WriteFiles(const Names& names) {
    for (const std::string& name : names) disk_.WriteAll(name, "bytes");
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, loop_};
};

TEST_F(JournalSetTest, TheFirstJournalKeepsTheNamesOfEarlierReleases) {
  EXPECT_EQ(JournalSet::Load(kv_).value(), JournalSet());
  const wal::JournalOptions whole{.directory_id = 0x1122334455667788};
  for (const std::uint32_t shards : {0U, 4U}) {
    const JournalSet set{.shards = shards};
    EXPECT_EQ(set.CheckpointKey(kMainShard), "checkpoint");
    EXPECT_EQ(set.OptionsOf(kMainShard, whole).folder, "journal");
    EXPECT_EQ(set.OptionsOf(kMainShard, whole).directory_id, whole.directory_id);
  }
}

TEST_F(JournalSetTest, EachJournalHasItsOwnFolderAndIdAndAShareOfTheMemory) {
  const wal::JournalOptions whole{.directory_id = 0x1122334455667788, .replay_memory_bytes = 500};
  const JournalSet set{.number = 2, .shards = 4};
  EXPECT_EQ(set.OptionsOf(3, whole).folder, "journal/2-3");
  EXPECT_EQ(set.OptionsOf(3, whole).replay_memory_bytes, 100U);
  std::set<std::uint64_t> ids;
  for (std::uint32_t number = 0; number < 4; ++number) {
    const JournalSet largest{.number = number, .shards = 64};
    for (ShardId shard = 0; shard < largest.size(); ++shard)
      ids.insert(largest.OptionsOf(shard, whole).directory_id);
  }
  EXPECT_EQ(ids.size(), 4U * 65U);
}

TEST_F(JournalSetTest, AReplacedSetLeavesNoKeyBehind) {
  EXPECT_EQ(Replace({.shards = 2}),
            (Names{"checkpoint", "checkpoint/0-1", "checkpoint/0-2", "journal-set"}));
  EXPECT_EQ(Replace({}), Names{"checkpoint"}) << "as a release without shards expects it";
  EXPECT_EQ(Replace({.number = 1, .shards = 2}),
            (Names{"checkpoint/1-0", "checkpoint/1-1", "checkpoint/1-2", "journal-set"}));
  EXPECT_EQ(Replace({.number = 2}), (Names{"checkpoint/2-0", "journal-set"}));
}

TEST_F(JournalSetTest, DroppingTheShardsOfANewDirectoryKeepsTheMainMark) {
  KvBatch batch;
  JournalSet().Replace({.shards = 2}, batch);
  for (const KvBatch::Op& op : batch.ops) EXPECT_NE(op.key, "checkpoint");
}

TEST_F(JournalSetTest, AMalformedRecordIsCorruption) {
  const std::string good = LeWriter().Int(1U).Int(2U).Take();
  for (const std::string& value : {good.substr(1), good + "x", LeWriter().Int(1U).Int(3U).Take()}) {
    FakeKvStore::Pairs pairs;
    pairs[std::string(kJournalSetKey)] = value;
    store_.WriteAll(pairs);
    const auto loaded = JournalSet::Load(kv_);
    ASSERT_FALSE(loaded);
    EXPECT_EQ(loaded.error().code, ErrorCode::kCorruption);
  }
}

TEST_F(JournalSetTest, OnlyTheJournalsOfOtherSetsAreRemoved) {
  EXPECT_EQ(RemoveAllBut({}), Names()) << "a new directory has no folder yet";
  const Names kept{"journal/1-0/a", "journal/1-2/a", "journal/owner", "journal/lost+found/a",
                   "journal/old-copy/a"};
  WriteFiles(kept);
  WriteFiles({"journal/00000001-65536.wal", "journal/fill-00000002.tmp", "journal/0-1/a",
              "journal/1-3/a", "journal/2-0/a"});
  EXPECT_EQ(RemoveAllBut({.number = 1, .shards = 2}), kept);
}

TEST_F(JournalSetTest, TheFirstSetKeepsTheFilesAtTheTop) {
  WriteFiles({"journal/00000001-65536.wal", "journal/0-1/a", "journal/1-0/a"});
  EXPECT_EQ(RemoveAllBut({}), Names{"journal/00000001-65536.wal"});
}

}  // namespace
}  // namespace kronika::broker::journal_set_test
