// Which removed files are truncated in steps, and which must stay whole.
#include "base/disk/space_reclaimer.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "tests/unit/base/files_world.h"

namespace kronika::space_reclaimer_test {
namespace {

namespace fs = std::filesystem;
constexpr std::int64_t kLarge = SpaceReclaimer::kFileBytesMin + 1;

class Reclaimer : public testing::Test {
 protected:
  void SetUp() override {
    const SpaceInfo space = root_->Space().value();
    if (space.free_bytes < space.total_bytes / 100 * 21)
      GTEST_SKIP() << "the temporary folder's disk is so full that space is freed at once";
  }
  std::shared_ptr<PosixFile> Make(const std::string& name, std::uint64_t size) {
    auto file = root_->Create(name, {}).value();
    EXPECT_TRUE(file->Write(size - 3, {Slice::CopyOf("end")}, Durability::kBuffered));
    return file;
  }

  TemporaryFolder folder_;
  const fs::path path_ = folder_.path();
  std::shared_ptr<SpaceReclaimer> reclaimer_ = std::make_shared<SpaceReclaimer>();
  std::unique_ptr<PosixRoot> root_ = PosixRoot::Make(folder_.path(), reclaimer_).value();
};

TEST_F(Reclaimer, NamesGoAtOnceAndLargeFilesAreTruncatedLater) {
  Make("large", kLarge);
  Make("folder/large", kLarge);
  Make("folder/small", 100);
  EXPECT_TRUE(root_->Remove("large"));
  EXPECT_TRUE(root_->RemoveAll("folder"));
  EXPECT_TRUE(fs::is_empty(path_));
  EXPECT_EQ(root_->Remove("large").error().code, ErrorCode::kNotFound);
  Make("large", kLarge);
  reclaimer_->WaitUntilIdle();
  EXPECT_EQ(reclaimer_->truncated_bytes(), 2 * kLarge);
  EXPECT_EQ(fs::file_size(path_ / "large"), kLarge) << "the name's next file";
}

TEST_F(Reclaimer, OnFuseAFolderGoesWithItsLargeFiles) {
  Make("folder/large", kLarge);
  const TemporaryFolder mount;
  const std::string target = " '" + mount.path() + "'";
  if (std::system(("bindfs --no-allow-other '" + folder_.path() + "'" + target).c_str()) != 0)
    GTEST_SKIP() << "needs bindfs and permission to mount with FUSE";
  EXPECT_TRUE(PosixRoot::Make(mount.path(), reclaimer_).value()->RemoveAll("folder"));
  EXPECT_TRUE(fs::is_empty(path_));
  EXPECT_EQ(std::system(("fusermount -uz" + target).c_str()), 0);
}

TEST_F(Reclaimer, AFileWithAReaderOrAnotherNameStaysWhole) {
  const auto reader = Make("folder/open", kLarge);
  Make("backup", kLarge);
  fs::create_hard_link(path_ / "backup", path_ / "folder/hard");
  fs::create_symlink(path_ / "backup", path_ / "folder/soft");
  EXPECT_TRUE(root_->RemoveAll("folder"));
  reclaimer_->WaitUntilIdle();
  EXPECT_EQ(reader->Read(kLarge - 3, 3).value().text(), "end");
  EXPECT_EQ(fs::file_size(path_ / "backup"), kLarge);
}

}  // namespace
}  // namespace kronika::space_reclaimer_test
