// How the parts of the shards make one load report.
#include "broker/balance/shard/shard_load.h"

#include <gtest/gtest.h>

#include "broker/balance/load_reports.h"
#include "broker/rpc/calls.h"
#include "proto/controller.pb.h"

namespace kronika::broker {
namespace {

TEST(ShardLoad, PartsAddUpWithinTheLimitsOfOneReport) {
  wire::LoadReport report;
  for (std::uint32_t shard = 1; shard <= 2; ++shard) {
    wire::LoadReport part;
    part.add_groups(shard);
    part.add_bytes(100ULL * shard);
    part.add_behind(3);
    part.add_differing(shard);
    part.set_uploaded_bytes(5);
    part.set_copy_bytes_left(7);
    for (std::uint32_t i = 0; i < ShardLoad::kFaultsMax; ++i) part.add_damaged((2 * i) + shard);
    AddShardLoad(part, report);
  }
  EXPECT_EQ(report.behind_size(), 1);
  EXPECT_EQ(report.damaged_size(), ShardLoad::kFaultsMax);
  EXPECT_EQ(report.uploaded_bytes(), 10U);

  metadata::BalanceFacts facts;
  const CopyProgress progress =
      LoadReports::Decode({{BrokerId{1}, Slice::CopyOf(EncodePayload(report))}}, facts);
  EXPECT_EQ(progress.bytes_left, 14U);
  EXPECT_EQ(facts.bytes[GroupId{1}], 100U);
  EXPECT_EQ(facts.bytes[GroupId{2}], 200U);
  EXPECT_EQ(facts.differing.size(), 2U);
}

}  // namespace
}  // namespace kronika::broker
