// Which hidden topics a broker gives up for room, and how it tells the controller.
#include "broker/replicas/discards.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/fake/sim_loop.h"
#include "broker/rpc/operations.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

using metadata::DeleteIntent;

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

class DiscardsTest : public testing::Test {
 protected:
  DiscardsTest() {
    world_.Create({.name = "stays", .assignment = {{BrokerId{1}}}});
    const Uuid elsewhere = world_.Create({.name = "elsewhere", .assignment = {{BrokerId{2}}}}).id;
    world_.Must({metadata::TopicHidden{.topic = here_}, metadata::TopicHidden{.topic = elsewhere}});
  }
  Discards WithReserve(std::uint64_t bytes) {
    auto shed = [this](const Discards::Topics& topics, Callback<std::vector<UnshedBytes>> done) {
      const UnshedBytes each{not_uploaded_.value_or(0), not_uploaded_.has_value(), true};
      answer_ = std::move(done);
      if (answers_at_once_) answer_(std::vector(topics.size(), each));
    };
    auto discard = [this](op::DeleteTopics::Request topics, std::uint64_t) {
      chosen_ = std::move(topics);
    };
    return Discards({loop_, gate_, {1}, bytes, shed, discard});
  }
  bool Ends(std::uint64_t free_bytes) {
    chosen_.clear();
    discards_.OnFreeBytes(*world_.image, free_bytes);
    return !chosen_.empty();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  metadata::World world_ = metadata::World::Registered(2);
  const Uuid here_ = world_.Create({.name = "here", .assignment = {{BrokerId{1}}}}).id;
  std::optional<std::uint64_t> not_uploaded_;
  bool answers_at_once_ = true;
  Callback<std::vector<UnshedBytes>> answer_;
  op::DeleteTopics::Request chosen_;
  Discards discards_ = WithReserve(kGiB);
};

TEST_F(DiscardsTest, HiddenTopicsHereGoBeforeTheReserveIsReached) {
  EXPECT_FALSE(Ends(2 * kGiB));
  WithReserve(0).OnFreeBytes(*world_.image, kGiB / 8);
  EXPECT_EQ(chosen_.size(), 1u) << "without a reserve";
  EXPECT_TRUE(Ends(2 * kGiB - 1));
  ASSERT_EQ(chosen_.size(), 1u);
  EXPECT_EQ(chosen_[0].id, here_);
  EXPECT_EQ(chosen_[0].intent, DeleteIntent::kDiscard);
  gate_.is_open = false;
  EXPECT_FALSE(Ends(0));
}

TEST_F(DiscardsTest, ATieredOneGoesOnlyIfTheDiskStaysShortAndWouldBeRelieved) {
  not_uploaded_ = kGiB / 2;
  EXPECT_FALSE(Ends(2 * kGiB - 1));
  scheduler_.RunFor(Discards::kTieredPatience);
  EXPECT_FALSE(Ends(2 * kGiB));
  EXPECT_FALSE(Ends(2 * kGiB - 1)) << "there was room in between";
  scheduler_.RunFor(Discards::kTieredPatience);
  EXPECT_FALSE(Ends(kGiB + kGiB / 4));
  EXPECT_FALSE(Ends(kGiB / 2));
  EXPECT_TRUE(Ends(kGiB - 1)) << "producers would be taken again";
}

TEST_F(DiscardsTest, ALateAnswerOfTheShardsCountsOnlyIfTheDiskIsStillShort) {
  const std::vector<UnshedBytes> plain{{.has_open_replica = true}};
  answers_at_once_ = false;
  EXPECT_FALSE(Ends(0));
  EXPECT_FALSE(Ends(2 * kGiB));
  answer_(plain);
  EXPECT_TRUE(chosen_.empty()) << "there is room again";
  EXPECT_FALSE(Ends(0));
  answer_(Fail(ErrorCode::kTimedOut, "a shard is silent"));
  EXPECT_FALSE(Ends(0));
  answer_(plain);
  EXPECT_EQ(chosen_.size(), 1u);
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
