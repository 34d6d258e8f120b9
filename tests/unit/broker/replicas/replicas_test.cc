// Replicas: what is made, kept and fenced when metadata records are applied again after a restart.
#include "broker/replicas/replicas.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <vector>

#include "raft/group/replica_record.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"
#include "wal/log/segment/names.h"
#include "wal/record_builder.h"

namespace kronika::broker::replicas_test {
namespace {

std::vector<GroupId> ReviewedInPeriod(ReviewSchedule& schedule) {
  std::vector<GroupId> out;
  for (schedule.BeginPeriod(); !schedule.period_is_done();) out.push_back(schedule.TakeNext());
  return out;
}

TEST(ReviewSchedule, FewReplicasAreReviewedOnceInTheNextPeriod) {
  ReviewSchedule schedule;
  for (const std::uint32_t id : {3U, 1U, 3U}) schedule.MarkActive({id});
  for (const std::uint32_t id : {2U, 1U, 2U}) schedule.MarkDue({id});
  EXPECT_EQ(ReviewedInPeriod(schedule), (std::vector<GroupId>{{1}, {2}, {3}}));
  EXPECT_TRUE(ReviewedInPeriod(schedule).empty());
}

TEST(ReviewSchedule, ManyActiveReplicasTakeTurnsAndDoNotDelayOneThatIsDue) {
  constexpr std::uint32_t kActive = 5'000;
  ReviewSchedule schedule;
  std::set<GroupId> seen;
  for (std::size_t period = 0; period < ReviewSchedule::kRoundPeriodsMax; ++period) {
    for (std::uint32_t id = 1; id <= kActive; ++id) schedule.MarkActive({id});
    schedule.MarkDue({kActive});
    const auto reviewed = ReviewedInPeriod(schedule);
    EXPECT_LT(reviewed.size(), kActive / 10);
    EXPECT_EQ(reviewed.back(), GroupId{kActive});
    seen.insert(reviewed.begin(), reviewed.end());
  }
  EXPECT_EQ(seen.size(), kActive);
}

TEST_F(ReplicasTest, AStopClosesManyReplicasInSteps) {
  Recover(1, 1, {});
  metadata::TopicCreated topic{.name = "t", .topic = Directory(100)};
  for (std::uint32_t id = 1; id <= LogWalk::kPerStep + 1; ++id)
    topic.partitions.push_back({GroupId{id}, {{BrokerId{1}, metadata::kPlacedHere}}});
  Apply(6, topic);
  manager_->Halt();
  EXPECT_FALSE(replicas_->StopSome());
  Run();
  EXPECT_EQ(manager_->After(std::nullopt)->id().value, LogWalk::kPerStep + 1);
  EXPECT_TRUE(replicas_->StopSome());
  EXPECT_EQ(manager_->After(std::nullopt), nullptr);
}

// Broker 3 came back with another directory, was placed by record 8 and has acknowledged entries.
// Then it crashed before its first checkpoint.
TEST_F(ReplicasTest, ARecordFromBeforeAReplicaWasPlacedDoesNotRemoveIt) {
  RecoveredReplicas recovered{.metadata_last = Index{8}};
  recovered.journal[kGroup] = WithEntries(Replica(3, 8));
  Recover(3, 13, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::BrokerReplaced{.broker = {3}, .directory = Directory(13)});
  Apply(8, metadata::MembershipWished{
               .group = kGroup,
               .voters = {Replica(1, 6), Replica(2, 6), {BrokerId{3}, metadata::kPlacedHere}}});
  const raft::Group* group = manager_->Find(kGroup);
  ASSERT_NE(group, nullptr);
  EXPECT_EQ(group->self(), Replica(3, 8));
  EXPECT_EQ(group->status().last, Index{2});
  EXPECT_FALSE(log_disk_.groups().contains(kGroup) && log_disk_.groups().at(kGroup).removed);
}

// The topic is in neither image, so no delta names its replica.
TEST_F(ReplicasTest, AReplicaGoesWhenAnInstallPassesItsWholeLife) {
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  Recover(1, 1, std::move(recovered));
  const metadata::ConfigSet other{metadata::ConfigScope::kBroker, "", "log.retention.ms", "5000"};
  Apply(5, other);
  EXPECT_NE(manager_->Find(kGroup), nullptr);
  Apply(9, other);
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  EXPECT_EQ(replicas_->count(), 0U);
}

TEST_F(ReplicasTest, AReplicaFollowsTheConfigsOfBrokersAndOfItsTopic) {
  using metadata::ConfigScope;
  Recover(1, 1, {});
  ApplyTopicCreated();
  const ReplicaLog& log = replicas_->FindGroup(kGroup)->log();
  Apply(7, metadata::ConfigSet{ConfigScope::kBroker, "", "log.retention.ms", "5000"});
  EXPECT_EQ(log.settings().retention_ms, 5000);
  Apply(8, metadata::ConfigSet{ConfigScope::kTopic, "t", "retention.ms", "7000"});
  EXPECT_EQ(log.settings().retention_ms, 7000);
  Apply(9, metadata::ConfigSet{ConfigScope::kBroker, "", "producer.id.expiration.ms", "60000"});
  EXPECT_EQ(log.environment().producer_expiration_ms, 60000);
}

TEST_F(ReplicasTest, AFencedReplicaIsNotFoundedAgainByItsOwnRecord) {
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.fenced[kGroup] = {Incarnation{6}, "damaged"};
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

// A damaged group commit held all that the journal knew of the group.
TEST_F(ReplicasTest, AReplicaOfWhichOnlyItsDamageIsKnownIsNotFoundedAgain) {
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.verdict.damages.push_back({.groups = {kGroup}, .what = "a record's checksum is wrong"});
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

// The store says that the record which placed the replica was carried out (SAFETY A3).
TEST_F(ReplicasTest, AReplicaWhoseDataIsGoneIsNotFoundedAgain) {
  ApplyTopicCreated();
  Recover(1, 1, {.carried_out = Index{6}, .metadata_last = Index{6}});
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

TEST_F(ReplicasTest, AReplicaThatWasNotMadeYetIsMade) {
  ApplyTopicCreated();
  Recover(1, 1, {.carried_out = Index{5}, .metadata_last = Index{6}});
  EXPECT_NE(manager_->Find(kGroup), nullptr);
  EXPECT_FALSE(replicas_->fenced().contains(kGroup));
}

TEST_F(ReplicasTest, ALaterIncarnationEndsTheFence) {
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.fenced[kGroup] = {Incarnation{6}, "damaged"};
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::MembershipWished{
               .group = kGroup,
               .voters = {{BrokerId{1}, metadata::kPlacedHere}, Replica(2, 6), Replica(3, 6)}});
  ASSERT_NE(manager_->Find(kGroup), nullptr);
  EXPECT_EQ(manager_->Find(kGroup)->self(), Replica(1, 7));
  EXPECT_TRUE(replicas_->fenced().empty());
}

// Its data went because the cluster had confirmed that it leaves; the store's image was older.
TEST_F(ReplicasTest, AReplicaThatLeftBeforeTheCrashIsFencedNoMore) {
  RecoveredReplicas recovered{.metadata_last = Index{8}};
  recovered.fenced[kGroup] = {Incarnation{6}, "its data is gone"};
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::MembershipWished{.group = kGroup, .voters = {Replica(2, 6), Replica(3, 6)}});
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
  Apply(8, metadata::MembershipDone{.group = kGroup, .metadata_index = 7});
  EXPECT_TRUE(replicas_->fenced().empty());
}

TEST_F(ReplicasTest, ADeletedPartitionIsFencedNoMore) {
  RecoveredReplicas recovered{.metadata_last = Index{7}};
  recovered.fenced[kGroup] = {Incarnation{6}, "damaged"};
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  EXPECT_TRUE(replicas_->fenced().empty());
}

TEST_F(ReplicasTest, AHiddenTopicKeepsItsReplicaAndNoFetchWaitsThere) {
  struct Fetch final : Waiter {
    void OnAppended(std::uint64_t) override {}
    void OnChanged() override { woken = true; }
    bool woken = false;
  } fetch;
  Apply(5, metadata::FormatVersionSet{.version = metadata::kFormatVersion});
  Recover(1, 1, {});
  ApplyTopicCreated();
  Partition* partition = replicas_->Find(Directory(100), 0);
  ASSERT_NE(partition, nullptr);
  partition->waiters().Join(fetch);
  Apply(7, metadata::TopicHidden{.topic = Directory(100)});
  EXPECT_TRUE(fetch.woken);
  EXPECT_EQ(replicas_->Find(Directory(100), 0), nullptr);
  EXPECT_EQ(replicas_->FindStored(Directory(100), 0), partition);
}

// A Fetch that is answered for one partition goes on to its next one, which may have been freed.
TEST_F(ReplicasTest, WhoIsWokenByAStopFindsNoReplica) {
  struct Fetch final : Waiter {
    void OnAppended(std::uint64_t) override {}
    void OnChanged() override { found = replicas->Find(Directory(100), 0); }
    Replicas* replicas = nullptr;
    std::optional<Partition*> found;
  } fetch;
  Recover(1, 1, {});
  ApplyTopicCreated();
  fetch.replicas = &*replicas_;
  replicas_->Find(Directory(100), 0)->waiters().Join(fetch);
  replicas_->Stop();
  EXPECT_EQ(fetch.found, std::optional<Partition*>(nullptr));
}

// Safety rule C10: clients may know the name with the epochs of a successor.
TEST_F(ReplicasTest, AnUndeletedTopicIsLedAboveTheFloorOfItsName) {
  Apply(5, metadata::FormatVersionSet{.version = metadata::kFormatVersion});
  Recover(1, 1, {});
  Apply(6, metadata::TopicCreated{
               .name = "t",
               .topic = Directory(100),
               .partitions = {{.group = kGroup, .replicas = {{{1}, metadata::kPlacedHere}}}}});
  Apply(7, metadata::TopicHidden{.topic = Directory(100), .epoch_floor = Term{40}});
  ASSERT_EQ(manager_->Find(kGroup)->status().leader_epoch, Term{1});
  Apply(8, metadata::TopicUndeleted{.topic = Directory(100)});
  const PartitionStatus status = replicas_->Find(Directory(100), 0)->Status();
  EXPECT_TRUE(status.leads);
  EXPECT_EQ(status.leader_epoch, 41);
}

// A replica whose only batch is committed, and in the journal alone.
RecoveredReplicas WithBatchInJournal() {
  wal::RecordBuilder builder({});
  builder.Add({.value = "x"});
  Slice batch = builder.Build();
  wal::StampBatch(batch.mutable_bytes(), 0, 3);
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  recovered.journal[kGroup].hard_state->commit = Index{2};
  recovered.journal[kGroup].entries[1].type = raft::EntryType::kData;
  recovered.journal[kGroup].entries[1].payload = batch;
  return recovered;
}

// What is under way in a folder would bring it back.
TEST_F(ReplicasTest, ATopicThatIsDeletedWhileItsFilesAreMadeLeavesNoFolder) {
  Recover(1, 1, WithBatchInJournal());
  ApplyTopicCreated();
  const auto folder_is_there = [this] {
    std::optional<bool> there;
    files_.List("t-0", [&](const Result<std::vector<DirEntry>>& found) { there = !!found; });
    while (!there) scheduler_.RunFor(std::chrono::microseconds(10));
    return *there;
  };
  ASSERT_FALSE(folder_is_there());
  manager_->Find(kGroup)->applied().Checkpoint([](const auto&) {});
  while (!folder_is_there()) continue;
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  scheduler_.RunFor(std::chrono::seconds(10));
  EXPECT_FALSE(folder_is_there());
}

// The start has listed the folders, and still removes leftovers when a replica makes its own.
class SlowStartTest : public ReplicasTest {
 protected:
  void SetUp() override {
    for (std::uint32_t id = 100; id < 200; ++id)
      disk_.WriteAll(wal::DeletedDirectory("old-0", GroupId{id}) + "/file", "x");
    disk_.SetDelays(std::chrono::milliseconds(10), {});
    ApplyTopicCreated();
    Recover(1, 1, WithBatchInJournal());
    bool checkpointed = false;
    manager_->Find(kGroup)->applied().Checkpoint([&](const auto&) { checkpointed = true; });
    ASSERT_TRUE(scheduler_.RunUntilTrue([&] { return checkpointed; }, std::chrono::seconds(1)));
    ASSERT_TRUE(disk_.ReadAll("t-0/00000000000000000000.log"));
    ASSERT_TRUE(disk_.ReadAll(wal::DeletedDirectory("old-0", GroupId{199}) + "/file"));
  }
};

TEST_F(SlowStartTest, AFolderThatIsMadeMeanwhileFencesNobody) {
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(replicas_->fenced().empty());
}

TEST_F(SlowStartTest, AFolderThatIsGoneFencesItsReplica) {
  files_.RemoveAll("t-0", [](const Status&) {});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

wal::Manifest ManifestOf(raft::ReplicaId self, Index applied) {
  raft::ReplicaRecord record{.self = self, .hard_state = {.term = Term{3}, .commit = applied}};
  record.start = {applied, Term{3}, {.voters = {Replica(1, 6), Replica(2, 6), Replica(3, 6)}}};
  return {.group = kGroup,
          .incarnation = self.incarnation,
          .directory = "t-0",
          .applied = applied,
          .applied_term = Term{3},
          .replica = raft::EncodeReplicaRecord(record)};
}

// Records 6 and 7 made and deleted an earlier topic of its name.
TEST_F(ReplicasTest, ReplayedRecordsLeaveTheFolderOfAReplicaThatAwaitsFiles) {
  constexpr GroupId kLater{2};
  RecoveredReplicas recovered{.metadata_last = Index{8}};
  recovered.manifests[kLater] = ManifestOf(Replica(1, 8), Index{10});
  recovered.manifests[kLater].group = kLater;
  recovered.verdict.damages.push_back({.groups = {kLater}, .in_segment = true});
  disk_.WriteAll("t-0/00000000000000000000.log", "records");
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  EXPECT_TRUE(disk_.ReadAll("t-0/00000000000000000000.log"));
  EXPECT_TRUE(replicas_->fenced().contains(kLater));
  EXPECT_FALSE(kv_.Get(FencedKey(kLater)).value());
}

TEST_F(ReplicasTest, AReplacedReplicaThatComesBackLeavesTheFenceOfItsSuccessor) {
  ApplyTopicCreated();
  RecoveredReplicas recovered{.carried_out = Index{6}, .metadata_last = Index{6}};
  recovered.manifests[kGroup] = ManifestOf(Replica(1, 5), Index{10});
  Recover(1, 1, std::move(recovered));
  EXPECT_EQ(replicas_->FindGroup(kGroup), nullptr);
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

// The replica was fenced, and the next one was created; then the power went before the store's
// deletes were durable (SAFETY A4).
TEST_F(ReplicasTest, TheIncarnationDecidesBetweenAnEarlierManifestAndALaterBeginning) {
  RecoveredReplicas recovered{.metadata_last = Index{7}};
  recovered.manifests[kGroup] = ManifestOf(Replica(1, 6), Index{10});
  recovered.fenced[kGroup] = {Incarnation{6}, "damaged"};
  recovered.journal[kGroup].created = raft::Created{.self = Replica(1, 7)};
  Recover(1, 1, std::move(recovered));
  const raft::Group* group = manager_->Find(kGroup);
  ASSERT_NE(group, nullptr);
  EXPECT_EQ(group->self(), Replica(1, 7));
  EXPECT_EQ(group->status().last, Index{0});
  EXPECT_TRUE(group->status().membership.voters.empty()) << "it begins empty, as a learner";
  EXPECT_TRUE(replicas_->fenced().empty());
}

TEST_F(ReplicasTest, TheManifestOfTheSameLifeDecides) {
  RecoveredReplicas recovered{.metadata_last = Index{7}};
  recovered.manifests[kGroup] = ManifestOf(Replica(1, 6), Index{1});
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  Recover(1, 1, std::move(recovered));
  const raft::Group* group = manager_->Find(kGroup);
  ASSERT_NE(group, nullptr);
  EXPECT_EQ(group->status().applied, Index{1});
  EXPECT_EQ(group->status().last, Index{2});
}

TEST_F(ReplicasTest, AManifestOfALaterLifeThanTheJournalsIsFenced) {
  RecoveredReplicas recovered{.metadata_last = Index{7}};
  recovered.manifests[kGroup] = ManifestOf(Replica(1, 7), Index{10});
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  Recover(1, 1, std::move(recovered));
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
}

// The topic was deleted and made again, and the power went before the image was stored.
TEST_F(ReplicasTest, ARecordThatIsAppliedAgainLeavesTheFolderOfALaterTopicAlone) {
  constexpr GroupId kNext{2};
  RecoveredReplicas recovered{.metadata_last = Index{8}};
  recovered.journal[kGroup].removed = true;
  recovered.journal[kNext] = WithEntries(Replica(1, 8));
  recovered.manifests[kNext] = ManifestOf(Replica(1, 8), Index{1});
  recovered.manifests[kNext].group = kNext;
  files_.CreateDir("t-0", [](const Status&) {});
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  scheduler_.RunFor(std::chrono::seconds(10));
  bool there = false;
  files_.List("t-0", [&](const Result<std::vector<DirEntry>>& found) { there = !!found; });
  Run();
  EXPECT_TRUE(there);
}

// What a fenced replica left in the journal is not its successor's.
TEST_F(ReplicasTest, TheSuccessorOfAFencedReplicaForgetsItsRecords) {
  store_.Append({.group = kGroup,
                 .created = raft::Created{.self = Replica(1, 6)},
                 .raft = {.entries = {{.index = Index{1}, .term = Term{3}}}}},
                [](Status) {});
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.fenced[kGroup] = {Incarnation{6}, "damaged"};
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  Apply(7, metadata::MembershipWished{
               .group = kGroup,
               .voters = {{BrokerId{1}, metadata::kPlacedHere}, Replica(2, 6), Replica(3, 6)}});
  const raft::RecoveredGroup& on_disk = log_disk_.groups().at(kGroup);
  ASSERT_TRUE(on_disk.created);
  EXPECT_EQ(on_disk.created->self, Replica(1, 7));
  EXPECT_TRUE(on_disk.entries.empty());
}

// The journal gives back what it was given; that a committed entry was damaged before does not end
// the process at each start, and the other replicas are there.
TEST_F(ReplicasTest, ADamagedCommittedEntryFencesItsReplicaAlone) {
  constexpr GroupId kOther{2};
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  for (GroupId id : {kGroup, kOther}) {
    recovered.journal[id] = WithEntries(Replica(1, 6));
    recovered.journal[id].hard_state->commit = Index{2};
  }
  recovered.journal[kGroup].entries[1].type = raft::EntryType::kData;
  recovered.journal[kGroup].entries[1].payload = Slice::CopyOf("no batch");
  Recover(1, 1, std::move(recovered));
  const raft::ReplicaId here[] = {{BrokerId{1}, metadata::kPlacedHere},
                                  {BrokerId{2}, metadata::kPlacedHere},
                                  {BrokerId{3}, metadata::kPlacedHere}};
  Apply(6, metadata::TopicCreated{.name = "t",
                                  .topic = Directory(100),
                                  .partitions = {{.group = kGroup, .replicas = {here, here + 3}},
                                                 {.group = kOther, .replicas = {here, here + 3}}}});
  EXPECT_TRUE(replicas_->fenced().contains(kGroup));
  EXPECT_EQ(manager_->Find(kGroup), nullptr);
  ASSERT_NE(manager_->Find(kOther), nullptr);
  EXPECT_EQ(manager_->Find(kOther)->status().applied, Index{2});
}

// The remedy for a damaged topic with one replica. A log that is not open fails every checkpoint.
TEST_F(ReplicasTest, ATopicIsMadeAgainInTheFolderOfAFencedReplica) {
  constexpr GroupId kNext{2};
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  recovered.journal[kGroup].hard_state->commit = Index{2};
  recovered.journal[kGroup].entries[1].type = raft::EntryType::kData;
  recovered.journal[kGroup].entries[1].payload = Slice::CopyOf("no batch");
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  ASSERT_TRUE(replicas_->fenced().contains(kGroup));
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  EXPECT_TRUE(log_disk_.groups().contains(kGroup) && log_disk_.groups().at(kGroup).removed);
  Apply(8, metadata::TopicCreated{
               .name = "t",
               .topic = Directory(101),
               .partitions = {{.group = kNext, .replicas = {{{1}, metadata::kPlacedHere}}}}});
  ASSERT_NE(replicas_->FindGroup(kNext), nullptr);
  EXPECT_EQ(replicas_->FindGroup(kNext)->log().directory(), "t-0");
  EXPECT_FALSE(WaitsForFolder(replicas_->FindGroup(kNext)->log().state()));
}

}  // namespace
}  // namespace kronika::broker::replicas_test
