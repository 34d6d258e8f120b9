// Safety rule G1: conditions that each, alone, keep local records.
#include "broker/replicas/discards.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"
#include "tests/unit/metadata/world.h"
#include "wal/record_builder.h"

namespace kronika::broker::deletion_conditions_test {

using namespace std::chrono_literals;

// A partition of one replica, with five old records of one key in a segment each.
class LocalConditions : public replicas_test::ReplicasTest {
 protected:
  void SetUp() override {
    Recover(1, 1, {});
    Apply(6, metadata::TopicCreated{
                 .name = "t",
                 .topic = topic_,
                 .partitions = {{.group = {1}, .replicas = {{{1}, metadata::kPlacedHere}}}}});
    Configure([](auto& settings) { settings.segment_bytes = 4096; });
    const std::string value(3000, 'v');
    for (int i = 0; i < 5; ++i) {
      Slice batch = wal::RecordBuilder({}).Add({.key = "k", .value = value}).Build();
      replica().Append({.batch = std::move(batch), .acks = Acks::kAll, .produce_version = 9},
                       [](const AppendResult&) {});
      Run();
    }
    MakeManifestDurable(log(), [](const Status&) {});
    Run();
    ASSERT_EQ(log().segment_count(), 5U);
  }
  Replica& replica() { return *replicas_->FindGroup({1}); }
  ReplicaLog& log() { return replica().log(); }
  void Configure(const std::function<void(metadata::TopicSettings&)>& change) {
    metadata::TopicSettings settings = log().settings();
    change(settings);
    log().SetSettings(settings);
  }
  void KeepBytes(std::int64_t bytes) {
    Configure([bytes](auto& settings) {
      settings.retention_ms = -1;
      settings.retention_bytes = bytes;
    });
  }
  std::int64_t StartAfterACheck(DeletionGate& gate) {
    Retention retention(
        {loop_, NullLog(), 1000, gate, [this](GroupId from) { return replicas_->WalkFrom(from); }});
    scheduler_.RunFor(1500ms);
    return log().start_offset();
  }
  void Upgrade() { Apply(7, metadata::FormatVersionSet{metadata::kFormatVersion}); }

  const Uuid topic_ = replicas_test::Directory(100);
};

TEST_F(LocalConditions, NoRuleByTimeAppliesWithoutAPermitThatHasATime) {
  gate_.is_open = false;
  EXPECT_FALSE(gate_.AllowsRulesByTime());
  gate_.trusts_clock = false;
  EXPECT_EQ(gate_.permit().AgeLimit(1000), -1);
}

TEST_F(LocalConditions, RetentionNeedsAPermitForEachStep) {
  struct RefusesOnce final : DeletionGate {
    Answer Check() override { return permits-- == 0 ? Answer() : Permit(std::nullopt); }
    void Confirm(Answered done) override { done(Check()); }
    int permits = 0;
  } gate;
  KeepBytes(0);
  for (const int permits : {0, 1, 2, 3}) {
    gate.permits = permits;
    EXPECT_EQ(StartAfterACheck(gate), permits < 3 ? 0 : 5) << permits;
  }
}

TEST_F(LocalConditions, ALimitThatIsRaisedALittleBeforeTheConfirmationCounts) {
  KeepBytes(0);
  gate_.confirm = [this] {
    KeepBytes(9000);
    return true;
  };
  EXPECT_EQ(StartAfterACheck(gate_), 2);
}

TEST_F(LocalConditions, RetentionSparesAHiddenTopic) {
  Upgrade();
  Apply(8, metadata::TopicHidden{.topic = topic_});
  KeepBytes(0);
  EXPECT_EQ(StartAfterACheck(gate_), 0);
}

TEST_F(LocalConditions, LocalRetentionNeedsItsPolicyAndALogWithoutACatalog) {
  KeepBytes(0);
  for (const bool deletes : {false, true}) {
    Configure([deletes](auto& settings) { settings.deletes = deletes; });
    EXPECT_EQ(replica().PlanRetention(gate_.permit()).has_value(), deletes);
  }
  log().catalog().Set({});
  EXPECT_FALSE(replica().PlanRetention(gate_.permit()));
}

TEST_F(LocalConditions, CompactionWaitsForTheUploaderAndForItsLag) {
  Configure([](auto& settings) { settings.compacts = true; });
  const auto is_due = [this] { return PlanCompaction(log()).value_or(wal::CleaningPlan{}).due; };
  for (const bool is_held : {true, false}) {
    log().catalog().HoldCompaction(is_held);
    EXPECT_EQ(is_due(), !is_held);
  }
  Configure([](auto& settings) { settings.compaction_lag_min_ms = 60'000; });
  EXPECT_FALSE(is_due());
}

TEST_F(LocalConditions, OnlyOpenReplicasInTheShortDirectoryCountAsRelief) {
  const metadata::TopicPtr topic = image_->FindTopic(topic_);
  EXPECT_FALSE(ShedUploaded(*replicas_, *topic).is_tiered);
  EXPECT_EQ(ShedUploaded(*replicas_, *topic).open_replicas, 1U);
  EXPECT_EQ(ShedUploaded(*replicas_, *topic, kFirstDataDir + 1).open_replicas, 0U);
  Configure([](auto& settings) { settings.remote.uploads = true; });
  EXPECT_TRUE(ShedUploaded(*replicas_, *topic).is_tiered);
  Configure([](auto& settings) { settings.remote.uploads = false; });
  log().set_state(ReplicaState::kSwapping);
  EXPECT_EQ(ShedUploaded(*replicas_, *topic).open_replicas, 0U);
}

TEST_F(LocalConditions, AnImageThatIsOlderThanAReplicaDoesNotRemoveIt) {
  EXPECT_TRUE(WasUnplaced({1}, replicas_test::Replica(1, 5), *image_));
  EXPECT_FALSE(WasUnplaced({1}, replicas_test::Replica(1, 7), *image_));
}

}  // namespace kronika::broker::deletion_conditions_test
