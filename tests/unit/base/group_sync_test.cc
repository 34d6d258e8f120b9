// GroupSync when the kernel reports write-back errors. A seccomp filter on one short-lived thread
// supplies the results of its system calls.
#include "base/disk/group_sync.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <thread>

#include "tests/unit/base/files_world.h"

namespace kronika::group_sync_test {
namespace {

struct Injection {
  std::uint32_t call = 0;
  int descriptor = -1;
  std::uint32_t error = EIO;  // 0: the call does nothing, and succeeds
};

// Of sync_file_range, only a call that waits is affected.
bool InjectInThisThread(const Injection& injection) {
  constexpr std::uint32_t kArguments = offsetof(seccomp_data, args);
  const std::uint8_t skip_unless_waiting = injection.call == SYS_sync_file_range ? 1 : 0;
  sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ, injection.call, 0, 5),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, kArguments),
      BPF_JUMP(BPF_JMP | BPF_JEQ, static_cast<std::uint32_t>(injection.descriptor), 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, kArguments + (3 * sizeof(std::uint64_t))),
      BPF_JUMP(BPF_JMP | BPF_JSET, SYNC_FILE_RANGE_WAIT_BEFORE, 0, skip_unless_waiting),
      BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | injection.error),
      BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
  const sock_fprog program{.len = std::size(code), .filter = code};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

dev_t DeviceOf(int descriptor) {
  struct stat info = {};
  EXPECT_EQ(::fstat(descriptor, &info), 0);
  return info.st_dev;
}

class GroupSyncErrors : public testing::Test {
 protected:
  void SetUp() override {
    bool can_inject = false;
    std::thread([&] { can_inject = InjectInThisThread(Syncfs(0)); }).join();
    if (!can_inject) GTEST_SKIP() << "this system has no seccomp filters";
    for (std::size_t i = 0; i < targets_.size(); ++i)
      targets_[i].file = root_->Create(std::to_string(i), {}).value();
    if (DeviceOf(file(0)) != DeviceOf(root_->descriptor()))
      GTEST_SKIP() << "the temporary folder is on an overlay, where syncfs covers no file";
  }
  int file(std::size_t number) const { return targets_[number].file->descriptor(); }
  Injection Syncfs(std::uint32_t error) const { return {SYS_syncfs, root_->descriptor(), error}; }

  // Syncs the first `count` files. An 'x' for each that failed.
  std::string Sync(const std::vector<Injection>& injections, std::size_t count = 6) {
    std::vector<SyncTarget*> group;
    for (std::size_t i = 0; i < count; ++i) group.push_back(&targets_[i]);
    std::thread([&] {
      for (const Injection& injection : injections) EXPECT_TRUE(InjectInThisThread(injection));
      sync_.SyncTogether(group);
    }).join();
    std::string out;
    for (const SyncTarget* target : group) out += target->status ? '.' : 'x';
    return out;
  }

  TemporaryFolder folder_;
  std::shared_ptr<PosixRoot> root_ = PosixRoot::Make(folder_.path()).value();
  std::vector<SyncTarget> targets_ = std::vector<SyncTarget>(6);
  GroupSync sync_{root_, GroupSync::Syncfs::kOnAnyHost};
};

TEST_F(GroupSyncErrors, AnErrorThatOnlyTheWaitReportsCondemnsItsFile) {
  EXPECT_EQ(Sync({{SYS_sync_file_range, file(1)}}, 3), ".x.");
  EXPECT_EQ(Sync({Syncfs(0), {SYS_sync_file_range, file(4)}}), ".x..x.");
  EXPECT_EQ(Sync({Syncfs(0)}), ".x..x.");
}

TEST_F(GroupSyncErrors, AfterSyncfsHasFailedEachFileIsSyncedByItself) {
  EXPECT_EQ(Sync({Syncfs(0), {SYS_fdatasync, file(2)}}), "......") << "syncfs replaces that call";
  EXPECT_EQ(Sync({Syncfs(EIO), {SYS_fdatasync, file(2)}}), "..x...");
  EXPECT_EQ(Sync({Syncfs(0), {SYS_fdatasync, file(4)}}), "..x.x.");
}

TEST_F(GroupSyncErrors, AFileSystemThatHasShutDownFailsAllAlthoughSyncfsSucceeds) {
  std::vector<Injection> injections = {Syncfs(0)};
  for (std::size_t i = 0; i < targets_.size(); ++i) injections.push_back({SYS_fdatasync, file(i)});
  EXPECT_EQ(Sync(injections), "xxxxxx");
}

TEST_F(GroupSyncErrors, AFailedSyncOfASharedRootFailsThoseOfTheOtherLoops) {
  const auto shared = std::make_shared<RootSyncs>();
  const auto first = PosixRoot::Make(folder_.path(), nullptr, shared).value();
  const std::shared_ptr<PosixRoot> second =
      PosixRoot::Make(folder_.path(), nullptr, shared).value();
  ASSERT_TRUE(second->CreateDir("folder"));
  ASSERT_TRUE(second->SyncDir(""));
  std::thread([&] {
    const int next_descriptor = ::dup(first->descriptor());
    ::close(next_descriptor);
    EXPECT_TRUE(InjectInThisThread({SYS_fsync, next_descriptor}));
    EXPECT_FALSE(first->SyncDir(""));
  }).join();
  EXPECT_FALSE(second->SyncDir(""));
  EXPECT_TRUE(second->SyncDir("folder"));

  targets_.back() = {.directory = ""};
  std::vector<SyncTarget*> group;
  group.reserve(targets_.size());
  for (SyncTarget& target : targets_) group.push_back(&target);
  GroupSync(second, GroupSync::Syncfs::kOnAnyHost).SyncTogether(group);
  EXPECT_TRUE(targets_.front().status);
  EXPECT_FALSE(targets_.back().status) << "syncfs does not bring the names back";
}

}  // namespace
}  // namespace kronika::group_sync_test
