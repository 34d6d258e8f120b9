// A process without a descriptor left: what needs one waits, and nothing is called failed.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <functional>

#include "base/disk/disk_monitor.h"
#include "base/disk/monitored_disk.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/unit/base/files_world.h"
#include "wal/rocks_kv.h"

namespace kronika {
namespace {

// While it lives this process can open nothing that it does not close first.
class NoDescriptors {
 public:
  NoDescriptors() {
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &before_), 0);
    const int next = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    ::close(next);
    rlimit none = before_;
    none.rlim_cur = static_cast<rlim_t>(next);
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  }
  ~NoDescriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }

 private:
  rlimit before_{};
};

class Descriptors : public testing::Test {
 protected:
  void SetUp() override {
#ifdef __has_feature
#if __has_feature(undefined_behavior_sanitizer)
    GTEST_SKIP() << "UBSan needs a free descriptor to check the type of an object";
#endif
#endif
  }
};

TEST_F(Descriptors, FilesAreOpenedWhenThereIsOneAgain) {
  TemporaryFolder folder;
  AsioWorld world;
  LogLines log(LogLevel::kWarn);
  auto real = ThreadFiles::Make({.root = folder.path()}, world.loop());
  ASSERT_TRUE(real) << real.error().Describe();
  DiskMonitor monitor(world.loop(), log, {.stop = [](const Error&) { ADD_FAILURE(); }});
  const auto files = MonitorFiles(**real, monitor);
  int done = 0;
  const auto count = [&done](const auto& result) {
    EXPECT_TRUE(result) << result.error().Describe();
    ++done;
  };
  {
    const NoDescriptors none;
    files->Create("a/b", {}, count);
    files->SyncDir("", count);
    files->List("", count);
    ASSERT_TRUE(world.RunUntil([&] { return !log.lines.empty(); }));
    EXPECT_NE(log.lines[0].find("Too many open files"), std::string::npos) << log.lines[0];
    EXPECT_EQ(done, 0);
  }
  EXPECT_TRUE(world.RunUntil([&] { return done == 3; }));
  EXPECT_EQ(log.lines.size(), 1U) << "told once, then rarely";
}

// Small enough that RocksDB soon needs files for what it is given.
constexpr std::size_t kMemtableBytes = 64 << 10;

TEST_F(Descriptors, TheStoreGoesOnWhenThereIsOneAgain) {
  TemporaryFolder folder;
  AsioWorld world;
  const RocksKvOptions options{.path = folder.path() + "/kv", .memtable_bytes = kMemtableBytes};
  auto kv = RocksKv::Open(options, world.loop());
  ASSERT_TRUE(kv) << kv.error().Describe();
  constexpr int kBatches = 100;
  int done = 0;
  // One write each: what stops the store comes in between.
  std::function<void()> next = [&] {
    KvBatch batch;
    batch.Put("key" + std::to_string(1000 + done),
              std::string(8 << 10, static_cast<char>('a' + done % 26)));
    (*kv)->Apply(std::move(batch), Durability::kSynced, [&](Status status) {
      EXPECT_TRUE(status) << status.error().Describe();
      if (++done < kBatches) next();
    });
  };
  {
    const NoDescriptors none;
    next();
    const auto limit = std::chrono::milliseconds(500);
    EXPECT_FALSE(world.asio().RunUntil([&] { return done == kBatches; }, limit));
  }
  EXPECT_TRUE(world.RunUntil([&] { return done == kBatches; }));
  EXPECT_EQ((*kv)->Scan("key")->size(), static_cast<std::size_t>(kBatches));
  kv->reset();
  auto again = RocksKv::Open(options, world.loop());
  ASSERT_TRUE(again) << again.error().Describe();
  const auto pairs = *(*again)->Scan("key");
  ASSERT_EQ(pairs.size(), static_cast<std::size_t>(kBatches));
  for (int i = 0; i < kBatches; ++i)
    EXPECT_EQ(pairs[static_cast<std::size_t>(i)].second[0], static_cast<char>('a' + i % 26));
}

}  // namespace
}  // namespace kronika
