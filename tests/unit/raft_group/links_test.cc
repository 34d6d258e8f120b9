// Which shard and link a group has, and what hellos, frames and runs say of shards.
#include "raft/wire/links.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "raft/wire/life_bytes.h"
#include "raft/wire/peer_hello.h"
#include "raft/wire/super_frame.h"

namespace kronika::raft::links_test {
namespace {

constexpr std::size_t kCounts[] = {0, 2, 4, 8, 16, 32, 64};

TEST(Links, ACountIsZeroOrAPowerOfTwoFromTwoTo64) {
  for (std::size_t count = 0; count <= 256; ++count)
    EXPECT_EQ(IsShardCount(count), std::ranges::count(kCounts, count) == 1) << count;
}

TEST(Links, AGroupsLinkEndsInTheGroupsShardOnBothSides) {
  for (const std::size_t here : kCounts) {
    EXPECT_EQ(ShardOfLink(kMainLink, here), 0U);
    for (const std::size_t there : kCounts) {
      const std::size_t links = FurtherLinksBetween({.shards = here}, {.shards = there});
      for (GroupId group{1}; group.value <= kSlots * kSlots; ++group.value) {
        const LinkId link = LinkOfGroup(group, links);
        ASSERT_TRUE(link <= links && (link == kMainLink) == (links == 0) &&
                    ShardOfLink(link, here) == ShardOfGroup(group, here) &&
                    ShardOfLink(link, there) == ShardOfGroup(group, there))
            << "group " << group.value << " between " << here << " and " << there << " shards";
      }
    }
  }
}

// No record holds a slot, so these numbers are a part of the format.
TEST(Links, SlotsAreFixedAndSpreadTheFirstPartitionsOfEqualTopics) {
  EXPECT_EQ(SlotOf(GroupId{63}), 63U);
  EXPECT_EQ(SlotOf(GroupId{64}), 1U);
  EXPECT_EQ(SlotOf(GroupId{1000}), 55U);
  std::map<std::size_t, int> groups_of_shard;
  for (std::uint32_t topic = 0; topic < 8; ++topic)
    ++groups_of_shard[ShardOfGroup(GroupId{1 + 64 * topic}, 4)];
  EXPECT_EQ(groups_of_shard, (std::map<std::size_t, int>{{1, 2}, {2, 2}, {3, 2}, {4, 2}}));
}

TEST(Links, AHelloCarriesTheNumberOfShards) {
  const auto send = [](std::size_t shards) {
    return DecodeHello(Slice::CopyOf(EncodeHello({.shards = shards}, Lane::kLiveness)));
  };
  for (const std::size_t count : kCounts) EXPECT_EQ(send(count).value().peer.shards, count);
  EXPECT_FALSE(send(3));
}

TEST(Links, AHelloCarriesTheFactsOfARefusal) {
  const auto send = [](const Refusal& refusal) {
    return DecodeHello(Slice::CopyOf(EncodeHello({}, Lane::kLiveness, refusal))).value().refusal;
  };
  Refusal refusal({ErrorCode::kFenced, "why"}, RefusalCode::kRecovered);
  refusal.generation = {12};
  refusal.directory.bytes[3] = 7;
  EXPECT_EQ(send(refusal), refusal);
  EXPECT_EQ(send({refusal.error, RefusalCode{99}}), Refusal(refusal.error));
}

TEST(Links, AFrameSaysWhoseJournalItReports) {
  SuperFrame frame;
  frame.journal = Life{5, 15, 100};
  frame.journal_shard = kSlots;
  const SuperFrame decoded = Decode(Encode(frame), BrokerId{1}, BrokerId{2}).value();
  EXPECT_EQ(decoded.journal, frame.journal);
  EXPECT_EQ(decoded.journal_shard, kSlots);
  frame.journal_shard = kSlots + 1;
  EXPECT_FALSE(Decode(Encode(frame), BrokerId{1}, BrokerId{2}).value().journal);
}

TEST(RunsWithShards, ComeBackBesideRunsWithout) {
  const Lives runs{Life{1, 11, 40}, Life{2, 12, 50, {51, 52}},
                   Life{3, 13, 60, std::vector<std::uint64_t>(kSlots, 61)},
                   Life{4, 14, std::nullopt}};
  EXPECT_EQ(DecodeLives(EncodeLives(runs)).value(), runs);
  EXPECT_EQ(runs[1].ends(), (JournalEnds{50, 51, 52}));
  EXPECT_TRUE(runs[3].ends().empty());
}

TEST(RunsWithShards, RunsWithoutKeepTheBytesOfEarlierReleases) {
  LeWriter earlier;
  for (const std::uint64_t field : JournalEnds{1, 11, 40, 2, 12, UINT64_MAX}) earlier.Int(field);
  EXPECT_EQ(EncodeLives({Life{1, 11, 40}, Life{2, 12, std::nullopt}}), earlier.Take());
}

TEST(RunsWithShards, EveryCutIsRefused) {
  const std::string bytes = EncodeLives({Life{2, 12, 50, {51, 52}}});
  for (std::size_t size = 1; size < bytes.size(); ++size)
    EXPECT_FALSE(DecodeLives(std::string_view(bytes).substr(0, size))) << size;
}

}  // namespace
}  // namespace kronika::raft::links_test
