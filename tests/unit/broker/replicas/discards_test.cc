// Which hidden topics a broker gives up for room, and how it tells the controller.
#include "broker/replicas/discards.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "broker/rpc/operations.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

using metadata::DeleteIntent;

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

TEST(Discards, HiddenTopicsHereGoBeforeTheReserveIsReached) {
  auto world = metadata::World::Registered(2);
  world.Create({.name = "stays", .assignment = {{BrokerId{1}}}});
  const Uuid here = world.Create({.name = "here", .assignment = {{BrokerId{1}}}}).id;
  const Uuid elsewhere = world.Create({.name = "elsewhere", .assignment = {{BrokerId{2}}}}).id;
  world.Must({metadata::TopicHidden{.topic = here}, metadata::TopicHidden{.topic = elsewhere}});
  EXPECT_TRUE(TopicsToDiscard(*world.image, {1}, 2 * kGiB, kGiB).empty());
  EXPECT_EQ(TopicsToDiscard(*world.image, {1}, kGiB / 8, 0).size(), 1u) << "without a reserve";
  const auto topics = TopicsToDiscard(*world.image, {1}, 2 * kGiB - 1, kGiB);
  ASSERT_EQ(topics.size(), 1u);
  EXPECT_EQ(topics[0].id, here);
  EXPECT_EQ(topics[0].intent, DeleteIntent::kDiscard);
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
