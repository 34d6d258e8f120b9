// Which brokers are let in, and the commands that are named where one is not (safety rules A4,
// A12).
#include "metadata/identity/additions.h"

#include <gtest/gtest.h>

#include "metadata/identity/founding_advice.h"
#include "metadata/image/directory_claim.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

constexpr BrokerId kFour{4}, kFive{5};
constexpr std::string_view kAddFive = "--from FOUNDING --add 5`";

class AdditionsTest : public testing::Test {
 protected:
  std::string Refusal(BrokerId broker, std::uint8_t directory) const {
    const auto records = AddBroker(world_.View(), broker, TestUuid(directory));
    return records ? "" : records.error().text;
  }
  std::string Advice(BrokerId broker, const HostPort& told = {"new", 1}) const {
    const Status checked = CheckNewcomer(*FoundingTextOf(*world_.image), broker, told);
    return checked ? "" : checked.error().text;
  }
  static void ExpectIn(std::string_view part, const std::string& text) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }

  World world_ = World::Registered(3);
};

TEST_F(AdditionsTest, ANewBrokerGetsALearnerAndRegisters) {
  const Index added = world_.Must(*AddBroker(world_.View(), kFour, TestUuid(4)));
  EXPECT_EQ(MetadataReplicaFor(*world_.image, kFour, TestUuid(4)),
            (raft::ReplicaId{kFour, Incarnation{added.value}}));
  EXPECT_EQ(world_.image->RegisteredBrokers().size(), 3u) << "it has not said anything yet";
  const auto again = AddBroker(world_.View(), kFour, TestUuid(4));
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->empty()) << "said twice";
  world_.Must(*RegisterBroker(*world_.image, Registration(4)));
  EXPECT_EQ(world_.image->RegisteredBrokers().size(), 4u);
}

TEST_F(AdditionsTest, AnotherDirectoryDoesNotRegisterInItsPlace) {
  world_.Must(*AddBroker(world_.View(), kFour, TestUuid(44)));
  EXPECT_FALSE(RegisterBroker(*world_.image, Registration(4)));
}

TEST_F(AdditionsTest, IdsAreUsedOnce) {
  ExpectIn("broker 3 already exists", Refusal({3}, 33));
  ExpectIn("--add 4`", Refusal({3}, 33));
  ExpectIn("--replace 3`", Refusal({3}, 33));
  world_.Must(*AddBroker(world_.View(), kFour, TestUuid(4)));
  ExpectIn(kAddFive, Refusal(kFour, 44));
  world_.Must({MembershipWished{
      .group = kMetadataGroup, .voters = world_.image->metadata_group.voters, .learners = {}}});
  world_.Must(ConfirmMembership(*world_.image, kMetadataGroup, world_.image->applied.value));
  world_.Must({BrokerStateSet{.broker = kFour, .state = BrokerState::kGone}});
  for (const std::uint8_t directory : {4, 44}) {
    ExpectIn("broker 4 was decommissioned", Refusal(kFour, directory));
    ExpectIn(kAddFive, Refusal(kFour, directory));
  }
}

TEST_F(AdditionsTest, DirectoriesAreUsedOnce) {
  ExpectIn("belongs to broker 2, and cannot be used for another broker", Refusal(kFour, 2));
}

TEST_F(AdditionsTest, ABrokerMayHaveIdZero) {
  BrokerRegistered zero = Registration(4);
  zero.broker = {0};
  world_.Must(AddBroker(world_.View(), zero.broker, zero.directory).value());
  world_.Must(RegisterBroker(*world_.image, zero).value());
  EXPECT_TRUE(MetadataReplicaFor(*world_.image, zero.broker, zero.directory).valid());
}

TEST_F(AdditionsTest, TheFoundingTextKnowsWhichIdsWereUsed) {
  EXPECT_EQ(Advice(kFour), "");
  ExpectIn("broker 2 already exists", Advice({2}));
  world_.Must(*AddBroker(world_.View(), kFour, TestUuid(4)));
  const auto text = ParseFoundingText(PrintFoundingText(*FoundingTextOf(*world_.image)));
  ASSERT_TRUE(text) << text.error().Describe();
  EXPECT_EQ(text->used, std::vector{kFour}) << "nobody knows yet where it is";
  ExpectIn(kAddFive, Advice(kFour));
  EXPECT_EQ(Advice(kFive), "");
}

TEST_F(AdditionsTest, AnAddressThatOthersDoNotReachIsNamed) {
  ExpectIn("peer_listener: 0.0.0.0:9192", Advice(kFour, {"127.0.0.1", 9192}));
  ExpectIn("broker 3 already uses the address p:3", Advice(kFour, {"p", 3}));
}

TEST(CommandThatLetsIn, IsAnotherOneForALostDisk) {
  const World world = World::Registered(3);
  const auto text = *FoundingTextOf(*world.image);
  EXPECT_EQ(CommandThatLetsIn(JoinerIdentity(text, kFour, TestUuid(4))), AddCommand(kFour));
  EXPECT_EQ(CommandThatLetsIn(JoinerIdentity(text, {3}, TestUuid(33))),
            "kronika broker replace 3 --uuid " + TestUuid(33).ToString() + " --admin HOST:PORT");
}

}  // namespace
}  // namespace kronika::metadata
