// What a group's coordinator answers while it is not sure whether it leads.
#include <gtest/gtest.h>

#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

class CoordinatorDoubtTest : public testing::Test {
 protected:
  CoordinatorDoubtTest() : offsets_(cluster_.AddOffsetsTopic(1)) { cluster_.AddTopic("t", 2); }

  void Commit(std::int64_t offset) {
    kafka::OffsetCommitRequest request;
    request.group_id = "g";
    request.topics.push_back({.name = "t"});
    request.topics[0].partitions.push_back({.partition_index = 1, .committed_offset = offset});
    const auto response = cluster_.Call(request, 8);
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code, KafkaError::kNone);
  }
  FakePartition& Coordinated() { return cluster_.At(offsets_, 0); }

  FakeCluster cluster_;
  const Uuid offsets_;
};

// A broker that stood still does not trust its leaderships until a quorum confirms them, a moment
// later. Some clients give up at the first error.
TEST_F(CoordinatorDoubtTest, AReadOutlivesADoubtOfItsCoordinator) {
  Commit(7);
  kafka::OffsetFetchRequest request;
  request.groups.push_back({.group_id = "g"});
  request.groups[0].topics->push_back({.name = "t", .partition_indexes = {1}});
  Coordinated().hold_queries = true;
  const std::size_t asked = cluster_.Send(request, 8);
  Coordinated().status.begins_to_lead = true;
  Coordinated().state->OnLeadership(std::nullopt);
  const std::size_t asked_meanwhile = cluster_.Send(request, 8);
  Coordinated().hold_queries = false;
  Coordinated().held_queries.front()({.error = KafkaError::kOffsetNotAvailable});
  cluster_.scheduler.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(cluster_.outcomes[asked].has_value());
  Coordinated().status.begins_to_lead = false;
  Coordinated().state->OnLeadership(Term{5});
  cluster_.scheduler.RunFor(std::chrono::milliseconds(10));
  for (const std::size_t each : {asked, asked_meanwhile}) {
    const auto told = cluster_.Answer<kafka::OffsetFetchRequest>(each, 8).groups.at(0);
    ASSERT_EQ(told.error_code, KafkaError::kNone);
    EXPECT_EQ(told.topics.at(0).partitions.at(0).committed_offset, 7);
  }
}

TEST_F(CoordinatorDoubtTest, AReadEndsWithALeadershipThatGoes) {
  Coordinated().status.begins_to_lead = true;
  Coordinated().state->OnLeadership(std::nullopt);
  kafka::OffsetFetchRequest request;
  request.groups.push_back({.group_id = "g"});
  const std::size_t asked = cluster_.Send(request, 8);
  EXPECT_EQ(cluster_.Call(request, 8).groups.at(0).error_code,
            KafkaError::kCoordinatorLoadInProgress)
      << "after two seconds";
  EXPECT_TRUE(cluster_.outcomes[asked].has_value());
  const std::size_t again = cluster_.Send(request, 8);
  Coordinated().status.begins_to_lead = false;
  Coordinated().state->OnLeadership(std::nullopt);
  cluster_.scheduler.RunFor(std::chrono::milliseconds(10));
  EXPECT_EQ(cluster_.Answer<kafka::OffsetFetchRequest>(again, 8).groups.at(0).error_code,
            KafkaError::kNotCoordinator);
}

}  // namespace
}  // namespace kronika::broker
