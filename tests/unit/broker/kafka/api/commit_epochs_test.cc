// A commit names its topic, and several topics may have had that name: the leader epoch tells which
// one was read (safety rule C10).
#include <gtest/gtest.h>

#include "proto/kafka/init_producer_id.h"
#include "tests/unit/broker/kafka/api/groups_fixture.h"

namespace kronika::broker {
namespace {

TEST_F(GroupsTest, NothingOfADeletedTopicReachesItsSuccessor) {
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNone);
  cluster_.DeleteTopics({{.id = topic_}});
  EXPECT_EQ(Fetch(), -1);
  const Uuid successor = cluster_.AddTopic("t", 2);
  cluster_.led[{successor, 1}].leader_epoch = 22;
  EXPECT_EQ(Fetch(), -1);
  // A member that has not heard of it yet commits what it read of the first one.
  const std::string member = Stable();
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 8))), KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(Fetch(), -1);
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 3, 22))), KafkaError::kNone);
  EXPECT_EQ(Fetch(), 3);
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 5, -1))), KafkaError::kNone);
}

TEST_F(GroupsTest, NothingOfASuccessorReachesATopicThatGotItsNameBack) {
  const std::string member = Stable();
  cluster_.ApplyRecord(metadata::TopicHidden{.topic = topic_, .epoch_floor = Term{21}});
  const Uuid successor = cluster_.AddTopic("t", 2);
  cluster_.ApplyRecord(metadata::TopicDeleted{.topic = successor, .epoch_floor = Term{38}});
  cluster_.ApplyRecord(metadata::TopicUndeleted{.topic = topic_});
  cluster_.led[{topic_, 1}].leader_epoch = 39;
  const auto commit = [&](std::int32_t epoch) {
    return Commit(OfMember(member, CommitRequest("t", 7, epoch)));
  };
  EXPECT_EQ(commit(22), KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(Fetch(), -1);
  EXPECT_EQ(commit(5), KafkaError::kNone) << "a record from before its deletion";
  EXPECT_EQ(commit(39), KafkaError::kNone);
}

// The image does not know the topic's successor yet, whose epochs begin above its own by more than
// a deletion leaves: taken for the first one's it would be forgotten with it.
TEST_F(GroupsTest, ACommitForASuccessorThatIsNotKnownYetIsRefused) {
  const std::string member = Stable();
  const auto commit = [&](std::int64_t offset, std::int32_t epoch) {
    return Commit(OfMember(member, CommitRequest("t", offset, epoch)));
  };
  EXPECT_EQ(commit(7, 5 + 17), KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(Fetch(), -1);
  EXPECT_EQ(commit(7, 5 + 16), KafkaError::kNone) << "some elections later";
  cluster_.led.clear();  // never heard of its leader
  EXPECT_EQ(commit(8, 99), KafkaError::kNone);
}

TEST_F(GroupsTest, AMemberFromAMirrorsSourceCommitsWithItsOldEpoch) {
  const metadata::MirrorLink link{.name = "l", .id = Uuid{{99}}, .source_cluster = "source"};
  cluster_.ApplyRecord(metadata::MirrorLinkCreated{link, 1000});
  cluster_.ApplyRecord(metadata::MirrorBegun{
      topic_, {.link = link.id, .source_topic = topic_, .epoch_floor = Term{2000}}});
  const std::string member = Stable();
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 7, 2000))), KafkaError::kNone);
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 8, 3000))),
            KafkaError::kUnknownTopicOrPartition);
}

TEST_F(GroupsTest, ClientsCannotSendAMirrorsRequests) {
  auto commit = CommitRequest("t", 7);
  kafka::InitProducerIdRequest init;
  commit.mirrored = init.mirrored = true;
  EXPECT_EQ(Commit(commit), KafkaError::kClusterAuthorizationFailed);
  EXPECT_EQ(cluster_.Call(init, 4).error_code, KafkaError::kClusterAuthorizationFailed);
}

// As a script copies them: with the epochs of the other cluster's leaders.
TEST_F(GroupsTest, OffsetsOfAnotherClusterAreKeptWithoutItsEpochs) {
  EXPECT_EQ(Commit(CommitRequest("t", 7, 1000)), KafkaError::kNone);
  kafka::OffsetFetchRequest request;
  request.group_id = "g";
  request.topics->push_back({"t", {1}});
  const auto fetched = cluster_.Call(request, 7).topics.at(0).partitions.at(0);
  EXPECT_EQ(fetched.committed_offset, 7);
  EXPECT_EQ(fetched.committed_leader_epoch, -1);
}

}  // namespace
}  // namespace kronika::broker
