// Retention and compaction let old records go, and decide nothing by a clock or metadata in doubt.
#include "broker/replicas/retention.h"

#include "broker/replicas/compactor.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

using std::chrono::seconds;

class RetentionTest : public ReplicaTest {
 protected:
  void Start() {
    Lead(1);
    partition_->log().SetSettings({.message_bytes_max = 1 << 20,
                                   .segment_bytes = 1 << 20,
                                   .segment_ms = 1'000'000,
                                   .index_interval_bytes = 4096,
                                   .retention_ms = 1000});
    retention_.emplace(Retention::Environment{
        .loop = loop_,
        .log = NullLog(),
        .check_interval_ms = 10'000,
        .gate = gate_,
        .first_from = [this](GroupId from) -> std::optional<WalkedReplica> {
          if (from.value > passed_over_) return std::nullopt;
          return WalkedReplica{from, from.value == passed_over_ ? &*partition_ : nullptr};
        }});
  }
  // The followers have whatever was proposed by then.
  void PassACheck() {
    scheduler_.RunFor(seconds(5));
    for (int i = 0; i < 2; ++i) {
      scheduler_.RunFor(seconds(3));
      Acknowledge(kSecond, group_->status().last.value);
    }
  }
  void SetLimits(const wal::RetentionRules& rules) {
    metadata::TopicSettings settings = Settings();
    settings.retention_ms = rules.ms;
    settings.retention_bytes = rules.bytes;
    partition_->log().SetSettings(settings);
  }
  std::int64_t log_start() const { return partition_->Status().log_start_offset; }

  std::optional<Retention> retention_;
  std::size_t passed_over_ = 2 * LogWalk::kPerStep;  // so that a check takes several steps
};

TEST_F(RetentionTest, OldRecordsGoAndTheProducerGoesOn) {
  Start();
  Produce(0);
  Produce(1);
  PassACheck();
  EXPECT_EQ(log_start(), 2);
  EXPECT_EQ(retention_->counters().segments, 1U);
  EXPECT_GT(retention_->counters().bytes, 0U);
  Produce(2);
  EXPECT_EQ(log_start(), 2);
}

TEST_F(RetentionTest, NothingGoesWhileSomethingIsInDoubt) {
  Start();
  Produce(0);
  gate_.is_open = false;
  PassACheck();
  EXPECT_EQ(log_start(), 0);
  gate_.is_open = true;
  gate_.trusts_clock = false;
  PassACheck();
  EXPECT_EQ(log_start(), 0);
  gate_.trusts_clock = true;
  gate_.confirm = [] { return false; };
  PassACheck();
  EXPECT_EQ(log_start(), 0);
  gate_.confirm = [] { return true; };
  PassACheck();
  EXPECT_EQ(log_start(), 1);
}

TEST_F(RetentionTest, ALimitThatWasRaisedBeforeTheConfirmationCounts) {
  Start();
  Produce(0);
  gate_.confirm = [this] {
    SetLimits({-1, -1});
    return true;
  };
  PassACheck();
  EXPECT_EQ(log_start(), 0);
}

TEST_F(RetentionTest, TheLimitOfSizeNeedsNoClockAndSparesWhatCameAfterTheQuestion) {
  Start();
  SetLimits({-1, 0});
  Produce(0);
  gate_.trusts_clock = false;
  gate_.answers_at_once = false;
  PassACheck();
  Produce(1);
  Acknowledge(kSecond, group_->status().last.value);
  gate_.AnswerWaiting();
  PassACheck();
  EXPECT_EQ(log_start(), 1);
}

class CompactorTest : public ReplicaTest {
 protected:
  void SetUp() override {
    Begin({.voters = {kSelf}});
    SetPolicy(true);
    Write();
  }
  void SetPolicy(bool compacts) {
    metadata::TopicSettings settings = Settings();
    settings.segment_bytes = 4096;
    settings.compacts = compacts;
    partition_->log().SetSettings(settings);
  }
  // Five segments with one key.
  void Write() {
    const std::string value(3000, 'v');
    for (int i = 0; i < 5; ++i) {
      Append(wal::RecordBuilder({}).Add({.key = "k", .value = value}).Build());
      Run();
    }
    Checkpoint();
  }
  std::uint64_t RemovedWithinAMinute() {
    scheduler_.RunFor(seconds(60));
    return compactor_.counters().records_removed;
  }

  Compactor compactor_{{.loop = loop_,
                        .log = NullLog(),
                        .settings = {},
                        .first_from =
                            [this](GroupId from) {
                              return from <= kGroup
                                         ? std::optional(WalkedReplica{kGroup, partition_})
                                         : std::nullopt;
                            },
                        .gate = gate_}};
};

TEST_F(CompactorTest, NoPassBeginsWhileSomethingIsInDoubt) {
  gate_.confirm = [] { return false; };
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
  gate_.confirm = [] { return true; };
  gate_.trusts_clock = false;
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
  gate_.trusts_clock = true;
  EXPECT_EQ(RemovedWithinAMinute(), 3U);
}

TEST_F(CompactorTest, AReplicaIsSparedWhileItsDiskIsLow) {
  disk_.SetCapacity(kReserveBytes * 3 / 4);
  reserve_.Start();
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
  disk_.SetCapacity(100 * kReserveBytes);
  EXPECT_EQ(RemovedWithinAMinute(), 3U);
}

TEST_F(CompactorTest, AFailingLogIsNamedUntilAPassSucceedsOrItIsCompactedNoMore) {
  disk_.Inject({.call = DiskFault::Call::kCreate, .persistent = true});
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
  const FailingCompactions failing = compactor_.SummarizeFailures();
  ASSERT_EQ(failing.count, 1U);
  EXPECT_TRUE(
      failing.first.at(kGroup).starts_with(partition_->log().directory() + ": compaction failed"));
  SetPolicy(false);
  RemovedWithinAMinute();
  EXPECT_EQ(compactor_.SummarizeFailures().count, 0U);
  SetPolicy(true);
  RemovedWithinAMinute();
  EXPECT_EQ(compactor_.SummarizeFailures().count, 1U);
  disk_.ClearFaults();
  RemovedWithinAMinute();  // the pause after a failure
  RemovedWithinAMinute();
  EXPECT_EQ(compactor_.counters().passes, 1U);
  EXPECT_EQ(compactor_.SummarizeFailures().count, 0U);
}

TEST_F(CompactorTest, APolicyThatChangedBeforeTheConfirmationCounts) {
  gate_.confirm = [this] {
    SetPolicy(false);
    return true;
  };
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
}

TEST_F(CompactorTest, APassSparesWhatCameAfterTheQuestion) {
  gate_.answers_at_once = false;
  EXPECT_EQ(RemovedWithinAMinute(), 0U);
  Write();
  gate_.AnswerWaiting();
  EXPECT_EQ(RemovedWithinAMinute(), 4U);
}

}  // namespace
}  // namespace kronika::broker
