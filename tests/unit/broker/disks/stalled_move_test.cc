// An install that has filled its disk gives way to the replica's move to another one.
#include <gtest/gtest.h>

#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker::stalled_move_test {
namespace {

class StalledMove : public ReplicaTest, public ReplicaDirs {
 public:
  const DiskState& DiskOf(DataDirId /*dir*/) const override { return reserve_; }
  const DiskState& OwnDiskOf(const std::string& /*folder*/) const override { return reserve_; }
  std::optional<ReplicaPlace::Move> FindMove(const std::string& /*folder*/) const override {
    return move_;
  }
  KafkaError Move(const std::string& /*folder*/, GroupId /*group*/, DataDirId /*target*/) override {
    return KafkaError::kNone;
  }
  Result<SnapshotRoom::Claim> ClaimRoom(const std::string& /*folder*/, GroupId group,
                                        std::uint64_t bytes) override {
    return reserve_.snapshot_room().TryClaim(group, bytes);
  }

 protected:
  bool RefusesInstalls() {
    std::string why;
    const auto sink = machine_->OpenInstallSink({.index = Index{40}});
    sink->Write({}, [&](const Status& written) { why = written ? "" : written.error().text; });
    Run();
    return why.contains("moving to another disk");
  }
  std::size_t StagedFoldersAfterAStall() {
    machine_->snapshots().DiscardForMove();
    Run();
    return disk_.CountFolders("-install");
  }

  std::optional<ReplicaPlace::Move> move_ = {{.target = 1}};
};

TEST_F(StalledMove, OnlyOnALowDiskAnInstallIsDiscardedAndRefusedUntilTheMoveEnds) {
  dirs_ = this;
  Begin({.voters = {kSelf, kSecond, kThird}});
  disk_.WriteAll("t-0.1-install/0.log", "staged");
  machine_->snapshots().OnStagedFolderFound();
  EXPECT_EQ(StagedFoldersAfterAStall(), 1U);
  disk_.SetCapacity(kReserveBytes * 3 / 4);
  reserve_.Start();
  Run();
  EXPECT_EQ(StagedFoldersAfterAStall(), 0U);
  EXPECT_TRUE(RefusesInstalls());
  move_.reset();
  EXPECT_FALSE(RefusesInstalls());
}

}  // namespace
}  // namespace kronika::broker::stalled_move_test
