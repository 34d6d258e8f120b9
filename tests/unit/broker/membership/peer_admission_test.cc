// PeerAdmission: whom the image lets in, and who is noted as asking to join.
#include "broker/membership/peer_admission.h"

#include "tests/unit/broker/membership/lone_broker.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::peer_admission_test {
namespace {

raft::PeerHello HelloOfBroker(std::int32_t id) {
  return HelloOf(metadata::Registration(id), metadata::TestUuid(200));
}

class PeerAdmissionTest : public testing::Test {
 protected:
  LoneBroker broker_;
  metadata::World world_ = metadata::World::Registered(3);
  std::vector<metadata::FoundingBroker> contacts_;
  std::vector<BrokerId> strangers_;
  PeerMemory memory_{broker_.loop, broker_.kv, NullLog()};
  PeerAdmission admission_{{broker_.loop, NullLog(), broker_.groups, *broker_.transport, memory_,
                            [this] { return world_.image; }, world_.voters, contacts_,
                            [this](BrokerId id) { strangers_.push_back(id); }},
                           HelloOfBroker(1)};
};

TEST_F(PeerAdmissionTest, AnotherDirectoryOfAKnownBrokerAsksToJoin) {
  raft::PeerHello hello = HelloOfBroker(2);
  EXPECT_TRUE(admission_.guard().Check(hello));
  hello.uuid = metadata::TestUuid(92);
  EXPECT_FALSE(admission_.guard().Check(hello));
  const std::vector<JoinRequest> expected{{.broker = BrokerId{2}, .directory = hello.uuid}};
  EXPECT_EQ(admission_.join_requests().Fresh(broker_.loop.Now()), expected);
}

TEST_F(PeerAdmissionTest, AStrangerIsLetInOnlyIfItKnowsLaterMetadata) {
  raft::PeerHello hello = HelloOfBroker(9);
  hello.metadata_end = world_.image->applied.value;
  EXPECT_FALSE(admission_.guard().Check(hello));
  ++hello.metadata_end;
  EXPECT_TRUE(admission_.guard().Check(hello));
  EXPECT_EQ(strangers_, std::vector{BrokerId{9}});
}

}  // namespace
}  // namespace kronika::broker::peer_admission_test
