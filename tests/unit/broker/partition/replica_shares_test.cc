// Share entries at a replica: the manifest keeps what they say, and retention minds it. The replica
// is its group's only voter, so Run() commits.
#include <gtest/gtest.h>

#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

class ReplicaWithShares : public ReplicaTest {
 protected:
  void SetUp() override {
    Begin({.voters = {kSelf}});
    for (std::int32_t sequence = 0; sequence < 3; ++sequence) Produce(sequence);
    Propose({.kind = ShareChange::Kind::kOpen, .group = "g"});
  }
  void Propose(const ShareChange& change) {
    ASSERT_TRUE(
        group_->Propose(raft::EntryType::kShare, Slice::CopyOf(EncodeShareEntry({&change, 1}))));
    Run();
  }
  void Set(std::int64_t offset, std::optional<Unfinished> value) {
    Propose({.group = "g", .cursor = 3, .outcomes = {{{offset, offset + 1}, value}}});
  }
};

TEST_F(ReplicaWithShares, TheManifestHasWhatTheEntriesSay) {
  const Unfinished waited{.deliveries = 1, .not_before_ms = 1};
  Set(0, std::nullopt);
  Set(1, waited);
  const auto reopened = Open(Checkpoint());
  const ShareGroupState* state = reopened->log().shares().Find("g");
  ASSERT_NE(state, nullptr);
  EXPECT_EQ(state->start_offset(), 1);
  EXPECT_TRUE(state->unfinished.begin()->second.value == waited);
}

TEST_F(ReplicaWithShares, UnreadableStateFencesTheReplica) {
  wal::Manifest manifest = Checkpoint();
  manifest.shares += "x";
  EXPECT_FALSE(Open(std::move(manifest))->replica().Status().readable);
  EXPECT_EQ(fences_.size(), 1);
}

TEST_F(ReplicaWithShares, AgeTakesNoRecordWhoseDeadLetterIsDue) {
  metadata::TopicSettings settings = Settings();
  settings.retention_ms = 1'000;
  partition_->log().SetSettings(settings);
  Set(1, Unfinished{.dead_letter = DeadLetterCause::kRejected});
  Checkpoint();
  scheduler_.RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(partition_->PlanRetention(gate_.permit()));
  Set(1, std::nullopt);
  EXPECT_TRUE(partition_->PlanRetention(gate_.permit()));
}

}  // namespace
}  // namespace kronika::broker
