// A follower that has filled its disk during an outage of the store, and gets no more entries.
#include "tests/unit/broker/tiering/tiered_replica.h"

namespace kronika::broker::full_follower_test {

class FullFollower : public TieredReplica {
 protected:
  void SetUp() override {
    TieredReplica::SetUp();
    settings_.remote.local_retention_bytes = -1;
  }
  void TearDown() override {
    follower_.reset();
    TieredReplica::TearDown();
  }

  // Each fills a segment, and so an extent.
  void WriteRecords(int count) { WriteExtents(count, {.value = std::string(3000, 'v')}); }
  // It has what the leader has now.
  void MakeFollower() {
    wal::Manifest manifest = Checkpoint();
    applied_ = manifest.applied;
    follower_ = Open(std::move(manifest));
    follower_->log().Bind(*group_);
    follower_->log().SetSettings(settings_);
  }
  void FillDisk() {
    disks_are_full_ = true;
    Pass(100ms);
    disk_.SetCapacity(kReserveBytes / 2);
    reserve_.Start();
  }
  void RunFollower(Duration time) {
    for (const Instant end = loop_.Now() + time; loop_.Now() < end; Run()) follower_->OnTimer();
  }
  // All but the end of a partial install from the leader.
  std::unique_ptr<raft::InstallSink> StageInstall() {
    std::unique_ptr<raft::InstallSource> source;
    machine_->OpenInstallSource(group_->applied().start(),
                                [&](auto opened) { source = std::move(opened).value(); });
    scheduler_.RunFor(1s);
    auto sink = follower_->OpenInstallSink(source->start());
    for (bool is_first = true;; is_first = false) {
      raft::InstallSource::Chunk chunk;
      source->Next(1 << 20, [&](auto next) { chunk = std::move(next).value(); });
      scheduler_.RunFor(1s);
      if (chunk.header.empty()) return sink;
      sink->Write(std::move(chunk), [](const Status& staged) { EXPECT_TRUE(staged); });
      scheduler_.RunFor(1s);
      if (is_first) source->TakeOffer(sink->Offer());
    }
  }

  std::unique_ptr<ReplicaMachine> follower_;
  Index applied_;
};

TEST_F(FullFollower, DropsWhatIsUploadedAndEndsWithTheLeadersCatalog) {
  WriteRecords(20);
  may_upload_ = false;
  WriteRecords(20);
  MakeFollower();
  may_upload_ = true;
  WriteRecords(40);
  ASSERT_EQ(catalog().end_offset(), 80);
  EXPECT_EQ(leader_states_.Find(kGroup)->last_extent, "");

  FillDisk();
  const ReplicaLog& own = follower_->log();
  bucket_.faults.lost_request = 1;
  RunFollower(5s);
  EXPECT_EQ(own.catalog()->end_offset(), 20);
  bucket_.faults = {};
  RunFollower(50s);
  EXPECT_EQ(own.catalog()->end_offset(), 40);
  EXPECT_EQ(own.local_start_offset(), 40);
  EXPECT_EQ(own.start_offset(), 0);
  EXPECT_EQ(Unreadable(&follower_->replica()).front(), 40);

  for (const raft::Entry& entry : log_disk_.groups().at(kGroup).entries) {
    if (entry.index > applied_) follower_->Apply(entry);
  }
  EXPECT_EQ(CopyCatalog(own), catalog());
}

TEST_F(FullFollower, FindsTheRepairOfALostObjectThatKeepsItFull) {
  WriteRecords(20);
  MakeFollower();
  bucket_.objects.erase(ObjectAt(5));
  partition_->tiers()->objects()->Suspect(5);
  WriteRecords(40);
  FillDisk();
  RunFollower(90s);
  EXPECT_GE(follower_->log().local_start_offset(), 18);
  for (const raft::Entry& entry : log_disk_.groups().at(kGroup).entries) {
    if (entry.index > applied_) follower_->Apply(entry);
  }
  EXPECT_EQ(CopyCatalog(follower_->log()), catalog());
}

TEST_F(FullFollower, RefusesAPartialInstallWithAnOlderCatalog) {
  may_upload_ = false;
  WriteRecords(10);
  MakeFollower();
  WriteRecords(2);
  const auto sink = StageInstall();
  may_upload_ = true;
  WriteRecords(2);
  FillDisk();
  // The follower shares the leader's group here, so its whole timer would take it for caught up.
  for (const Instant end = loop_.Now() + 20s; loop_.Now() < end; Run())
    follower_->replica().tiers()->OnTimer();
  ASSERT_GT(follower_->log().local_start_offset(), 0);

  disk_.SetCapacity(100 * kReserveBytes);
  std::string refusal;
  sink->Finish([&](const Result<std::string>& record) {
    if (!record) refusal = record.error().text;
  });
  scheduler_.RunFor(5s);
  EXPECT_TRUE(refusal.contains("newer tiered storage catalog")) << refusal;
}

}  // namespace kronika::broker::full_follower_test
