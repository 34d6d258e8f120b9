// The fake disk's grouped syncs: shared completions, shared errors, and syncfs.
#include <gtest/gtest.h>

#include <set>

#include "tests/unit/base/files_world.h"

namespace kronika::fake_sync_groups_test {
namespace {

using Outcomes = std::set<std::string>;

// Overwrites the "-" in files a, b, c and z with their names, syncs all but z, and cuts the power.
// Returns the three results, what the four files hold, and "+" if an unsynced name has survived.
std::string SyncAndCrash(std::uint64_t seed, Durability durability, bool b_fails) {
  FilesWorld at(FilesKind::kFake, seed);
  static_cast<FakeFiles&>(at.files()).GroupSyncs();
  const std::string names[] = {"a", "b", "c", "z"};
  std::vector<std::unique_ptr<File>> files;
  for (const std::string& name : names) {
    at.disk().WriteAll(name, "-");
    files.push_back(at.Open(name).value());
    EXPECT_TRUE(at.Write(*files.back(), 0, name));
  }
  EXPECT_TRUE(at.Create("new"));
  if (b_fails) at.disk().Inject({.call = DiskFault::Call::kSync, .path_part = "b"});
  std::string out;
  const auto record = [&](const Status& status) { out += status ? '.' : 'x'; };
  for (std::size_t i = 0; i < 3; ++i) {
    if (durability == Durability::kBuffered) {
      files[i]->Sync(record);
    } else {
      files[i]->Write(0, {Slice::CopyOf(names[i])}, durability, record);
    }
  }
  EXPECT_TRUE(at.world().RunUntil([&] { return !out.empty(); }));
  for (std::size_t i = 0; i < out.size(); ++i)
    EXPECT_TRUE(out[i] == '.' || !at.Sync(*files[i])) << "a failed file stays condemned";
  at.Crash({.keep_block = 0, .keep_size = 0, .keep_name = 0});
  out += ' ';
  for (const std::string& name : names) out += at.disk().ReadAll(name).value();
  return at.disk().ReadAll("new") ? out + "+" : out;
}

Outcomes OfManySeeds(Durability durability, bool b_fails) {
  Outcomes out;
  for (std::uint64_t seed = 0; seed < 80; ++seed)
    out.insert(SyncAndCrash(seed, durability, b_fails));
  return out;
}

TEST(FakeSyncGroups, SyncsCompleteTogetherAndMayMakeOtherWritesDurable) {
  EXPECT_EQ(OfManySeeds(Durability::kBuffered, false), (Outcomes{"... abc-", "... abcz+"}));
  EXPECT_EQ(OfManySeeds(Durability::kSynced, false), Outcomes{"... abc-"});
}

TEST(FakeSyncGroups, AnErrorFailsOneFileOrTheGroupAndSyncfsRepairsNothing) {
  EXPECT_EQ(OfManySeeds(Durability::kBuffered, true),
            (Outcomes{".x. a-c-", ".x. a-cz+", "xxx a---"}));
  EXPECT_EQ(OfManySeeds(Durability::kSynced, true), (Outcomes{".x. a-c-", "xxx a---"}));
}

}  // namespace
}  // namespace kronika::fake_sync_groups_test
