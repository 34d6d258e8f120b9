// FolderTable and Fences, each alone over fakes.
#include "broker/replicas/folders/folder_table.h"
#include "broker/replicas/lifecycle/fences.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

class FolderTableTest : public ReplicaTest {
 protected:
  std::vector<std::string> freed_;
  FolderOwners owners_;
  FolderTable folders_{loop_, files_, open_files_, owners_, [this](const std::string& folder) {
                         owners_.Release(folder);
                         freed_.push_back(folder);
                       }};
};

using FencesTest = ReplicaTest;

TEST_F(FolderTableTest, ASuccessorGetsTheFolderOnceItsOwnerHasLeftIt) {
  constexpr GroupId kSuccessor{2};
  EXPECT_TRUE(owners_.Acquire("t-0", kGroup));
  EXPECT_FALSE(owners_.Acquire("t-0", kSuccessor));
  auto in_use = std::make_shared<bool>();
  folders_.Retire("t-0", kGroup, in_use);
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(freed_.empty());
  EXPECT_FALSE(owners_.Acquire("t-0", kGroup));
  in_use.reset();
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(freed_, std::vector<std::string>{"t-0"});
  EXPECT_TRUE(owners_.Acquire("t-0", kSuccessor));
  EXPECT_EQ(owners_.FolderOf(kGroup), "");
}

TEST_F(FolderTableTest, AFailedRetirementIsRepeated) {
  disk_.WriteAll("t-0/file", "");
  disk_.Inject({.call = DiskFault::Call::kName, .path_part = "t-0"});
  folders_.Retire("t-0", kGroup, {});
  scheduler_.RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(disk_.ReadAll("t-0/file"));
}

TEST_F(FolderTableTest, OnlyARecoveryKeepsTheFilesOfARemovedReplica) {
  metadata::Image image;
  const auto remove = [&](const std::string& folder, std::uint64_t applied) {
    disk_.WriteAll(folder + "/file", "");
    image.applied = {applied};
    folders_.OnImage(image);
    folders_.BeginRetiring(folder, GroupId{7});
    folders_.Retire(folder, GroupId{7}, {});
    scheduler_.RunFor(std::chrono::seconds(5));
    EXPECT_FALSE(disk_.ReadAll(folder + "/file"));
    return disk_.ReadAll(folder + ".7.2-salvage/file").has_value();
  };
  image.generation = {2};
  image.metadata_group.metadata_index = 1000;
  disk_.Inject({.call = DiskFault::Call::kName, .path_part = "t-0"});
  EXPECT_TRUE(remove("t-0", 1001));
  EXPECT_FALSE(remove("t-1", 1002));
}

TEST_F(FolderTableTest, CheckpointsWaitForTheRenameOfARecoveryButNotForEver) {
  metadata::Image image;
  image.generation = {2};
  image.metadata_group.metadata_index = 1000;
  image.applied = {1001};
  folders_.OnImage(image);
  disk_.WriteAll("t-0/file", "");
  folders_.BeginRetiring("t-0", kGroup);
  EXPECT_TRUE(folders_.HoldsCheckpoints());
  folders_.Retire("t-0", kGroup, {});
  scheduler_.RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(folders_.HoldsCheckpoints());
  folders_.BeginRetiring("t-1", kGroup);
  EXPECT_TRUE(folders_.HoldsCheckpoints());
  scheduler_.RunFor(std::chrono::minutes(2));
  EXPECT_FALSE(folders_.HoldsCheckpoints());
}

TEST_F(FolderTableTest, AFolderThatRetiresIsNotRetiredAgainByItsGroupsNextReplica) {
  EXPECT_TRUE(owners_.Acquire("t-0", kGroup));
  EXPECT_TRUE(owners_.Owns(kGroup, "t-0"));
  owners_.MarkRetiring("t-0");
  EXPECT_FALSE(owners_.Owns(kGroup, "t-0"));
  EXPECT_EQ(owners_.FolderOf(kGroup), "");
}

TEST_F(FencesTest, MemoryAndStoreChangeEachByItself) {
  Fences fences(kv_, NullLog(), kSelf.broker, Uuid{});
  const auto stored = [&] {
    Run();
    return kv_.Get(FencedKey(kGroup)).value().has_value();
  };
  fences.Add(kGroup, {kSelf.incarnation, "its folder is gone"});
  EXPECT_FALSE(stored());
  fences.AddAndStore(kGroup, {kSelf.incarnation, "damaged"}, "t-0");
  EXPECT_TRUE(fences.Remove(kGroup));
  EXPECT_FALSE(fences.contains(kGroup));
  EXPECT_TRUE(stored());
  fences.RemoveStored(kGroup);
  EXPECT_FALSE(stored());
}

}  // namespace
}  // namespace kronika::broker
