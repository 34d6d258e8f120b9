// The number of shards that a new data directory gets on a host.
#include "cmd/daemon/shard_count.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/unit/base/files_world.h"

namespace kronika::cmd::shard_count_test {
namespace {

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

class ChooseShardsTest : public testing::Test {
 protected:
  // "COUNT: REASON"
  std::string Choose() const {
    const ShardChoice choice = ChooseShards(options_, host_);
    return std::to_string(choice.shards) + ": " + choice.reason;
  }

  // A journal takes 512 MiB.
  config::Options options_ = config::Load({.yaml = "node_id: 1\ndata_dir: /d\n"}).value();
  HostResources host_{.cores = 64,
                      .memory_budget_bytes = 64 * kGiB,
                      .journal_disk_free_bytes = 1024 * kGiB,
                      .descriptors = 1 << 20};
};

TEST_F(ChooseShardsTest, HalfOfTheCoresAsAPowerOfTwoFromEightCoresOn) {
  const std::pair<std::uint32_t, std::uint32_t> rows[] = {{0, 0},  {7, 0},   {8, 4},   {15, 4},
                                                          {16, 8}, {32, 16}, {256, 16}};
  for (const auto& [cores, shards] : rows) {
    host_.cores = cores;
    EXPECT_EQ(Choose(),
              std::to_string(shards) + ": it may use " + std::to_string(cores) + " cores");
  }
}

TEST_F(ChooseShardsTest, TheScarcestResourceDecidesAndIsNamed) {
  host_.descriptors = 20'000;
  EXPECT_EQ(Choose(), "8: its open file limit is 20000");
  host_.memory_budget_bytes = 3 * kGiB;
  EXPECT_EQ(Choose(), "4: its memory budget is 3072 MiB");
  host_.journal_disk_free_bytes = 20 * kGiB;
  EXPECT_EQ(Choose(), "2: the journal's disk has 20480 MiB free");
  host_.journal_disk_free_bytes = 19 * kGiB;
  EXPECT_EQ(Choose(), "0: the journal's disk has 19456 MiB free") << "one shard is no count";
}

TEST_F(ChooseShardsTest, ADeviceOfTheJournalsOwnNeedsLessRoom) {
  host_.journal_disk_free_bytes = 8 * kGiB;
  EXPECT_EQ(ChooseShards(options_, host_).shards, 0U);
  options_.journal_device.dir = "/wal";
  EXPECT_EQ(ChooseShards(options_, host_).shards, 8U);
}

TEST_F(ChooseShardsTest, ReservedCoresCountInPlaceOfTheHosts) {
  options_.reserved_cores = 1;
  EXPECT_EQ(MeasureHost(options_).cores, 1U);
}

TEST_F(ChooseShardsTest, DescriptorsAreSetAsideForTheShardsThatADirectoryHas) {
  const TemporaryFolder data;
  options_.data_dir = data.path();
  options_.reserved_cores = 1;
  EXPECT_EQ(ExpectedShards(options_), 0U);
  for (const char* folder : {"1-0", "1-7", "1-8"})
    std::filesystem::create_directories(std::filesystem::path(data.path()) / "journal" / folder);
  EXPECT_EQ(ExpectedShards(options_), 8U);
  options_.shards = 16;
  EXPECT_EQ(ExpectedShards(options_), 16U);
}

TEST_F(ChooseShardsTest, OnlySocketsGetShards) {
  for (const auto transport : {config::PeerTransport::kAcceptGrpc, config::PeerTransport::kGrpc}) {
    options_.peer_transport = transport;
    EXPECT_EQ(Choose(), "0: peer_transport is not 'sockets'");
  }
}

}  // namespace
}  // namespace kronika::cmd::shard_count_test
