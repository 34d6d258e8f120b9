// Replicas: what is made, kept and fenced when metadata records are applied again after a restart.
#include "broker/replicas/replicas.h"

#include <gtest/gtest.h>

#include <optional>

#include "base/fake/fake_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "metadata/image/delta.h"
#include "metadata/image/image.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"
#include "raft/group/replica_record.h"
#include "wal/record_builder.h"

namespace kronika::broker::replicas_test {
namespace {

constexpr GroupId kGroup{1};

Uuid Directory(std::uint8_t number) {
  Uuid out;
  out.bytes.back() = number;
  return out;
}

raft::ReplicaId Replica(std::int32_t broker, std::uint64_t incarnation) {
  return {BrokerId{broker}, Incarnation{incarnation}};
}

// One broker's replicas over fakes. The image is the one before any record, as after a crash
// before the first checkpoint.
class ReplicasTest : public testing::Test {
 protected:
  void Recover(std::int32_t self, std::uint8_t directory, RecoveredReplicas recovered) {
    manager_.emplace(
        raft::ManagerEnvironment{loop_, *transport_.emplace(network_.Attach({self}, loop_, 1)),
                                 store_, rng_, NullLog()},
        BrokerId{self}, raft::ManagerOptions{});
    replicas_.emplace(ReplicasEnvironment{.loop = loop_,
                                          .files = files_,
                                          .kv = kv_,
                                          .groups = *manager_,
                                          .log = NullLog(),
                                          .self = BrokerId{self},
                                          .directory = Directory(directory),
                                          .disk = &reserve_,
                                          .take_payloads = take_payloads_});
    replicas_->Recover(std::move(recovered), image_);
    Run();
  }

  void Apply(std::uint64_t index, metadata::Record record) {
    auto next = metadata::Apply(*image_, Index{index}, {std::move(record)});
    ASSERT_TRUE(next) << next.error().Describe();
    const auto before = std::exchange(image_, *next);
    if (replicas_) replicas_->OnImage(image_, metadata::Diff(*before, *image_));
    Run();
  }

  void ApplyTopicCreated() {
    const raft::ReplicaId here[] = {{BrokerId{1}, metadata::kPlacedHere},
                                    {BrokerId{2}, metadata::kPlacedHere},
                                    {BrokerId{3}, metadata::kPlacedHere}};
    Apply(6,
          metadata::TopicCreated{.name = "t",
                                 .topic = Directory(100),
                                 .partitions = {{.group = kGroup, .replicas = {here, here + 3}}}});
  }

  void Run() { scheduler_.RunFor(std::chrono::milliseconds(100)); }

  static raft::RecoveredGroup WithEntries(raft::ReplicaId self) {
    raft::RecoveredGroup out{.created = raft::Created{.self = self}};
    out.hard_state = raft::HardState{.term = Term{3}};
    out.entries = {{.index = Index{1}, .term = Term{3}}, {.index = Index{2}, .term = Term{3}}};
    return out;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  FakeFiles files_{disk_, loop_};
  DiskReserve reserve_{loop_, files_, NullLog(), 1 << 20};  // a test that needs it starts it
  TakePayloads take_payloads_;
  FakeKvStore kv_store_{rng_};
  FakeKv kv_{kv_store_, loop_};
  raft::SimNetwork network_{scheduler_, rng_};
  raft::FakeLogDisk log_disk_;
  raft::FakeLogStore store_{loop_, log_disk_};
  std::optional<std::unique_ptr<raft::Transport>> transport_;
  metadata::ImagePtr image_ =
      metadata::FoundingImage(Directory(99), {{.broker = {1}, .directory = Directory(1)},
                                              {.broker = {2}, .directory = Directory(2)},
                                              {.broker = {3}, .directory = Directory(3)}});
  std::optional<raft::GroupManager> manager_;
  std::optional<Replicas> replicas_;
};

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

// The first life stores entry 2. The second finds a reference for entry 3, which is not committed.
class WrittenAhead : public ReplicasTest {
 protected:
  static raft::Entry Batch(std::int64_t offset) {
    wal::RecordBuilder builder({.base_offset = offset, .leader_epoch = 3});
    builder.Add({.value = "x"});
    return {.index = {static_cast<std::uint64_t>(offset) + 2},
            .term = {3},
            .type = raft::EntryType::kData,
            .payload = builder.Build()};
  }
  void RestartWithReferenceInto(const std::string& path) {
    RecoveredReplicas recovered{.metadata_last = Index{6}};
    raft::RecoveredGroup& journal = recovered.journal[kGroup] = WithEntries(Replica(1, 6));
    journal.hard_state = raft::HardState{.term = {3}, .commit = {2}};
    journal.entries[1] = Batch(0);
    Recover(1, 1, recovered);
    ApplyTopicCreated();
    replicas_->FindGroup(kGroup)->log().MakeManifestDurable([](const Status&) {});
    Run();
    replicas_.reset();
    manager_.reset();
    transport_.reset();
    const std::string stored = kv_.Get(PartitionKey(kGroup))->value_or("");
    recovered.manifests[kGroup] = wal::DecodeManifest(AsBytes(stored)).value();
    const Slice batch = journal.entries.emplace_back(Batch(1)).payload;
    const std::string before = disk_.ReadAll(path).value_or("");
    disk_.WriteAll(path, before + std::string(batch.text()));
    journal.last_reference = {{3},
                              {path, static_cast<std::uint32_t>(before.size()),
                               static_cast<std::uint32_t>(batch.size())}};
    Recover(1, 1, std::move(recovered));
  }
};

TEST_F(WrittenAhead, AStoreThatDoesNotKnowTheSegmentFencesAndRemovesNothing) {
  const std::string path = "t-0/00000000000000000001.log";
  RestartWithReferenceInto(path);
  EXPECT_EQ(replicas_->FindGroup(kGroup), nullptr);
  EXPECT_TRUE(kv_.Get(FencedKey(kGroup)).value());
  EXPECT_TRUE(disk_.ReadAll(path));
}

TEST_F(WrittenAhead, ADiskThatIsShortOfRoomTakesNoRun) {
  RestartWithReferenceInto("t-0/00000000000000000000.log");
  const auto takes = [this] {
    const wal::PayloadRun run{.group = kGroup, .first = {3}, .last = {3}, .last_term = {3}};
    const bool taken = replicas_->FindGroup(kGroup)->ahead().Write(run, [](const auto&) {});
    Run();
    return taken;
  };
  takes();  // has the manifest stored
  EXPECT_TRUE(takes());
  disk_.SetCapacity(900'000);
  reserve_.Start();
  Run();
  EXPECT_FALSE(takes());
}

TEST_F(WrittenAhead, OnAFullDiskADeletedSegmentGoesOnceTheJournalHasItsLastBatches) {
  Done<void> taken;
  take_payloads_ = [&](GroupId, const std::vector<wal::JournalEntry>& entries, Done<void> done) {
    EXPECT_EQ(entries.at(0).payload.text(), Batch(1).payload.text());
    taken = std::move(done);
  };
  const std::string path = "t-0/00000000000000000000.log";
  RestartWithReferenceInto(path);
  disk_.SetCapacity(100'000);
  reserve_.Start();
  manager_->leader_states().Learn({.group = kGroup, .term = {4}, .leader = {2}, .log_start = 50});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(disk_.ReadAll(path));
  ASSERT_TRUE(taken);
  taken({});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_FALSE(disk_.ReadAll(path));
}

// What is under way in a folder would bring it back.
TEST_F(ReplicasTest, ATopicThatIsDeletedWhileItsFilesAreMadeLeavesNoFolder) {
  wal::RecordBuilder builder({});
  builder.Add({.value = "x"});
  Slice batch = builder.Build();
  wal::StampBatch(batch.mutable_bytes(), 0, 3);
  RecoveredReplicas recovered{.metadata_last = Index{6}};
  recovered.journal[kGroup] = WithEntries(Replica(1, 6));
  recovered.journal[kGroup].hard_state->commit = Index{2};
  recovered.journal[kGroup].entries[1].type = raft::EntryType::kData;
  recovered.journal[kGroup].entries[1].payload = batch;
  Recover(1, 1, std::move(recovered));
  ApplyTopicCreated();
  const auto folder_is_there = [this] {
    std::optional<bool> there;
    files_.List("t-0", [&](const Result<std::vector<DirEntry>>& found) { there = !!found; });
    while (!there) scheduler_.RunFor(std::chrono::microseconds(10));
    return *there;
  };
  ASSERT_FALSE(folder_is_there());
  manager_->Find(kGroup)->Checkpoint([](const auto&) {});
  while (!folder_is_there()) continue;
  Apply(7, metadata::TopicDeleted{.topic = Directory(100)});
  scheduler_.RunFor(std::chrono::seconds(10));
  EXPECT_FALSE(folder_is_there());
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
  EXPECT_EQ(replicas_->FindGroup(kNext)->directory(), "t-0");
  EXPECT_FALSE(replicas_->FindGroup(kNext)->waits_for_folder());
}

}  // namespace
}  // namespace kronika::broker::replicas_test
