// Which hidden topics a broker gives up for room, and how it tells the controller.
#include "broker/replicas/discards.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "broker/rpc/operations.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

using metadata::DeleteIntent;

using Names = std::vector<std::string>;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kGiB = 1024 * kMiB;

class DiscardsTest : public testing::Test {
 protected:
  Discards WithReserve(std::uint64_t bytes) {
    auto shed = [this](DataDirId dir, const Discards::Topics& topics,
                       Callback<std::vector<UnshedBytes>> done) {
      std::vector<UnshedBytes> out;
      for (const auto& topic : topics) out.push_back(local_[{topic->name, dir}]);
      answer_ = std::move(done);
      if (answers_at_once_) answer_(std::move(out));
    };
    auto discard = [this](const op::DeleteTopics::Request& topics, const std::string&) {
      for (const auto& each : topics) {
        EXPECT_EQ(each.intent, DeleteIntent::kDiscard);
        chosen_.push_back(world_.image->FindStoredTopic(each.id)->name);
      }
    };
    return Discards({loop_, gate_, {1}, bytes, shed, discard});
  }
  // Each has more grace left than the one before.
  void Hide(const std::string& name, UnshedBytes local, DataDirId dir = kFirstDataDir) {
    const Uuid id = world_.Create({.name = name, .assignment = {{BrokerId{1}}}}).id;
    world_.Must({metadata::TopicHidden{.topic = id, .grace = {.until_ms = ++until_ms_}}});
    local.open_replicas = std::max<std::size_t>(local.open_replicas, 1);
    local_[{name, dir}] = local;
  }
  // What ends at a reading one second later.
  Names Ends(const SpaceInfo& space, DataDirId dir = kFirstDataDir) {
    scheduler_.RunFor(std::chrono::seconds(1));
    discards_.OnReading(*world_.image, dir, space);
    return std::exchange(chosen_, {});
  }
  // What ends if the disk has had room, and then stays like that.
  Names EndsInTime(const SpaceInfo& space, DataDirId dir = kFirstDataDir) {
    Ends({.free_bytes = 2 * kGiB}, dir);
    EXPECT_EQ(Ends(space, dir), Names());
    scheduler_.RunFor(Discards::kPatience);
    return Ends(space, dir);
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  metadata::World world_ = metadata::World::Registered(2);
  std::int64_t until_ms_ = 0;
  std::map<std::pair<std::string, DataDirId>, UnshedBytes> local_;
  bool answers_at_once_ = true;
  Callback<std::vector<UnshedBytes>> answer_;
  Names chosen_;
  Discards discards_ = WithReserve(kGiB);
};

TEST_F(DiscardsTest, ABriefShortageEndsNothing) {
  Hide("big", {.bytes = 9 * kGiB});
  EXPECT_EQ(Ends({.free_bytes = 0}), Names());
  scheduler_.RunFor(Discards::kPatience);
  EXPECT_EQ(Ends({.free_bytes = 2 * kGiB}), Names());
  EXPECT_EQ(Ends({.free_bytes = 0}), Names()) << "there was room in between";
}

TEST_F(DiscardsTest, ATopicEndsOnlyIfThatRelievesTheDisk) {
  Hide("t", {.bytes = kGiB / 2});
  EXPECT_EQ(EndsInTime({.free_bytes = 2 * kGiB}), Names());
  EXPECT_EQ(EndsInTime({.free_bytes = 2 * kGiB - 1}), Names{"t"});
  EXPECT_EQ(EndsInTime({.free_bytes = kGiB + kGiB / 4}), Names());
  EXPECT_EQ(EndsInTime({.free_bytes = kGiB - 1}), Names{"t"}) << "producers are taken again";
  EXPECT_EQ(EndsInTime({.free_bytes = kGiB / 2}), Names());
  EXPECT_EQ(EndsInTime({.shortage = "is full"}), Names());
  gate_.is_open = false;
  EXPECT_EQ(EndsInTime({.free_bytes = kGiB - 1}), Names());
}

TEST_F(DiscardsTest, WithoutAReserveTheDiskIsShortBelow256MiB) {
  Hide("t", {.bytes = kGiB});
  Discards discards = WithReserve(0);
  for (int i = 0; i < 2; ++i) {
    scheduler_.RunFor(Discards::kPatience);
    discards.OnReading(*world_.image, kFirstDataDir, {.free_bytes = 255 * kMiB});
  }
  EXPECT_EQ(chosen_, Names{"t"});
}

TEST_F(DiscardsTest, NoMoreEndThanAreNeededAndTieredOnesLast) {
  Hide("tiered", {.bytes = 300 * kMiB, .is_tiered = true});
  Hide("tiny", {.bytes = 1000});
  Hide("old", {.bytes = 100 * kMiB});
  Hide("new", {.bytes = 100 * kMiB});
  EXPECT_EQ(EndsInTime({.free_bytes = 2 * kGiB - 50 * kMiB}), Names{"old"});
  EXPECT_EQ(EndsInTime({.free_bytes = 2 * kGiB - 150 * kMiB}), (Names{"new", "old"}));
  EXPECT_EQ(EndsInTime({.free_bytes = 2 * kGiB - 250 * kMiB}), Names{"tiered"});
  EXPECT_EQ(Ends({.free_bytes = 2 * kGiB - 50 * kMiB}), Names()) << "the others wait anew";
}

TEST_F(DiscardsTest, ATopicThatIsDeletedDuringAShortageGetsThePatienceToo) {
  EXPECT_EQ(EndsInTime({.free_bytes = 0}), Names());
  Hide("t", {.bytes = 9 * kGiB});
  EXPECT_EQ(Ends({.free_bytes = 0}), Names());
  scheduler_.RunFor(Discards::kPatience);
  EXPECT_EQ(Ends({.free_bytes = 0}), Names{"t"});
}

TEST_F(DiscardsTest, EachDiskEndsOnlyWhatItHolds) {
  Hide("t", {.bytes = 9 * kGiB}, 1);
  EXPECT_EQ(EndsInTime({.free_bytes = 0}, 2), Names());
  EXPECT_EQ(EndsInTime({.free_bytes = 9 * kGiB, .shortage = "is over its quota"}, 2), Names());
  EXPECT_EQ(EndsInTime({.free_bytes = kGiB}, 1), Names{"t"}) << "although another is shorter";
}

TEST_F(DiscardsTest, ALackOfInodesEndsTheWidestTopicAlone) {
  Hide("narrow", {.bytes = kMiB});
  Hide("wide", {.bytes = 1, .open_replicas = 50});
  Hide("tiered", {.bytes = 1, .is_tiered = true, .open_replicas = 99});
  EXPECT_EQ(EndsInTime({.free_bytes = kMiB, .total_inodes = 9, .shortage = "is out of inodes"}),
            Names{"wide"});
}

TEST_F(DiscardsTest, ALateAnswerOfTheShardsCountsOnlyIfTheDiskIsStillShort) {
  Hide("t", {.bytes = 9 * kGiB});
  const std::vector<UnshedBytes> big{{.bytes = 9 * kGiB, .open_replicas = 1}};
  Ends({.free_bytes = 0});
  scheduler_.RunFor(Discards::kPatience);
  answers_at_once_ = false;
  Ends({.free_bytes = 0});
  answer_(Fail(ErrorCode::kTimedOut, "a shard is silent"));
  Ends({.free_bytes = 0});
  Ends({.free_bytes = 2 * kGiB});
  answer_(big);
  EXPECT_EQ(chosen_, Names());
}

TEST_F(DiscardsTest, ATopicThatBlocksATransactionEndsOnlyWithAPermit) {
  Hide("t", {});
  for (const bool is_open : {false, true}) {
    gate_.is_open = is_open;
    discards_.OnBlockedTransaction({world_.image->FindHiddenTopic("t")}, "a");
    EXPECT_EQ(chosen_, is_open ? Names{"t"} : Names());
  }
}

TEST(Discards, OnlyACallWithIntentsHasMoreBytesThanEarlierProgramsRead) {
  const std::string plain = EncodePayload(op::DeleteTopics::Request{{.name = "a"}, {.name = "b"}});
  const std::string mixed = EncodePayload(
      op::DeleteTopics::Request{{.name = "a"}, {.name = "b", .intent = DeleteIntent::kDiscard}});
  EXPECT_EQ(mixed, plain + '\0' + '\2');
  EXPECT_EQ(DecodePayload<op::DeleteTopics::Request>(AsBytes(mixed))->at(1).intent,
            DeleteIntent::kDiscard);
  EXPECT_FALSE(DecodePayload<op::DeleteTopics::Request>(AsBytes(plain + '\0')));
  EXPECT_FALSE(DecodePayload<op::DeleteTopics::Request>(AsBytes(plain + '\0' + '\4')));
}

}  // namespace
}  // namespace kronika::broker
