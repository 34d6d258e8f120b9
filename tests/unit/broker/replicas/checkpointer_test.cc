// Checkpointer: a real journal, a store, and groups of one voter whose state answers as it is told.
#include "broker/replicas/checkpointer.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/fake/fake_kv.h"
#include "broker/model/store_keys.h"
#include "raft/fake/fake_transport.h"
#include "raft/group/journal_log_store.h"
#include "raft/group_walk.h"
#include "tests/support/cpp/no_machine.h"
#include "tests/unit/wal/journal/journal_world.h"

namespace kronika::broker::checkpointer_test {
namespace {

constexpr BrokerId kSelf{1};
constexpr std::size_t kAtOnce = 12;

class SomeState final : public raft::NoMachine {
 public:
  explicit SomeState(const bool& fails) : fails_(fails) {}
  void Checkpoint(raft::CheckpointPoint, Done<KvBatch> done) override {
    if (fails_) return done(Fail(ErrorCode::kUnavailable, "the log is not open"));
    if (held_ != nullptr) return void(*held_ = std::move(done));
    done(KvBatch{});
  }
  // The test gives the answer.
  void HoldIn(Done<KvBatch>& held) { held_ = &held; }

 private:
  const bool& fails_;
  Done<KvBatch>* held_ = nullptr;
};

class CheckpointerTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.Open());
    store_ = std::make_unique<raft::JournalLogStore>(world_.journal());
    network_ = std::make_unique<raft::SimNetwork>(world_.scheduler(), world_.rng());
    loop_ = std::make_unique<SimLoop>(world_.scheduler());
    transport_ = network_->Attach(kSelf, *loop_, 1);
    groups_ = std::make_unique<raft::GroupManager>(
        raft::ManagerEnvironment{*loop_, *transport_, *store_, world_.rng(), NullLog()}, kSelf,
        raft::ManagerOptions{});
    groups_->Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
    kv_ = std::make_unique<FakeKv>(kept_, *loop_);
    const auto on_capture = [this](GroupId) -> Thunk {
      return [this] { unsynced_when_told_.push_back(kept_.unsynced_batches()); };
    };
    checkpointer_ = std::make_unique<Checkpointer>(
        Checkpointer::Environment{
            .loop = *loop_,
            .kv = *kv_,
            .journal = world_.journal(),
            .groups = *groups_,
            .log = NullLog(),
            .creations_pending = [this] { return removal_pending_; },
            .on_capture = on_capture,
            .segment_descriptors = kAtOnce * 6,
            .is_blocked = [this](GroupId group) { return group == blocked_; }},
        wal::CheckpointMark{});
  }
  void TearDown() override {
    loop_->Kill();
    checkpointer_.reset();
    groups_.reset();
  }

  raft::Group& Found(GroupId id, const bool& fails, Incarnation incarnation = {}) {
    const raft::ReplicaId self{kSelf, incarnation};
    const raft::Membership members{.voters = {self}};
    raft::GroupSpec spec{
        .id = id, .self = self, .created = raft::Created{.self = self, .membership = members}};
    spec.recovered.start.membership = members;
    groups_->AddGroup(std::move(spec), std::make_unique<SomeState>(fails));
    raft::Group& group = *groups_->Find(id);
    EXPECT_TRUE(world_.RunUntil([&] { return group.status().serving; }));
    EXPECT_TRUE(group.Propose(raft::EntryType::kData, Slice::CopyOf("entry")));
    EXPECT_TRUE(world_.RunUntil([&] { return group.status().applied.value >= 2; }));
    return group;
  }
  Status Run(Checkpointer::Purpose purpose = Checkpointer::Purpose::kClosing) {
    return world_.Await([&](Done<void> done) { checkpointer_->Run(purpose, std::move(done)); });
  }

  std::vector<std::size_t> unsynced_when_told_;
  bool removal_pending_ = false;
  std::optional<GroupId> blocked_;
  wal::JournalWorld world_;
  FakeKvStore kept_{world_.rng()};
  std::unique_ptr<raft::JournalLogStore> store_;
  std::unique_ptr<raft::SimNetwork> network_;
  std::unique_ptr<SimLoop> loop_;
  std::unique_ptr<raft::Transport> transport_;
  std::unique_ptr<raft::GroupManager> groups_;
  std::unique_ptr<FakeKv> kv_;
  std::unique_ptr<Checkpointer> checkpointer_;
};

// What it captured of the other groups pins the journal until a pass that has them releases it, and
// nobody may write to them until then (kronika-sim cluster).
TEST_F(CheckpointerTest, APassThatIsGivenUpTakesItsGroupsAgain) {
  const bool never = false;
  bool fails = true;
  raft::Group& sound = Found(GroupId{1}, never);
  raft::Group& closed = Found(GroupId{2}, fails);
  EXPECT_FALSE(Run());
  EXPECT_TRUE(sound.applied().wrote_since_checkpoint());
  EXPECT_TRUE(closed.applied().wrote_since_checkpoint());
  fails = false;
  const Status again = Run();
  EXPECT_TRUE(again) << again.error().Describe();
  EXPECT_FALSE(sound.applied().wrote_since_checkpoint());
  EXPECT_FALSE(closed.applied().wrote_since_checkpoint());
}

// Safety rule A5. The mark lies behind the group's first record and its vote.
TEST_F(CheckpointerTest, AGroupThatIsPassedOverLosesNothingInAPowerCut) {
  const bool never = false;
  const bool always = true;
  blocked_ = GroupId{2};
  raft::Group& busy = Found(GroupId{1}, never);
  const Term term = Found(*blocked_, always).status().term;
  for (int round = 0; round < 80; ++round) {
    ASSERT_TRUE(busy.Propose(raft::EntryType::kData, Slice::CopyOf(std::string(20'000, 'x'))));
    world_.RunFor(std::chrono::seconds(1));
    if (world_.journal().WantsCheckpoint()) std::ignore = Run(Checkpointer::Purpose::kRoom);
  }
  const Index applied = busy.status().applied;
  TearDown();
  store_.reset();
  world_.Crash();
  ASSERT_TRUE(world_.Open({DecodeMark(kept_.pairs().at(std::string(kCheckpointKey))).value(),
                           {{GroupId{1}, applied}}}));
  EXPECT_FALSE(world_.group(1).created);
  const wal::RecoveredLog kept = world_.group(2);
  EXPECT_TRUE(kept.created);
  EXPECT_EQ(kept.hard_state.value_or(wal::JournalHardState()).term, term);
  EXPECT_EQ(kept.entries.size(), 2U);
}

TEST_F(CheckpointerTest, ACaptureThatWaitsForRoomIsPassedOverAndTakenAgainLater) {
  const bool never = false;
  Done<KvBatch> held;
  blocked_ = GroupId{1};
  dynamic_cast<SomeState&>(Found(*blocked_, never).applied().machine()).HoldIn(held);
  const Instant began = loop_->Now();
  ASSERT_TRUE(Run());
  EXPECT_LT(loop_->Now() - began, std::chrono::seconds(2));
  std::exchange(held, nullptr)(KvBatch{});
  world_.RunFor(std::chrono::seconds(1));
  EXPECT_GT(world_.journal().status().bytes_unreleased, 0U);
  EXPECT_TRUE(unsynced_when_told_.empty());

  blocked_.reset();
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  ASSERT_TRUE(world_.RunUntil([&] { return held != nullptr; }));
  held(KvBatch{});
  ASSERT_TRUE(world_.RunUntil([&] { return checkpointer_->counters().completed == 2; }));
  EXPECT_EQ(world_.journal().status().bytes_unreleased, 0U);
}

TEST_F(CheckpointerTest, PassesThatKeepFailingBlockAJournalThatRefuses) {
  bool fails = true;
  Found(GroupId{1}, fails);
  ASSERT_FALSE(Run());
  world_.RunFor(std::chrono::seconds(6));
  ASSERT_FALSE(Run());
  EXPECT_FALSE(checkpointer_->BlocksJournal());
  ASSERT_FALSE(world_.journal().Admit(1 << 30));
  EXPECT_TRUE(checkpointer_->BlocksJournal());
  EXPECT_EQ(checkpointer_->DescribeBlock(), "its checkpoints fail (the log is not open)");
  fails = false;
  ASSERT_TRUE(Run());
  EXPECT_FALSE(checkpointer_->BlocksJournal());
}

TEST_F(CheckpointerTest, AGroupThatIsBusyForAMomentIsWaitedFor) {
  const bool never = false;
  Done<KvBatch> held;
  raft::Group& busy = Found(GroupId{1}, never);
  dynamic_cast<SomeState&>(busy.applied().machine()).HoldIn(held);
  busy.applied().CheckpointBetween([](const Result<raft::Checkpointed>&) {});
  std::optional<Status> ended;
  checkpointer_->Run(Checkpointer::Purpose::kClosing,
                     [&](Status status) { ended = std::move(status); });
  world_.scheduler().RunFor(std::chrono::milliseconds(50));
  ASSERT_FALSE(ended);
  std::exchange(held, nullptr)(KvBatch{});
  ASSERT_TRUE(world_.RunUntil([&] { return held != nullptr; }));
  held(KvBatch{});
  ASSERT_TRUE(world_.RunUntil([&] { return ended.has_value(); }));
  EXPECT_EQ(ended, std::optional(Status{}));
}

TEST_F(CheckpointerTest, ALogIsToldOnlyOfAManifestThatIsDurable) {
  bool fails = true;
  Found(GroupId{1}, fails);
  ASSERT_FALSE(Run());
  fails = false;
  ASSERT_TRUE(Run());
  EXPECT_EQ(unsynced_when_told_, std::vector<std::size_t>{0});
}

TEST_F(CheckpointerTest, SegmentsThatTakeAMinuteHangUntilTheyAreWritten) {
  const bool never = false;
  Done<KvBatch> held;
  dynamic_cast<SomeState&>(Found(GroupId{1}, never).applied().machine()).HoldIn(held);
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  world_.scheduler().RunFor(std::chrono::seconds(59));
  EXPECT_GT(checkpointer_->Stalled(), std::chrono::seconds(58));
  std::exchange(held, nullptr)(KvBatch{});
  EXPECT_TRUE(world_.RunUntil([&] { return checkpointer_->counters().completed == 1; }));
  EXPECT_EQ(checkpointer_->Stalled(), Duration());
}

// The journal frees files by it, and after a power cut nothing else has what was in them.
TEST_F(CheckpointerTest, WhatTheJournalIsToldOfIsOnTheDisk) {
  const bool never = false;
  Found(GroupId{1}, never);
  ASSERT_TRUE(Run());
  EXPECT_TRUE(kept_.pairs().contains(kCheckpointKey));
  EXPECT_EQ(kept_.unsynced_batches(), 0U);
}

// The votes of the groups that it has not come to lie only in the journal, which a start reads from
// the mark on.
TEST_F(CheckpointerTest, APassThatMeetsAStopMarksNothing) {
  const bool never = false;
  constexpr std::uint32_t kGroups = kAtOnce + 1;
  for (std::uint32_t id = 1; id <= kGroups; ++id) Found(GroupId{id}, never);
  checkpointer_->Run(Checkpointer::Purpose::kRoom, [](const Status&) {});
  ASSERT_TRUE(world_.RunUntil([&] { return kept_.unsynced_batches() == kAtOnce; }));
  ASSERT_TRUE(groups_->Find(GroupId{kGroups})->applied().wrote_since_checkpoint());
  checkpointer_->Stop();
  for (std::uint32_t id = 1; id <= kGroups; ++id) groups_->CloseGroup(GroupId{id});
  world_.scheduler().RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(kept_.pairs().contains(kCheckpointKey));
}

TEST_F(CheckpointerTest, APassThatSkipsARemovedGroupWaitsUntilTheRemovalIsDurable) {
  const bool never = false;
  Found(GroupId{1}, never);
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  removal_pending_ = true;
  groups_->CloseGroup(GroupId{1});
  world_.scheduler().RunFor(std::chrono::milliseconds(900));
  EXPECT_FALSE(kept_.pairs().contains(kCheckpointKey));
  groups_->RemoveGroup(GroupId{1}, [this](const Status&) { removal_pending_ = false; });
  EXPECT_TRUE(world_.RunUntil([&] { return checkpointer_->counters().completed == 1; }));
}

// No segment has the entries of the replica that was made meanwhile.
TEST_F(CheckpointerTest, APassReleasesNothingOfASuccessor) {
  const bool never = false;
  Done<KvBatch> held;
  Found(GroupId{1}, never);
  dynamic_cast<SomeState&>(Found(GroupId{2}, never).applied().machine()).HoldIn(held);
  bool ended = false;
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [&](const Status&) { ended = true; });
  ASSERT_TRUE(world_.RunUntil([&] { return held && checkpointer_->counters().groups == 1; }));
  ASSERT_TRUE(
      world_.Await([&](Done<void> done) { groups_->RemoveGroup(GroupId{1}, std::move(done)); }));
  Found(GroupId{1}, never, Incarnation{1});
  held(KvBatch{});
  ASSERT_TRUE(world_.RunUntil([&] { return ended; }));
  EXPECT_GT(world_.journal().status().bytes_unreleased, 0U);
}

// A turn later the image may place a replica whose creation is not durable (SAFETY A3).
TEST_F(CheckpointerTest, TheMetadataIsCapturedInTheTurnThatFindsNoCreationPending) {
  const bool never = false;
  const raft::Group& metadata = Found(kMetadataGroup, never);
  Found(GroupId{1}, never);
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  EXPECT_FALSE(metadata.applied().wrote_since_checkpoint());
  ASSERT_TRUE(world_.RunUntil([&] { return checkpointer_->counters().completed == 1; }));
  EXPECT_EQ(checkpointer_->counters().groups, 2U);
}

TEST_F(CheckpointerTest, ATurnCapturesOneGroup) {
  const bool never = false;
  for (std::uint32_t id = 1; id <= 20; ++id) Found(GroupId{id}, never);
  const auto uncaptured = [this] {
    int out = 0;
    groups_->ForEach(
        [&](raft::Group& group) { out += group.applied().wrote_since_checkpoint() ? 1 : 0; });
    return out;
  };
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  for (int before = 20; checkpointer_->running(); world_.scheduler().Step()) {
    const int now = uncaptured();
    ASSERT_LE(std::exchange(before, now) - now, 1);
  }
  EXPECT_EQ(uncaptured(), 0);
  EXPECT_EQ(checkpointer_->counters().completed, 1U);
}

class CheckpointerOfMany : public CheckpointerTest {
 protected:
  CheckpointerOfMany() { world_.options().file_bytes = 16 << 20; }
};

class SpreadCheckpoint : public CheckpointerOfMany {
 protected:
  static constexpr std::uint32_t kGroups = 200;

  void SetUp() override {
    CheckpointerOfMany::SetUp();
    for (std::uint32_t id = 1; id <= kGroups; ++id) Found(GroupId{id}, never_);
    checkpointer_->Start();
    world_.scheduler().RunFor(Checkpointer::kPeriodMax - std::chrono::seconds(5));
  }

  const bool never_ = false;
};

TEST_F(SpreadCheckpoint, BeginsEarlyEnoughToEndInTime) {
  EXPECT_GT(checkpointer_->counters().groups, kGroups / 3);
  EXPECT_LT(checkpointer_->counters().groups, kGroups * 2 / 3);
  world_.scheduler().RunFor(std::chrono::seconds(5));
  EXPECT_EQ(checkpointer_->counters().completed, 1U);
}

TEST_F(SpreadCheckpoint, HurriesForTheCheckpointOfAShutdown) {
  const Instant asked = loop_->Now();
  EXPECT_TRUE(Run());
  EXPECT_LT(loop_->Now() - asked, std::chrono::milliseconds(300));
  EXPECT_EQ(checkpointer_->counters().completed, 2U);
}

TEST_F(SpreadCheckpoint, HurriesOnceTheJournalRefusesAnEntry) {
  ASSERT_FALSE(world_.journal().Admit(1 << 30));
  world_.scheduler().RunFor(std::chrono::milliseconds(300));
  EXPECT_EQ(checkpointer_->counters().completed, 1U);
}

TEST_F(SpreadCheckpoint, DoesNotHoldUpAShutdownWhileItHangs) {
  Done<KvBatch> held;
  dynamic_cast<SomeState&>(groups_->Find(GroupId{kGroups})->applied().machine()).HoldIn(held);
  const Status closing = Run();
  ASSERT_FALSE(closing);
  EXPECT_EQ(closing.error().code, ErrorCode::kBusy);
}

TEST_F(CheckpointerOfMany, MoreGroupsThanAStepHasAreAllReleased) {
  const bool never = false;
  constexpr std::uint32_t kGroups = raft::GroupWalk::kPerStep + 1;
  for (std::uint32_t id = 1; id <= kGroups; ++id) Found(GroupId{id}, never);
  ASSERT_TRUE(Run());
  EXPECT_EQ(world_.journal().status().bytes_unreleased, 0U);
  ASSERT_TRUE(groups_->Find(GroupId{kGroups})->Propose(raft::EntryType::kData, Slice::CopyOf("x")));
  world_.scheduler().RunFor(std::chrono::seconds(1));
  ASSERT_TRUE(Run());
  EXPECT_EQ(checkpointer_->counters().groups, kGroups + 1) << "only the last one again";
  EXPECT_EQ(world_.journal().status().bytes_unreleased, 0U);
}

// The store may not have forgotten its predecessor yet, and would forget this one's manifest.
TEST_F(CheckpointerTest, AGroupThatIsAddedAheadOfAPassIsLeftToTheNext) {
  const bool never = false;
  std::vector<Done<KvBatch>> held(kAtOnce);
  for (std::uint32_t id = 0; id < held.size(); ++id)
    dynamic_cast<SomeState&>(Found(GroupId{id + 1}, never).applied().machine()).HoldIn(held[id]);
  checkpointer_->Run(Checkpointer::Purpose::kClosing, [](const Status&) {});
  const raft::Group& added = Found(GroupId{100}, never);
  for (auto& answer : held) answer(KvBatch{});
  ASSERT_TRUE(world_.RunUntil([&] { return checkpointer_->counters().completed == 1; }));
  EXPECT_TRUE(added.applied().wrote_since_checkpoint());
}

// A topic of a few records a minute would have had no segment to roll, to compact or to dump for
// weeks.
TEST_F(CheckpointerTest, ALittleThatWasWrittenIsCheckpointedInTime) {
  const bool never = false;
  raft::Group& group = Found(GroupId{1}, never);
  checkpointer_->Start();
  world_.scheduler().RunFor(Checkpointer::kPeriodMax - std::chrono::seconds(1));
  EXPECT_EQ(checkpointer_->counters().completed, 0U);
  world_.scheduler().RunFor(std::chrono::seconds(2));
  EXPECT_EQ(checkpointer_->counters().completed, 1U);
  EXPECT_FALSE(group.applied().wrote_since_checkpoint());
  world_.scheduler().RunFor(Checkpointer::kPeriodMax * 2);
  EXPECT_EQ(checkpointer_->counters().completed, 1U) << "nothing was written since";
}

}  // namespace
}  // namespace kronika::broker::checkpointer_test
