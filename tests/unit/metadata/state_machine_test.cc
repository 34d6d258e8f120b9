// The metadata state machine over a store that forgets: images, checkpoints, restarts, installs.
#include "metadata/store/state_machine.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "metadata/store/change_steps.h"
#include "metadata/store/codec.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::state_machine_test {
namespace {

constexpr std::uint64_t kTerm = 3;

raft::Entry EntryOf(std::uint64_t index, const Records& records) {
  return {.index = {index},
          .term = {kTerm},
          .type = raft::EntryType::kData,
          .payload = Slice::CopyOf(EncodeRecords(records))};
}

// The entries of a small cluster's life: founding, three brokers, and a topic an entry from then
// on.
std::vector<raft::Entry> Life(std::size_t topics) {
  World world(3);
  std::vector<raft::Entry> entries = {
      EntryOf(1, FoundCluster(Image{}, TestUuid(200), world.voters))};
  auto add = [&](const Records& records) {
    entries.push_back(EntryOf(world.Must(records).value, records));
  };
  for (std::int32_t id = 1; id <= 3; ++id) add(*RegisterBroker(*world.image, Registration(id)));
  for (std::size_t topic = 0; topic < topics; ++topic) {
    const TopicRequest request{.name = "t" + std::to_string(topic),
                               .id = TestUuid(static_cast<std::uint8_t>(topic + 1)),
                               .partitions = 2};
    add(CreateTopics(world.View(), {&request, 1}).records);
  }
  return entries;
}

ImagePtr Founding() {
  return FoundingImage(TestUuid(200), World(3).voters);
}

class Recorder final : public Observer {
 public:
  void OnImage(const ImagePtr& image, const Delta& delta) override {
    images.push_back(image);
    topics += delta.topics.size();
  }
  std::vector<ImagePtr> images;
  std::size_t topics = 0;
};

class StateMachineTest : public ::testing::Test {
 protected:
  std::unique_ptr<StateMachine> Make(ImagePtr initial,
                                     const std::optional<StoredImage>& stored = std::nullopt) {
    const StateMachine::Environment environment{.loop = loop_, .kv = *kv_, .log = NullLog()};
    return std::make_unique<StateMachine>(environment, stored, std::move(initial));
  }
  std::unique_ptr<StateMachine> MakeJoiner() { return Make(std::make_shared<Image>()); }

  // Another life of the process: what the store holds is where it starts.
  std::unique_ptr<StateMachine> Restart() {
    kv_ = std::make_unique<FakeKv>(store_, loop_);
    auto loaded = StateMachine::Load(*kv_);
    EXPECT_TRUE(loaded) << loaded.error().Describe();
    return Make(Founding(), *loaded);
  }

  Result<KvBatch> Capture(StateMachine& machine) {
    const Index applied = machine.image()->applied;
    std::optional<Result<KvBatch>> captured;
    machine.Checkpoint({.applied = applied, .replica = std::to_string(applied.value)},
                       [&](auto batch) { captured = std::move(batch); });
    return Wait(captured);
  }

  void Checkpoint(StateMachine& machine) {
    auto batch = Capture(machine);
    ASSERT_TRUE(batch) << batch.error().Describe();
    kv_->Apply(std::move(*batch), Durability::kBuffered, [](Status) {});
  }

  // Runs the loop until `done` was called with a result.
  template <class T>
  Result<T> Wait(std::optional<Result<T>>& result) {
    EXPECT_TRUE(
        scheduler_.RunUntilTrue([&] { return result.has_value(); }, std::chrono::seconds(10)));
    return std::move(*result);
  }

  SeededRng rng_{7};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  std::unique_ptr<FakeKv> kv_ = std::make_unique<FakeKv>(store_, loop_);
};

TEST_F(StateMachineTest, EntriesBecomeImagesAndObserversSeeEach) {
  auto machine = Make(Founding());
  Recorder recorder;
  machine->AddObserver(&recorder);
  std::vector<bool> outcomes;
  machine->SetOutcomeHandler(
      [&](const raft::Entry&, const Status& status) { outcomes.push_back(status.has_value()); });
  const auto entries = Life(2);
  for (const auto& entry : entries) machine->Apply(entry);
  EXPECT_EQ(recorder.images.size(), entries.size());
  EXPECT_EQ(recorder.topics, 2u);
  EXPECT_EQ(recorder.images.back(), machine->image());
  // A void batch and an empty entry move the index; nobody is told of an image.
  machine->Apply(EntryOf(entries.size() + 1, {TopicDeleted{.topic = TestUuid(99)}}));
  machine->Apply({.index = {entries.size() + 2}, .term = {kTerm}, .type = raft::EntryType::kNoOp});
  EXPECT_EQ(machine->image()->applied.value, entries.size() + 2);
  EXPECT_EQ(recorder.images.size(), entries.size());
  EXPECT_EQ(outcomes, (std::vector<bool>{true, true, true, true, true, true, false}));
}

TEST_F(StateMachineTest, ARestartGoesOnWhereTheCheckpointEnded) {
  const auto entries = Life(6);
  auto machine = Make(Founding());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    machine->Apply(entries[i]);
    if (i == 6 || i == 8) Checkpoint(*machine);
  }
  const ImagePtr whole = machine->image();
  kv_ = std::make_unique<FakeKv>(store_, loop_);
  EXPECT_EQ((*StateMachine::Load(*kv_))->replica, "9");
  machine = Restart();
  EXPECT_EQ(machine->image()->applied, Index{9});
  // A group that begins below the image changes nothing until it is beyond it.
  for (std::size_t i = 7; i < entries.size(); ++i) machine->Apply(entries[i]);
  EXPECT_TRUE(machine->image()->SameContent(*whole));
  EXPECT_EQ(machine->image()->applied, whole->applied);
}

TEST_F(StateMachineTest, ALargeCheckpointIsOfTheImageThatItBeganWith) {
  auto machine = Make(Founding());
  for (const auto& entry : Life(0)) machine->Apply(entry);
  const auto create = [&](std::uint8_t topic, std::uint32_t first, std::uint32_t count) {
    TopicCreated record{.name = "t" + std::to_string(topic), .topic = TestUuid(topic)};
    for (std::uint32_t id = first; id < first + count; ++id)
      record.partitions.push_back({GroupId{id}, {{BrokerId{1}, kPlacedHere}}});
    machine->Apply(EntryOf(machine->image()->applied.value + 1, {record}));
  };
  constexpr std::uint32_t kLarge = 2 * ChangeSteps::kPerStep;
  create(1, 1, kLarge);
  const ImagePtr captured = machine->image();
  ASSERT_EQ(captured->groups.size(), kLarge);
  std::optional<Result<KvBatch>> batch;
  machine->Checkpoint({.applied = captured->applied}, [&](auto made) { batch = std::move(made); });
  scheduler_.Step();
  EXPECT_FALSE(batch.has_value());
  create(2, kLarge + 1, 1);
  kv_->Apply(Wait(batch).value(), Durability::kBuffered, [](Status) {});
  EXPECT_TRUE(StateMachine::Load(*kv_).value().value().image->SameContent(*captured));
  Checkpoint(*machine);
  EXPECT_EQ(StateMachine::Load(*kv_).value().value().image->groups.size(), kLarge + 1);
}

// The store had no room for a moment: the next batch holds what the lost one did.
TEST_F(StateMachineTest, ABatchThatTheStoreRefusedIsMadeUpForByTheNext) {
  const auto entries = Life(6);
  auto machine = Make(Founding());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    machine->Apply(entries[i]);
    if (i == 3) Checkpoint(*machine);
    if (i != 6) continue;
    ASSERT_TRUE(Capture(*machine));
    machine->CheckpointFailed();
  }
  Checkpoint(*machine);
  const auto loaded = StateMachine::Load(*kv_);
  ASSERT_TRUE(loaded && *loaded);
  EXPECT_TRUE((*loaded)->image->SameContent(*machine->image()));
}

// Safety rule A5: whatever suffix of unsynced checkpoints a power loss takes, what is left is the
// image of one index, with the replica record of that index. Seen to fail when a checkpoint leaves
// changes out.
TEST_F(StateMachineTest, AnySuffixOfCheckpointsMayBeLost) {
  const auto entries = Life(6);
  for (std::size_t lost = 0; lost <= entries.size(); ++lost) {
    SeededRng rng(lost);
    FakeKvStore store(rng);
    FakeKv kv(store, loop_);
    StateMachine machine({.loop = loop_, .kv = kv, .log = NullLog()}, std::nullopt, Founding());
    std::vector<ImagePtr> images = {machine.image()};
    for (const auto& entry : entries) {
      machine.Apply(entry);
      images.push_back(machine.image());
      kv.Apply(*Capture(machine), Durability::kBuffered, [](Status) {});
    }
    store.CrashLosing(lost);
    FakeKv after(store, loop_);
    const auto loaded = StateMachine::Load(after);
    ASSERT_TRUE(loaded) << loaded.error().Describe();
    const std::size_t left = entries.size() - lost;
    ASSERT_EQ(loaded->has_value(), left > 0);
    if (left > 0) {
      EXPECT_TRUE((*loaded)->image->SameContent(*images[left])) << lost;
      EXPECT_EQ((*loaded)->replica, std::to_string(left));
    }
  }
}

TEST_F(StateMachineTest, ACheckpointIsOfTheImageOrOfNothing) {
  auto machine = Make(Founding());
  machine->Apply(Life(0).front());
  std::optional<Result<KvBatch>> captured;
  machine->Checkpoint({.applied = Index{2}}, [&](auto batch) { captured = std::move(batch); });
  EXPECT_FALSE(captured) << "never inside the call";
  EXPECT_EQ(Wait(captured).error().code, ErrorCode::kUnavailable);
}

TEST_F(StateMachineTest, AnEntryOfALaterVersionStopsIt) {
  auto machine = Make(Founding());
  std::string failure;
  machine->SetFailureHandler([&](const Error& error) { failure = error.text; });
  const auto entries = Life(0);
  machine->Apply(entries[0]);
  machine->Apply(EntryOf(2, {FormatVersionSet{.version = kFormatVersion + 1}}));
  EXPECT_NE(failure.find("upgrade this broker"), std::string::npos);
  machine->Apply(EntryOf(3, {AllocateProducerIds(*machine->image(), {1})}));
  EXPECT_EQ(machine->image()->applied, Index{1});
  EXPECT_EQ(Capture(*machine).error().code, ErrorCode::kUnavailable);
}

class InstallTest : public StateMachineTest {
 protected:
  InstallTest() : leader_(Make(Founding())) {
    for (const auto& entry : Life(8)) leader_->Apply(entry);
    const auto applied = leader_->image()->applied;
    start_ = {.index = applied, .term = {kTerm}, .membership = {}};
  }

  std::vector<raft::InstallSource::Chunk> Chunks(std::size_t bytes_max) {
    std::optional<Result<std::unique_ptr<raft::InstallSource>>> opened;
    leader_->OpenInstallSource(start_, [&](auto source) { opened = std::move(source); });
    auto source = Wait(opened);
    EXPECT_TRUE(source);
    std::vector<raft::InstallSource::Chunk> chunks;
    while (true) {
      std::optional<Result<raft::InstallSource::Chunk>> next;
      (*source)->Next(bytes_max, [&](auto chunk) { next = std::move(chunk); });
      auto chunk = Wait(next);
      if (!chunk || chunk->header.empty()) return chunks;
      chunks.push_back(std::move(*chunk));
    }
  }

  Status Write(raft::InstallSink& sink, raft::InstallSource::Chunk chunk) {
    std::optional<Result<void>> written;
    sink.Write(std::move(chunk), [&](Status result) { written = result; });
    return Wait(written);
  }

  Result<std::string> Stage(StateMachine& follower,
                            const std::vector<raft::InstallSource::Chunk>& chunks) {
    auto sink = follower.OpenInstallSink(start_);
    for (const auto& chunk : chunks) {
      if (auto written = Write(*sink, chunk); !written) return std::unexpected(written.error());
    }
    std::optional<Result<std::string>> finished;
    sink->Finish([&](auto manifest) { finished = std::move(manifest); });
    return Wait(finished);
  }

  Status Adopt(StateMachine& follower) {
    std::optional<Result<void>> adopted;
    follower.AdoptInstall(start_, "", [&](Status result) { adopted = result; });
    return Wait(adopted);
  }

  std::unique_ptr<StateMachine> leader_;
  raft::LogStart start_;
};

TEST_F(InstallTest, TheFollowerHasTheLeadersImageAndItSurvives) {
  const auto chunks = Chunks(300);
  EXPECT_GT(chunks.size(), 3u);
  auto follower = MakeJoiner();
  Recorder recorder;
  follower->AddObserver(&recorder);
  ASSERT_TRUE(Stage(*follower, chunks));
  EXPECT_TRUE(recorder.images.empty()) << "nothing changes before the journal's word";
  ASSERT_TRUE(Adopt(*follower));
  EXPECT_TRUE(follower->image()->SameContent(*leader_->image()));
  EXPECT_EQ(recorder.topics, 8u);
  store_.CrashLosing(100);
  follower = Restart();
  EXPECT_TRUE(follower->image()->SameContent(*leader_->image()));
  for (const auto& [key, value] : store_.pairs())
    EXPECT_FALSE(key.starts_with(kStagedPrefix)) << key;
}

// Safety rule A8: a crash between the journal's record and the swap.
TEST_F(InstallTest, ACrashBeforeTheSwapIsMadeGoodAtStart) {
  auto follower = MakeJoiner();
  ASSERT_TRUE(Stage(*follower, Chunks(1000)));
  store_.CrashLosing(100);
  kv_ = std::make_unique<FakeKv>(store_, loop_);
  ASSERT_FALSE(StateMachine::Load(*kv_)->has_value());
  follower = MakeJoiner();
  ASSERT_TRUE(Adopt(*follower));
  EXPECT_TRUE(follower->image()->SameContent(*leader_->image()));
  ASSERT_TRUE(Adopt(*follower)) << "the journal's record may be read again at a later start";
}

// The swap is durable before anybody acts on the image: until the next checkpoint, which waits for
// that, the store says how far this broker had come (kronika-sim cluster, seeds 1, 24, 28, 44).
TEST_F(InstallTest, TheStoreKnowsUpToWhereItWasCarriedOut) {
  auto follower = Make(Founding());
  for (const auto& entry : Life(5)) follower->Apply(entry);
  Checkpoint(*follower);
  const Index before = follower->image()->applied;
  ASSERT_LT(before, start_.index);
  ASSERT_TRUE(Stage(*follower, Chunks(1000)));
  ASSERT_TRUE(Adopt(*follower));
  EXPECT_EQ(follower->carried_out(), before);
  follower = Restart();
  EXPECT_EQ(follower->image()->applied, start_.index);
  EXPECT_EQ(follower->carried_out(), before);
  Checkpoint(*follower);
  EXPECT_EQ(follower->carried_out(), start_.index);
  EXPECT_EQ(Restart()->carried_out(), start_.index);
}

// An older state is replaced whole: what the leader no longer has is gone from image and store.
TEST_F(InstallTest, WhatTheLeaderDeletedIsGone) {
  auto follower = Make(Founding());
  for (const auto& entry : Life(5)) follower->Apply(entry);
  Checkpoint(*follower);
  const ControllerView view{.image = *leader_->image(), .settings = {.delete_topic_grace_ms = 0}};
  const auto plan = DeleteTopics(view, std::vector<DeleteRequest>{{.name = "t1"}});
  leader_->Apply(EntryOf(start_.index.value + 1, plan.records));
  start_.index = start_.index + 1;
  ASSERT_TRUE(Stage(*follower, Chunks(1000)));
  ASSERT_TRUE(Adopt(*follower));
  EXPECT_FALSE(follower->image()->FindTopic("t1"));
  EXPECT_TRUE(Restart()->image()->SameContent(*leader_->image()));
}

TEST_F(InstallTest, DamagedOrMissingChunksAreRefused) {
  const auto chunks = Chunks(300);
  auto follower = MakeJoiner();
  auto damaged = chunks;
  Slice copy = Slice::CopyOf(damaged[1].payload[0].bytes());
  copy.mutable_bytes()[5] ^= std::byte{1};
  damaged[1].payload = {copy};
  EXPECT_EQ(Stage(*follower, damaged).error().code, ErrorCode::kCorruption);
  auto missing = chunks;
  missing.erase(missing.begin() + 1);
  EXPECT_EQ(Stage(*follower, missing).error().code, ErrorCode::kCorruption);
  auto cut = chunks;
  cut.pop_back();
  EXPECT_EQ(Stage(*follower, cut).error().code, ErrorCode::kCorruption);
  EXPECT_EQ(Adopt(*follower).error().code, ErrorCode::kNotFound);
}

}  // namespace
}  // namespace kronika::metadata::state_machine_test
