// Group: one driven replica over a fake log store: what reaches its state machine, and when.
#include "raft/group/group.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <vector>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "raft/fake/fake_log_store.h"
#include "raft/snapshot/install_sender.h"

namespace kronika::raft {
namespace {

constexpr ReplicaId kLeader{BrokerId{1}, Incarnation{}};
constexpr ReplicaId kSelf{BrokerId{2}, Incarnation{}};
constexpr ReplicaId kOther{BrokerId{3}, Incarnation{}};
constexpr std::size_t kEntryBytesMax = 1000;

// Notes what it is given; an install is adopted when the test says so.
class NotingMachine final : public StateMachine {
 public:
  void Checkpoint(CheckpointPoint, Done<KvBatch> done) override { capturing = std::move(done); }
  void Apply(const Entry& entry) override { applied.push_back(entry.index.value); }
  void OnStatus(const NodeStatus&) override {}
  void OnAdvance(const NodeStatus&) override {}
  void OpenInstallSource(LogStart, Done<std::unique_ptr<InstallSource>> done) override {
    opening.push_back(std::move(done));
  }
  std::unique_ptr<InstallSink> OpenInstallSink(LogStart) override { return nullptr; }
  void AdoptInstall(LogStart, std::string, Done<void> done) override { adopting = std::move(done); }

  std::vector<std::uint64_t> applied;
  std::deque<Done<std::unique_ptr<InstallSource>>> opening;
  Done<void> adopting;
  Done<KvBatch> capturing;
};

class GroupTest : public testing::Test, public GroupHost {
 public:
  void Send(Group&, Message message) override { sent_.push_back(std::move(message)); }
  void MarkDirty(Group&) override {
    loop_.Post([this] { group_->Process(); });
  }
  void InstallWanted(Group&, ReplicaId) override {}
  void StatusChanged(Group&) override {}
  void LeadershipGained(const Group&) override {}
  std::int64_t AgreedWallMs() const override { return loop_.WallNowMs(); }
  bool IsFirstLive(const Group&) const override { return false; }
  void StoreFailed(const Error& error) override { failure_ = error; }

 protected:
  void SetUp() override {
    const Membership members{.voters = {kLeader, kSelf, kOther}};
    GroupSpec spec{.id = GroupId{7}, .self = kSelf, .created = Created{.self = kSelf}};
    spec.recovered.start.membership = members;
    spec.created->membership = members;
    auto machine = std::make_unique<NotingMachine>();
    machine_ = machine.get();
    group_ = std::make_shared<Group>(GroupEnvironment{loop_, store_, admission_, *this, rng_, {}},
                                     std::move(spec), std::move(machine));
    group_->Start();
    Run();
  }

  void TearDown() override {
    EXPECT_EQ(failure_.has_value(), may_fail_) << (failure_ ? failure_->Describe() : "");
  }

  void Run() { scheduler_.RunFor(std::chrono::milliseconds(50)); }

  // Entries 1 to `last` of term 1, of which those up to `commit` are committed.
  void Append(std::uint64_t last, std::uint64_t commit) {
    Message message{.type = MessageType::kAppend,
                    .from = kLeader,
                    .to = kSelf,
                    .term = Term{1},
                    .commit = Index{commit}};
    for (std::uint64_t i = 1; i <= last; ++i) message.entries.push_back({Index{i}, Term{1}});
    group_->Step(std::move(message));
    Run();
  }

  void Beat(std::uint64_t commit) {
    group_->Step({.type = MessageType::kHeartbeat,
                  .from = kLeader,
                  .to = kSelf,
                  .term = Term{1},
                  .commit = Index{commit}});
    Run();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeLogDisk disk_;
  FakeLogStore store_{loop_, disk_, {.entry_bytes_max = kEntryBytesMax}};
  WriteAdmission admission_{store_, SIZE_MAX};
  std::vector<Message> sent_;
  std::optional<Error> failure_;
  bool may_fail_ = false;
  NotingMachine* machine_ = nullptr;
  std::shared_ptr<Group> group_;
};

class InstallSenderTest : public GroupTest {
 protected:
  // Chunks of these sizes, then the end.
  class Sizes final : public InstallSource {
   public:
    Sizes(Loop& loop, std::deque<std::size_t> sizes) : loop_(loop), sizes_(std::move(sizes)) {}
    const LogStart& start() const override { return start_; }
    void Next(std::size_t, Done<Chunk> done) override {
      Chunk chunk;
      if (!sizes_.empty()) {
        chunk = {"h", {Slice::Allocate(sizes_.front() - 1)}};
        sizes_.pop_front();
      }
      loop_.Post([chunk, done = std::move(done)]() mutable { done(chunk); });
    }

   private:
    Loop& loop_;
    LogStart start_;
    std::deque<std::size_t> sizes_;
  };

  void Begin(std::deque<std::size_t> sizes, ReplicaId to = kOther) {
    sender_.Begin(*group_, to);
    Run();
    machine_->opening.back()(std::make_unique<Sizes>(loop_, std::move(sizes)));
    Run();
  }
  void Answer(std::uint64_t sequence, std::uint32_t window = 0) {
    sender_.OnAnswer(kOther.broker, {.group = group_->id(),
                                     .to = chunks_.at(0).to,
                                     .install = chunks_.at(0).install,
                                     .sequence = sequence,
                                     .ok = true,
                                     .window = window});
    Run();
  }

  std::vector<InstallChunk> chunks_;
  bool awaited_ = true;
  InstallCounters counters_;
  InstallSender sender_{
      loop_,
      NullLog(),
      1,
      counters_,
      {.find = [this](GroupId) { return group_.get(); },
       .send = [this](BrokerId,
                      InstallChunk chunk) { return chunks_.push_back(std::move(chunk)), true; },
       .mark_dirty = [](Group&) {},
       .wait = [](const Group&, ReplicaId) { return Duration::zero(); },
       .awaited = [this](const Group&, ReplicaId) { return awaited_; },
       .written = [] { return std::uint64_t{0}; },
       .name = [](GroupId) { return "t-0"; }}};
};

TEST_F(InstallSenderTest, AsManyChunksAreInFlightAsTheReceiverNames) {
  Begin(std::deque<std::size_t>(100, 10));
  EXPECT_EQ(chunks_.size(), 1U);
  Answer(0, 8);
  EXPECT_EQ(chunks_.size(), 9U);
  Answer(1);
  EXPECT_EQ(chunks_.size(), 10U);
}

// The stream would drop it, in every attempt.
TEST_F(InstallSenderTest, AChunkBeyondTheBudgetGoesAlone) {
  Begin({10, 10, kInstallBytesInFlightMax + 1, 10});
  Answer(0, 8);
  EXPECT_EQ(chunks_.size(), 2U);
  Answer(1);
  EXPECT_EQ(chunks_.size(), 3U);
  Answer(2);
  EXPECT_TRUE(chunks_.back().last);
}

TEST_F(InstallSenderTest, ChunksWaitForTheRateUnlessTheReplicaIsAwaited) {
  awaited_ = false;
  sender_.SetRate(10);
  Begin(std::deque<std::size_t>(100, 1000));
  Answer(0, 8);
  scheduler_.RunFor(2 * kInstallPatience);
  EXPECT_EQ(chunks_.size(), 1U);
  EXPECT_EQ(counters_.failed, 0U) << "nobody owes an answer";
  ASSERT_EQ(sender_.CatchUps().size(), 1U);
  EXPECT_EQ(sender_.CatchUps()[0].partitions, 1U);
  awaited_ = true;
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(chunks_.size(), 9U);
  sender_.OnPeerLost(kOther.broker);
  EXPECT_TRUE(sender_.CatchUps().empty());
}

TEST_F(InstallSenderTest, AQueuedReplicaThatBecomesAwaitedPassesThePacedOnes) {
  awaited_ = false;
  sender_.SetRate(10);
  Begin(std::deque<std::size_t>(100, 1000));
  Answer(0, 8);
  for (std::uint64_t i = 1; i <= kInstallsPerPeerMax; ++i)
    sender_.Begin(*group_, {kOther.broker, kOther.incarnation + i});
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(counters_.started, kInstallsPerPeerMax);
  awaited_ = true;
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(counters_.started, kInstallsPerPeerMax + 1);
}

TEST_F(InstallSenderTest, LowPrioritySlowsOnlyLearners) {
  awaited_ = false;
  const auto chunks_to = [this](ReplicaId to, bool low) {
    sender_.SetLowPriority(group_->id(), low);
    Begin(std::deque<std::size_t>(100, kInstallChunkBytes), to);
    Answer(0, 8);
    sender_.OnPeerLost(to.broker);
    scheduler_.RunFor(std::chrono::minutes(1));
    return std::exchange(chunks_, {}).size();
  };
  const ReplicaId learner{.broker = kOther.broker, .incarnation = kOther.incarnation + 1};
  const std::size_t usual = chunks_to(learner, false);
  EXPECT_LT(chunks_to(learner, true), usual);
  EXPECT_EQ(chunks_to(kOther, true), usual);
}

TEST_F(InstallSenderTest, ASilentReceiverIsGivenUp) {
  Begin({10, 10, 10});
  Answer(0, 8);
  scheduler_.RunFor(kInstallPatience);
  EXPECT_EQ(counters_.failed, 1U);
}

TEST_F(InstallSenderTest, TheSourceOfAnEndedInstallDoesNotEndItsSuccessor) {
  sender_.Begin(*group_, kOther);
  Run();
  sender_.OnPeerLost(kOther.broker);
  sender_.Begin(*group_, kOther);
  ASSERT_EQ(counters_.failed, 1U);
  machine_->opening.front()(Fail(ErrorCode::kUnavailable, "too late"));
  EXPECT_EQ(counters_.failed, 1U);
}

TEST_F(GroupTest, ALogThatReachesBeyondAnInstallAppliesItsOwnEntries) {
  Append(6, 0);
  bool answered = false;
  group_->applied().AdoptInstall({Index{3}, Term{1}, {.voters = {kLeader, kSelf, kOther}}},
                                 "manifest",
                                 [&](const Status& status) { answered = status.has_value(); });
  Run();
  EXPECT_TRUE(answered);
  Beat(6);
  EXPECT_EQ(machine_->applied, (std::vector<std::uint64_t>{1, 2, 3, 4, 5, 6}));
}

TEST_F(GroupTest, NothingIsAppliedWhileAnInstallIsAdopted) {
  Append(3, 0);
  group_->applied().AdoptInstall({Index{5}, Term{1}, {.voters = {kLeader, kSelf, kOther}}},
                                 "manifest", [](const Status&) {});
  Run();
  ASSERT_TRUE(machine_->adopting);
  Beat(3);
  ASSERT_EQ(group_->status().commit, Index{3});
  machine_->adopting({});
  Run();
  EXPECT_TRUE(machine_->applied.empty());
  EXPECT_EQ(group_->status().applied, Index{5});
}

// Others may have committed what this replica is still writing (SAFETY A6).
TEST_F(GroupTest, WhatItsOwnLogDoesNotHaveYetIsNotApplied) {
  store_.SetSyncDelay(std::chrono::milliseconds(80));
  Append(3, 3);
  EXPECT_TRUE(machine_->applied.empty());
  Run();
  EXPECT_EQ(machine_->applied, (std::vector<std::uint64_t>{1, 2, 3}));
}

TEST_F(GroupTest, ANearlyFullDiskTakesWhatLeadsToAnEntryThatFreesIt) {
  admission_.SetDiskRoom([] { return DiskRoom::kNearlyFull; });
  Message append{.type = MessageType::kAppend, .from = kLeader, .to = kSelf, .term = Term{1}};
  for (std::uint64_t i = 1; i <= 5; ++i) {
    const EntryType type = i == 3 ? EntryType::kControl : EntryType::kData;
    append.entries.push_back({Index{i}, Term{1}, type});
  }
  group_->Step(append);
  Run();
  EXPECT_EQ(group_->status().last, Index{0}) << "no word of such an entry";
  append.hint_index = Index{3};
  group_->Step(append);
  Run();
  EXPECT_EQ(group_->status().last, Index{3}) << "and nothing behind it";
  append.log_index = Index{3};
  append.log_term = Term{1};
  append.entries.erase(append.entries.begin(), append.entries.begin() + 3);
  group_->Step(append);
  Run();
  EXPECT_EQ(group_->status().last, Index{3});
  admission_.SetDiskRoom(nullptr);
  group_->Step(append);
  Run();
  EXPECT_EQ(group_->status().last, Index{5});
}

// The log was taken in the turn in which an install of another leader's is complete: written behind
// the install's record, it would be what the journal goes on from.
TEST_F(GroupTest, WhatWasTakenBeforeAnInstallIsWrittenBeforeIt) {
  Append(10, 0);
  const Membership members{.voters = {kLeader, kSelf, kOther}};
  Message append{.type = MessageType::kAppend,
                 .from = kLeader,
                 .to = kSelf,
                 .term = Term{1},
                 .log_index = Index{10},
                 .log_term = Term{1},
                 .entries = {{Index{11}, Term{1}}, {Index{12}, Term{1}}}};
  group_->Step(append);
  group_->applied().AdoptInstall({Index{20}, Term{1}, members}, "manifest", [](Status) {});
  Run();
  machine_->adopting({});
  Run();
  append.log_index = Index{20};
  append.entries = {{Index{21}, Term{1}}};
  group_->Step(append);
  Run();
  const auto& entries = disk_.groups().at(GroupId{7}).entries;
  ASSERT_EQ(entries.size(), 1u);
  EXPECT_EQ(entries.front().index, Index{21});
}

// The record of an install may wait for room that only a checkpoint makes (kronika-sim cluster,
// seed 16 with tiny journals). What a checkpoint captured before is in the store before the swap;
// one that comes later has the installed state.
TEST_F(GroupTest, CheckpointsGoOnUntilTheRecordOfAnInstallIsDurable) {
  Append(3, 3);
  store_.SetSyncDelay(std::chrono::seconds(1));
  group_->applied().AdoptInstall({Index{20}, Term{1}, {.voters = {kLeader, kSelf, kOther}}},
                                 "manifest", [](Status) {});
  std::optional<Result<Checkpointed>> taken;
  const auto take = [&] {
    taken.reset();
    group_->applied().Checkpoint([&](auto result) { taken = std::move(result); });
    Run();
  };
  take();
  ASSERT_TRUE(machine_->capturing);
  scheduler_.RunFor(std::chrono::seconds(3));
  EXPECT_FALSE(machine_->adopting) << "the store does not have what was captured";
  EXPECT_TRUE(group_->applied().wrote_since_checkpoint());
  machine_->capturing(KvBatch{});
  ASSERT_TRUE(taken && *taken);
  EXPECT_EQ((*taken)->applied, Index{3});
  ASSERT_TRUE(machine_->adopting);
  take();
  ASSERT_TRUE(taken && !*taken);
  machine_->adopting({});
  Run();
  EXPECT_TRUE(group_->applied().wrote_since_checkpoint());
  take();
  machine_->capturing(KvBatch{});
  ASSERT_TRUE(taken && *taken);
  EXPECT_EQ((*taken)->applied, Index{20});
}

TEST_F(GroupTest, NoInstallReplacesThePayloadsOfEntriesThatStay) {
  Append(3, 1);
  const Membership voters{.voters = {kLeader, kSelf, kOther}};
  bool answered = false;
  group_->applied().AdoptInstall({Index{2}, Term{1}, voters}, "manifest",
                                 [&](const Status& status) { answered = status.has_value(); });
  Run();
  ASSERT_FALSE(machine_->adopting);
  EXPECT_TRUE(answered);
  group_->applied().AdoptInstall({Index{2}, Term{2}, voters}, "manifest", [](const Status&) {});
  Run();
  EXPECT_TRUE(machine_->adopting) << "no entry stays behind this one";
}

// A follower may learn of a commit when nothing more is written: the next checkpoint takes it.
TEST_F(GroupTest, WhatIsAppliedAfterACheckpointIsOfTheNext) {
  Append(3, 1);
  group_->applied().Checkpoint([](auto) {});
  Run();
  machine_->capturing(KvBatch{});
  EXPECT_FALSE(group_->applied().wrote_since_checkpoint());
  Beat(3);
  EXPECT_EQ(machine_->applied.size(), 3u);
  EXPECT_TRUE(group_->applied().wrote_since_checkpoint());
}

// The process has to end: the journal says that the state is installed, and it is not.
TEST_F(GroupTest, AnInstallThatIsRecordedAndCannotBeAdoptedIsAFailureOfTheStore) {
  may_fail_ = true;
  group_->applied().AdoptInstall({Index{20}, Term{1}, {.voters = {kLeader, kSelf, kOther}}},
                                 "manifest", [](Status) {});
  Run();
  machine_->adopting(Fail(ErrorCode::kIo, "the folder cannot be renamed"));
  Run();
  EXPECT_TRUE(machine_->applied.empty());
}

// Brokers may have journal files of different sizes.
TEST_F(GroupTest, AnEntryThatTheJournalCanNeverTakeIsRefused) {
  const Slice large = Slice::Allocate(kEntryBytesMax + 1, 1);
  group_->Step({.type = MessageType::kAppend,
                .from = kLeader,
                .to = kSelf,
                .term = Term{1},
                .entries = {{.index = Index{1}, .term = Term{1}, .payload = large}}});
  Run();
  EXPECT_EQ(group_->status().last, Index{});
  ASSERT_FALSE(sent_.empty());
  EXPECT_TRUE(sent_.back().reject && sent_.back().busy);
  const auto proposed = group_->Propose(EntryType::kData, large);
  ASSERT_FALSE(proposed);
  EXPECT_EQ(proposed.error().code, ErrorCode::kInvalidArgument);
}

TEST_F(GroupTest, AnInstallWhoseManifestTheJournalCanNeverTakeIsRefused) {
  std::optional<Status> adopted;
  group_->applied().AdoptInstall({Index{20}, Term{1}, {.voters = {kLeader, kSelf, kOther}}},
                                 std::string(kEntryBytesMax, 'm'),
                                 [&](Status status) { adopted = std::move(status); });
  Run();
  ASSERT_TRUE(adopted && !*adopted);
  EXPECT_FALSE(machine_->adopting);
  Append(2, 2);
  EXPECT_EQ(machine_->applied, (std::vector<std::uint64_t>{1, 2}));
}

}  // namespace
}  // namespace kronika::raft
