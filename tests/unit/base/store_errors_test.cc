// The store on a disk that is full, which passes, and on one that then fails, which does not. The
// disk is a small tmpfs, so that only root can have it. Also a store whose log has lost pages.
#include <gtest/gtest.h>
#include <sys/mount.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "tests/unit/base/files_world.h"
#include "wal/rocks_kv.h"

namespace kronika::store_errors_test {
namespace {

// Small enough that RocksDB soon needs files for what it is given.
constexpr std::size_t kMemtableBytes = 64 << 10;
constexpr int kBatches = 60;

class StoreErrors : public testing::Test {
 protected:
  void SetUp() override {
    const char* disk = folder_.path().c_str();
    mounted_ = ::mount("none", disk, "tmpfs", 0, "size=4m") == 0;
    if (!mounted_) GTEST_SKIP() << "only root can mount a disk that is soon full";
    auto opened = RocksKv::Open({.path = path_, .memtable_bytes = kMemtableBytes}, world_.loop());
    ASSERT_TRUE(opened) << opened.error().Describe();
    kv_ = std::move(*opened);
  }
  void TearDown() override {
    kv_.reset();
    if (mounted_) ::umount2(folder_.path().c_str(), MNT_DETACH);
  }
  void Fill() {
    std::ofstream file(ballast_, std::ios::binary);
    while (file.write(std::string(4096, 'x').data(), 4096).flush()) {
    }
  }
  // One write each.
  void Write() {
    KvBatch batch;
    batch.Put("key" + std::to_string(100 + done_), std::string(8 << 10, 'x'));
    kv_->Apply(std::move(batch), Durability::kSynced, [this](Status status) {
      last_ = std::move(status);
      if (last_ && ++done_ < kBatches) Write();
    });
  }
  bool Over() const { return done_ == kBatches || !last_; }

  TemporaryFolder folder_;
  const std::string path_ = folder_.path() + "/kv";
  const std::string ballast_ = folder_.path() + "/ballast";
  bool mounted_ = false;
  AsioWorld world_;
  std::unique_ptr<RocksKv> kv_;
  int done_ = 0;
  Status last_;
};

TEST_F(StoreErrors, AFullDiskIsWaitedFor) {
  Fill();
  Write();
  EXPECT_FALSE(world_.asio().RunUntil([&] { return Over(); }, std::chrono::milliseconds(1500)));
  EXPECT_EQ(kv_->Obstacle().value_or(Error()).code, ErrorCode::kNoSpace);
  EXPECT_EQ(kv_->Obstacle().value_or(Error()).system_code, ENOSPC);
  std::filesystem::remove(ballast_);
  EXPECT_TRUE(world_.RunUntil([&] { return Over(); }));
  EXPECT_TRUE(last_) << last_.error().Describe();
  EXPECT_EQ((*kv_->Scan("key")).size(), static_cast<std::size_t>(kBatches));
}

// Seen to fail when every error behind the first is taken for a disk that is still full.
TEST_F(StoreErrors, AnotherErrorThatFollowsItIsFinal) {
  Fill();
  Write();
  EXPECT_FALSE(world_.asio().RunUntil([&] { return Over(); }, std::chrono::milliseconds(500)));
  std::filesystem::rename(path_, path_ + ".gone");
  EXPECT_TRUE(world_.RunUntil([&] { return Over(); }));
  ASSERT_FALSE(last_);
  EXPECT_EQ(last_.error().code, ErrorCode::kIo) << last_.error().Describe();
}

// What the kernel failed to write back reads as zeros once it has left the page cache.
void ZeroLog(const std::filesystem::path& log, std::uintmax_t from, std::uintmax_t to) {
  std::fstream file(log, std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(static_cast<std::streamoff>(from)) << std::string(to - from, '\0');
}

std::filesystem::path LogOf(const std::string& store) {
  for (const auto& entry : std::filesystem::directory_iterator(store)) {
    if (entry.path().extension() == ".log") return entry.path();
  }
  return {};
}

// Returns the size of the store's log afterwards.
std::uintmax_t PutUnsynced(AsioWorld& world, Kv& kv, const std::string& store, KvBatch::Op op) {
  bool written = false;
  kv.Apply({{std::move(op)}}, Durability::kBuffered, [&](const Status&) { written = true; });
  EXPECT_TRUE(world.RunUntil([&] { return written; }));
  return std::filesystem::file_size(LogOf(store));
}

TEST_F(StoreErrors, AReopeningThatFindsWritesLostIsFinal) {
  const auto kept = PutUnsynced(world_, *kv_, path_, {"kept", ""});
  const auto end = PutUnsynced(world_, *kv_, path_, {"lost", ""});
  ZeroLog(LogOf(path_), kept, end);
  Fill();
  // More than RocksDB has allocated for its log in advance.
  kv_->Apply({{{"large", std::string(4 * kMemtableBytes, 'x')}}}, Durability::kBuffered,
             [this](Status status) { last_ = std::move(status), done_ = kBatches; });
  // Until RocksDB is closed. With room, it could still save everything from its memory.
  EXPECT_TRUE(world_.RunUntil([&] { return Over() || !kv_->Get("kept"); }));
  std::filesystem::remove(ballast_);
  EXPECT_TRUE(world_.RunUntil([&] { return Over(); }));
  ASSERT_FALSE(last_);
  EXPECT_TRUE(last_.error().text.contains("lost recent writes")) << last_.error().Describe();
}

// RocksDB passes over zeros up to the next block of its log, and goes on if a batch begins there.
TEST(StoreLog, NoBatchSurvivesALostOne) {
  constexpr std::uintmax_t kLogBlockBytes = 32 << 10;
  const TemporaryFolder folder;
  AsioWorld world;
  const std::string path = folder.path() + "/kv";
  auto kv = RocksKv::Open({.path = path}, world.loop()).value();
  const std::string value(20'000, 'x');
  const auto first = PutUnsynced(world, *kv, path, {"a", value});
  // Its length takes one byte less.
  const std::string rest(kLogBlockBytes - first - (first - value.size() - 1), 'x');
  ASSERT_EQ(PutUnsynced(world, *kv, path, {"b", rest}), kLogBlockBytes);
  PutUnsynced(world, *kv, path, {"c", ""});
  kv.reset();
  ZeroLog(LogOf(path), first, kLogBlockBytes);
  kv = RocksKv::Open({.path = path}, world.loop()).value();
  EXPECT_EQ(kv->Scan("").value(), (std::vector<std::pair<std::string, std::string>>{{"a", value}}));
}

}  // namespace
}  // namespace kronika::store_errors_test
