// Which directory is let in as a new broker, and what an operator is told who mistyped.
#include "broker/controller/addition_check.h"

#include <gtest/gtest.h>

#include "broker/handlers/broker_list.h"
#include "broker/rpc/calls.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::addition_check_test {
namespace {

using metadata::TestUuid;

constexpr BrokerId kOne{1}, kThree{3}, kFour{4}, kFive{5};

class AdditionCheckTest : public testing::Test {
 protected:
  void Asks(BrokerId broker, std::uint8_t directory, BrokerId witness = kOne) {
    witnesses_.push_back({witness, Testimony{.joins = {{broker, TestUuid(directory)}}}});
  }
  Objection Judge(BrokerId broker, std::uint8_t directory = 0) {
    request_ = {broker, TestUuid(directory)};
    return ObjectionTo(request_, *world_.image, witnesses_).value_or(Objection{"none"});
  }
  static void ExpectIn(std::string_view part, const Objection& objection, bool may_pass = true) {
    EXPECT_NE(objection.text.find(part), std::string::npos) << objection.text;
    EXPECT_EQ(objection.may_pass, may_pass) << objection.text;
  }

  metadata::World world_ = metadata::World::Registered(3);
  AdditionRequest request_;
  std::vector<Witness> witnesses_;
};

TEST_F(AdditionCheckTest, TheDirectoryThatAsksIsFound) {
  Asks(kFour, 44);
  Asks(kFour, 44, {2});
  Asks(kFive, 55);
  witnesses_.push_back({kThree, Fail(ErrorCode::kTimedOut, "no answer")});
  EXPECT_EQ(Judge(kFour).text, "none");
  EXPECT_EQ(request_.directory, TestUuid(44));
  EXPECT_EQ(Judge(kFive).text, "none");
  EXPECT_EQ(request_.directory, TestUuid(55));
}

TEST_F(AdditionCheckTest, WhereNobodyAsksTheStepsBeforeAreNamed) {
  ExpectIn("kronika format --config FILE --from FOUNDING --add 4", Judge(kFour));
  Asks(kFive, 55);
  ExpectIn("there is one from broker 5: `kronika broker add 5 --admin HOST:PORT`", Judge(kFour));
}

TEST_F(AdditionCheckTest, TwoWithOneIdAreTold) {
  Asks(kFour, 44);
  Asks(kFour, 45);
  ExpectIn("kronika broker add 4 --uuid " + TestUuid(44).ToString(), Judge(kFour));
  EXPECT_EQ(Judge(kFour, 45).text, "none") << "the operator knows which one";
}

TEST_F(AdditionCheckTest, ADirectoryThatIsNamedMayStartLater) {
  EXPECT_EQ(Judge(kFour, 44).text, "none");
  Asks(kFour, 45);
  ExpectIn("kronika broker add 4 --uuid " + TestUuid(45).ToString(), Judge(kFour, 44));
  Asks(kFive, 44);
  ExpectIn("requesting to join as broker 5, not 4", Judge(kFour, 44), false);
}

TEST_F(AdditionCheckTest, TheNewDirectoryOfALostBrokerIsNotGivenAway) {
  Asks(kThree, 33);
  ExpectIn("requesting to join as broker 3, not 4: `kronika broker replace 3 --uuid " +
               TestUuid(33).ToString(),
           Judge(kFour, 33), false);
}

// A node file that was copied has another broker's id.
TEST_F(AdditionCheckTest, AnIdThatIsTakenIsNotGivenTwice) {
  EXPECT_EQ(Judge(kThree).text, "none") << "it is there";
  EXPECT_EQ(request_.directory, TestUuid(3));
  Asks(kThree, 33);
  ExpectIn("--add 4`", Judge(kThree));
  ExpectIn("kronika broker replace 3 --uuid " + TestUuid(33).ToString(), Judge(kThree));
}

TEST_F(AdditionCheckTest, RequestsAndOutcomesComeBackAsBytes) {
  const AdditionRequest request{kFour, TestUuid(9)};
  const std::string bytes = EncodePayload(request);
  EXPECT_EQ(*DecodePayload<AdditionRequest>(AsBytes(bytes)), request);
  EXPECT_FALSE(DecodePayload<AdditionRequest>(AsBytes(bytes + "x")));
  const AdditionOutcome outcome{TestUuid(9), true};
  const std::string told = EncodePayload(outcome);
  EXPECT_EQ(*DecodePayload<AdditionOutcome>(AsBytes(told)), outcome);
  EXPECT_FALSE(DecodePayload<AdditionOutcome>(AsBytes(told).first(5)));
}

struct FakeLeadership final : LeadershipView {
  PartitionLeadership Find(const Uuid&, std::int32_t) const override { return {.leader = kOne}; }
  bool IsLive(BrokerId broker) const override { return broker != kThree; }
  BrokerId Controller() const override { return kOne; }
};

TEST_F(AdditionCheckTest, TheListHasEveryBroker) {
  world_.Create({.name = "t", .partitions = 2});
  world_.Must({metadata::BrokerAdded{.broker = kFour, .directory = TestUuid(4)}});
  world_.Must(
      {metadata::BrokerStateSet{.broker = kThree, .state = metadata::BrokerState::kDrained}});
  const auto topic = world_.image->FindTopic("t");
  BrokerList counted;
  for (const auto& partition : topic->partitions)
    counted.Count(*topic, {&partition, 1}, FakeLeadership());
  const auto list = counted.Entries(*world_.image, FakeLeadership());
  ASSERT_EQ(list.size(), 4u);
  EXPECT_EQ(list[0].leads, 2u);
  EXPECT_EQ(list[0].replicas, 2u);
  EXPECT_TRUE(list[0].votes && list[0].alive);
  EXPECT_EQ(list[0].address, "h:1");
  EXPECT_EQ(list[2].state, "drained");
  EXPECT_FALSE(list[2].alive);
  EXPECT_EQ(list[3].state, "joining");
  EXPECT_FALSE(list[3].votes);
  EXPECT_EQ(list[3].address, "");
}

}  // namespace
}  // namespace kronika::broker::addition_check_test
