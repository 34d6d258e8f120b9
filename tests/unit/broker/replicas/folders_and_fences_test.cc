// FolderTable and Fences, each alone over fakes.
#include "broker/replicas/fences.h"
#include "broker/replicas/folder_table.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

using FolderTableTest = ReplicaTest;
using FencesTest = ReplicaTest;

TEST_F(FolderTableTest, ASuccessorGetsTheFolderOnceItsOwnerHasLeftIt) {
  constexpr GroupId kSuccessor{2};
  std::vector<std::string> freed;
  FolderTable folders(loop_, files_, open_files_,
                      [&](const std::string& folder) { freed.push_back(folder); });
  EXPECT_TRUE(folders.Acquire("t-0", kGroup));
  EXPECT_FALSE(folders.Acquire("t-0", kSuccessor));
  auto in_use = std::make_shared<bool>();
  folders.Retire("t-0", kGroup, in_use);
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_TRUE(freed.empty());
  EXPECT_FALSE(folders.Acquire("t-0", kGroup));
  in_use.reset();
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(freed, std::vector<std::string>{"t-0"});
  EXPECT_TRUE(folders.Acquire("t-0", kSuccessor));
  EXPECT_EQ(folders.FolderOf(kGroup), "");
}

TEST_F(FolderTableTest, AFailedRetirementIsRepeated) {
  FolderTable folders(loop_, files_, open_files_, [](const std::string&) {});
  disk_.WriteAll("t-0/file", "");
  disk_.Inject({.call = DiskFault::Call::kName, .path_part = "t-0"});
  folders.Retire("t-0", kGroup, {});
  scheduler_.RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(disk_.ReadAll("t-0/file"));
}

TEST_F(FolderTableTest, AFolderThatRetiresIsNotRetiredAgainByItsGroupsNextReplica) {
  FolderTable folders(loop_, files_, open_files_, [](const std::string&) {});
  EXPECT_TRUE(folders.Acquire("t-0", kGroup));
  EXPECT_TRUE(folders.Owns(kGroup, "t-0"));
  folders.MarkRetiring("t-0");
  EXPECT_FALSE(folders.Owns(kGroup, "t-0"));
  EXPECT_EQ(folders.FolderOf(kGroup), "");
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
