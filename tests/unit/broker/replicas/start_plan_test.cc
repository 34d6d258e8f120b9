// The plan of a start with two shards: who gets a replica, and who gets a folder. Even group ids
// lie in shard 1, and odd ones in shard 2.
#include "broker/replicas/start/start_plan.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "raft/group/replica_record.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"

namespace kronika::broker::start_plan_test {
namespace {

using replicas_test::Directory;

constexpr BrokerId kSelf{1};
// Of two topics named "t", which records 6 and 8 create.
constexpr GroupId kPredecessor{1}, kSuccessor{2};

class StartPlanTest : public replicas_test::ReplicasTest {
 protected:
  StartPlanTest() { ApplyTopicCreated(); }

  void Create(std::uint64_t index, const std::string& name, GroupId group) {
    const raft::ReplicaId here[] = {{kSelf, metadata::kPlacedHere}};
    Apply(index,
          metadata::TopicCreated{.name = name,
                                 .topic = Directory(static_cast<std::uint8_t>(100 + index)),
                                 .partitions = {{.group = group, .replicas = {here, here + 1}}}});
  }
  void ReplaceTopic() {
    Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
    Create(8, "t", kSuccessor);
  }
  void HoldManifest(GroupId group, std::uint64_t incarnation, const std::string& folder = "t-0") {
    const raft::ReplicaRecord record{.self = {kSelf, Incarnation{incarnation}}};
    held_.manifests[group] = {.group = group,
                              .incarnation = Incarnation{incarnation},
                              .directory = folder,
                              .replica = raft::EncodeReplicaRecord(record)};
  }
  void HoldCreation(GroupId group, std::uint64_t incarnation) {
    held_.journal[group].created = raft::Created{.self = {kSelf, Incarnation{incarnation}}};
  }
  void Plan(std::set<GroupId> in_main_journal = {}) {
    plans_ =
        PlanStart(std::move(held_), *image_, kSelf, Directory(1),
                  {.shards = 2, .image = image_, .in_main_journal = std::move(in_main_journal)});
    AssignFolders(plans_, *image_, kv_, folders_);
  }

  RecoveredReplicas held_{.carried_out = Index{6}, .metadata_last = Index{9}};
  std::vector<ShardStartPlan> plans_;
  FolderOwners folders_;
};

TEST_F(StartPlanTest, EachShardGetsWhatBelongsToItsGroups) {
  constexpr GroupId kMissing{1}, kNew{2}, kInternal{3}, kNewerThanImage{4}, kInMainJournal{5};
  Create(7, "u", kNew);
  Create(8, "__consumer_offsets", kInternal);
  HoldManifest(kInternal, 8, "__consumer_offsets-0");
  HoldCreation(kNewerThanImage, 9);
  HoldCreation(kInMainJournal, 9);
  held_.states.emplace_back(StateKeyPrefix(kInternal, Incarnation{8}) + "key", "value");
  held_.states.emplace_back(StateKeyPrefix(GroupId{0x1b}, Incarnation{2}) + "key", "value");
  held_.removal_notes.insert({Index{3}, GroupId{6}});
  Plan({kInMainJournal});
  ASSERT_EQ(plans_.size(), 3U);
  EXPECT_TRUE(plans_[0].recovery.restart.contains(kInternal));
  EXPECT_TRUE(plans_[0].recovery.restart.contains(kInMainJournal));
  EXPECT_TRUE(plans_[1].recovery.restart.contains(kNewerThanImage));
  EXPECT_TRUE(plans_[1].recovery.create.contains(kNew));
  EXPECT_TRUE(plans_[2].recovery.fence.contains(kMissing));
  std::string sizes;
  for (const ShardStartPlan& plan : plans_) {
    EXPECT_EQ(plan.metadata_last, Index{9});
    const Recovery& own = plan.recovery;
    sizes += fmt::format("{} replicas, {} states, {} notes; ",
                         own.restart.size() + own.create.size() + own.fence.size(),
                         plan.states.size(), plan.removal_notes.size());
  }
  EXPECT_EQ(sizes,
            "2 replicas, 1 states, 0 notes; 2 replicas, 0 states, 1 notes; "
            "1 replicas, 1 states, 0 notes; ");
}

// An unknown group may be of an internal topic, whose snapshot the main shard is about to receive.
TEST_F(StartPlanTest, OnlyTheMainShardDeletesLeftoversOfUnknownGroups) {
  constexpr GroupId kNewerThanImage{4}, kUnknown{6};
  HoldCreation(kNewerThanImage, 9);
  Plan();
  const StoredOwners& owners = *plans_[0].owners;
  EXPECT_EQ(owners.CleanerOf(kPredecessor), 2U);
  EXPECT_EQ(owners.CleanerOf(kNewerThanImage), 1U);
  EXPECT_EQ(owners.CleanerOf(kUnknown), kMainShard);
}

// The predecessor's shard would delete a folder that it owns (SAFETY A9).
TEST_F(StartPlanTest, ADeletedPredecessorInAnotherShardDoesNotTakeTheSuccessorsFolder) {
  ReplaceTopic();
  HoldManifest(kPredecessor, 6);
  HoldManifest(kSuccessor, 8);
  Plan();
  EXPECT_TRUE(plans_[2].recovery.restart.contains(kPredecessor));
  EXPECT_TRUE(plans_[1].recovery.restart.contains(kSuccessor));
  folders_.Reserve("t-0", kPredecessor);  // its shard happens to start first
  EXPECT_FALSE(folders_.Owns(kPredecessor, "t-0"));
  EXPECT_TRUE(folders_.Acquire("t-0", kSuccessor));
}

TEST_F(StartPlanTest, NorThatOfASuccessorThatIsNewerThanTheImage) {
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  HoldManifest(kPredecessor, 6);
  HoldManifest(kSuccessor, 8);
  Plan();
  EXPECT_TRUE(folders_.Owns(kSuccessor, "t-0"));
}

TEST_F(StartPlanTest, ASuccessorThatWasNeverCreatedWaitsForThePredecessorsFolder) {
  ReplaceTopic();
  HoldManifest(kPredecessor, 6);
  Plan();
  EXPECT_TRUE(plans_[1].recovery.create.contains(kSuccessor));
  EXPECT_FALSE(folders_.Acquire("t-0", kSuccessor));
  EXPECT_TRUE(folders_.Owns(kPredecessor, "t-0"));
}

TEST_F(StartPlanTest, TheFolderOfARemovedReplicaIsNobodysUntilItIsReleased) {
  ReplaceTopic();
  HoldManifest(kPredecessor, 6);
  held_.journal[kPredecessor].removed = true;
  HoldCreation(kSuccessor, 8);
  Plan();
  EXPECT_TRUE(plans_[2].recovery.forget.contains(kPredecessor));
  EXPECT_FALSE(folders_.Acquire("t-0", kSuccessor));
  folders_.Release("t-0");
  EXPECT_TRUE(folders_.Acquire("t-0", kSuccessor));
}

}  // namespace
}  // namespace kronika::broker::start_plan_test
