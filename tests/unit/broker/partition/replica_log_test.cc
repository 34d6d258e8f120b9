// The parts of a replica, each over a log without a group: ReplicaLog, LogReader and
// SnapshotInstaller.
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

class ReplicaLogTest : public ReplicaTest {
 protected:
  void Load() {
    ASSERT_TRUE(log_.Load());
    log_.set_state(ReplicaState::kOpen);
  }

  ReplicaLog log_{Environment(), {.group = kGroup, .directory = "t-0"}, Settings()};
};

TEST_F(ReplicaLogTest, OnlyDamageFencesAndOnlyOnce) {
  Load();
  log_.RepairOrFence({ErrorCode::kIo, "a read failed"});
  EXPECT_TRUE(fences_.empty());
  log_.RepairOrFence({ErrorCode::kCorruption, "first"});
  log_.RepairOrFence({ErrorCode::kCorruption, "second"});
  ASSERT_EQ(fences_.size(), 1U);
  EXPECT_EQ(fences_[0].text, "first");
}

// Without a group no manifest is ever stored.
TEST_F(ReplicaLogTest, OnlyAnExhaustedDiskLosesDeletedSegmentsWithoutAManifest) {
  const auto environment = std::make_shared<PartitionEnvironment>(*Environment());
  DiskReserve reserve(environment->loop, environment->files, NullLog(), 0);
  environment->disk = &reserve;
  reserve.Start();
  ReplicaLog log(environment, {.group = kGroup, .directory = "t-0"}, Settings());
  ASSERT_TRUE(log.Load());
  log.set_state(ReplicaState::kOpen);
  log.local()->SetOptions({.segment_bytes = 1, .chunk_bytes_min = 1});
  for (std::uint64_t index = 1; index <= 2; ++index) {
    wal::RecordBuilder builder({.base_offset = log.high_watermark()});
    builder.Add({.value = "x"});
    ASSERT_TRUE(log.local()->Append(builder.Build(), Index{index}, 0));
  }
  log.local()->SetDurable(Index{2});
  SegmentSweeper sweeper(log);
  const auto is_there_after = [&](int seconds) {
    for (int i = 0; i < seconds; ++i) {
      sweeper.OnTimer(false);
      scheduler_.RunFor(std::chrono::seconds(1));
    }
    return disk_.ReadAll("t-0/00000000000000000000.log").has_value();
  };
  log.SetStart(1);
  EXPECT_TRUE(is_there_after(5));
  disk_.SetCapacity(disk_.used_bytes());
  EXPECT_TRUE(is_there_after(2));
  EXPECT_FALSE(is_there_after(4));
}

TEST_F(ReplicaLogTest, UnreadableProducersMakeNoLog) {
  log_.set_manifest({.group = kGroup, .directory = "t-0", .producers = "x"});
  EXPECT_FALSE(log_.Load());
  EXPECT_EQ(log_.local(), nullptr);
}

TEST_F(ReplicaLogTest, AFollowersReaderCallsNoOffsetBeyondTheEndOutOfRange) {
  const std::unique_ptr<Leader> none;
  WaitList waiters;
  LogReader reader(log_, none, waiters);
  const auto error_at = [&](std::int64_t offset) {
    std::optional<KafkaError> out;
    reader.Read({.offset = offset}, [&](const ReadResult& read) { out = read.error; });
    return out;
  };
  EXPECT_EQ(error_at(0), KafkaError::kNotLeaderOrFollower);
  Load();
  EXPECT_EQ(error_at(-1), KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(error_at(0), KafkaError::kNone);
  EXPECT_EQ(error_at(1), KafkaError::kOffsetNotAvailable);
}

TEST_F(ReplicaLogTest, AnInstallerLeavesTheLogOpenForAMalformedRecord) {
  Load();
  SnapshotInstaller installer(log_);
  std::optional<ErrorCode> refused;
  installer.Adopt(Index{5}, "x", [&](const auto& adopted) {
    if (!adopted) refused = adopted.error().code;
  });
  EXPECT_FALSE(refused) << "no completion runs inside the call";
  Run();
  EXPECT_EQ(refused, ErrorCode::kCorruption);
  EXPECT_NE(log_.open_log(), nullptr);
}

}  // namespace
}  // namespace kronika::broker
