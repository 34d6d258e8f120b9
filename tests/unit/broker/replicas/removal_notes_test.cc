// The notes of a further shard's removals, alone and in Replicas. What a start makes of them is in
// recovery_test.cc.
#include "broker/replicas/start/removal_notes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/replicas/replicas_fixture.h"

namespace kronika::broker::removal_notes_test {
namespace {

using replicas_test::Directory;

constexpr GroupId kOfShard2 = replicas_test::kGroup;

class RemovalNotesTest : public replicas_test::ReplicasTest {
 protected:
  // "INDEX:GROUP " for each.
  std::string Stored() {
    Run();
    const std::set<RemovalNote> notes = RemovalNotes::Load(kv_).value();
    std::string out;
    for (const auto& [index, group] : notes) out += fmt::format("{}:{} ", index.value, group.value);
    return out;
  }
  void StartShard(std::size_t shard, std::size_t shards, RecoveredReplicas held = {}) {
    manager_options_.shard = shard;
    manager_options_.shards = shards;
    Recover(1, 1, std::move(held));
  }
  void DeleteTopic() { Apply(7, metadata::TopicDeleted{.topic = Directory(100)}); }
};

TEST_F(RemovalNotesTest, ANoteStaysUntilTheStoredImageIsAsNew) {
  RemovalNotes notes;
  KvBatch batch;
  notes.Add({Index{0x1ff}, GroupId{0xab}}, batch);
  notes.Add({Index{9}, GroupId{500}}, batch);
  kv_.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
  notes.DropUpTo(Index{8}, kv_);
  EXPECT_EQ(Stored(), "9:500 511:171 ");
  notes.DropUpTo(Index{9}, kv_);
  EXPECT_EQ(Stored(), "511:171 ");
}

TEST_F(RemovalNotesTest, AMalformedKeyIsCorruption) {
  for (const char* rest : {"", "9/1", "0000000000000009", "0000000000000009/00000001x"}) {
    FakeKvStore::Pairs pairs;
    pairs[std::string(kRemovedPrefix) + rest] = "";
    kv_store_.WriteAll(pairs);
    const auto loaded = RemovalNotes::Load(kv_);
    ASSERT_FALSE(loaded) << rest;
    EXPECT_EQ(loaded.error().code, ErrorCode::kCorruption);
  }
}

TEST_F(RemovalNotesTest, AFurtherShardNotesItsRemoval) {
  StartShard(2, 2);
  ApplyTopicCreated();
  ASSERT_NE(replicas_->FindGroup(kOfShard2), nullptr);
  DeleteTopic();
  replicas_->OnImageStored(Index{6});
  EXPECT_EQ(Stored(), "7:1 ");
  replicas_->OnImageStored(Index{7});
  EXPECT_EQ(Stored(), "");
}

TEST_F(RemovalNotesTest, AnotherShardNeitherCreatesNorNotes) {
  StartShard(1, 2);
  ApplyTopicCreated();
  EXPECT_EQ(replicas_->count(), 0U);
  DeleteTopic();
  EXPECT_EQ(Stored(), "");
}

// Releases without shards may open its store.
TEST_F(RemovalNotesTest, ABrokerWithoutShardsNotesNothing) {
  StartShard(0, 0);
  ApplyTopicCreated();
  DeleteTopic();
  EXPECT_EQ(replicas_->count(), 0U);
  EXPECT_EQ(Stored(), "");
}

TEST_F(RemovalNotesTest, ANotedReplicaIsNeitherFencedNorCreatedAndItsNoteIsTakenOver) {
  KvBatch batch;
  RemovalNotes().Add({Index{7}, kOfShard2}, batch);
  kv_.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
  ApplyTopicCreated();
  StartShard(2, 2,
             {.carried_out = Index{6},
              .metadata_last = Index{7},
              .removal_notes = RemovalNotes::Load(kv_).value()});
  EXPECT_TRUE(replicas_->fenced().empty());
  EXPECT_EQ(replicas_->count(), 0U);
  replicas_->OnImageStored(Index{7});
  EXPECT_EQ(Stored(), "");
}

}  // namespace
}  // namespace kronika::broker::removal_notes_test
