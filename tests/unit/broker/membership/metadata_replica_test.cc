// MetadataReplica: when a broker with nothing on disk gets its replica of the metadata group.
#include "broker/membership/metadata_replica.h"

#include "tests/unit/broker/membership/lone_broker.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker::metadata_replica_test {
namespace {

class MetadataReplicaTest : public testing::Test {
 protected:
  MetadataReplica::Environment EnvironmentOf(std::int32_t founders) {
    if (founders > 0) founders_ = metadata::World(founders).voters;
    return {.machine = {broker_.loop, broker_.kv, NullLog()},
            .groups = broker_.groups,
            .identity = identity_,
            .self = BrokerId{1},
            .cluster = metadata::TestUuid(200),
            .founders = founders_,
            .on_group = [this](raft::Group* group) { group_ = group; },
            .on_refused = [](const Error&) {}};
  }

  LoneBroker broker_;
  metadata::Identity identity_;
  std::vector<metadata::FoundingVoter> founders_;
  raft::Group* group_ = nullptr;
};

TEST_F(MetadataReplicaTest, AFounderHasNoneBeforeItMayVote) {
  MetadataReplica replica(EnvironmentOf(3), std::nullopt);
  replica.Start(std::nullopt);
  replica.AskBeforeVoting();
  EXPECT_TRUE(replica.founding());
  EXPECT_NE(replica.admission(), nullptr);
  EXPECT_EQ(group_, nullptr);
}

TEST_F(MetadataReplicaTest, AJoinerHasTheOneThatWasPlacedUntilItStops) {
  MetadataReplica replica(EnvironmentOf(0), std::nullopt);
  replica.Start(std::nullopt);
  EXPECT_TRUE(replica.joining());
  replica.JoinAs({BrokerId{1}, Incarnation{7}});
  EXPECT_FALSE(replica.joining());
  ASSERT_NE(group_, nullptr);
  EXPECT_EQ(group_->self().incarnation, Incarnation{7});
  replica.Stop();
  EXPECT_EQ(group_, nullptr);
  EXPECT_NE(replica.machine().image(), nullptr) << "the image outlives the group";
}

}  // namespace
}  // namespace kronika::broker::metadata_replica_test
