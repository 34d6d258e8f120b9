// Survivor: a hold, a survey and a recovery wait for all shards, each of which has its own loop.
#include "broker/recovery/survivor.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "broker/recovery/plan.h"
#include "broker/shard/shard_gate.h"
#include "metadata/store/codec.h"
#include "metadata/store/state_machine.h"
#include "tests/unit/broker/replicas/replicas_fixture.h"

namespace kronika::broker::survivor_test {
namespace {

using replicas_test::Directory;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr BrokerId kSelf{1};

// A shard of a broker that has no peers.
struct LoneShard {
  LoneShard(SimScheduler& scheduler, SeededRng& random)
      : rng(random), network(scheduler, random), loop(scheduler) {
    groups.Start([](const Error&) {});
  }
  ~LoneShard() { loop.Kill(); }

  SeededRng& rng;
  raft::SimNetwork network;
  SimLoop loop;
  FakeGate gate{loop};
  FakeDisk disk{rng};
  FakeFiles files{disk, loop};
  FakeKvStore kv_store{rng};
  FakeKv kv{kv_store, loop};
  raft::FakeLogDisk log_disk;
  raft::FakeLogStore store{loop, log_disk};
  std::unique_ptr<raft::Transport> transport = network.Attach(kSelf, loop, 1);
  raft::GroupManager groups{{loop, *transport, store, rng, NullLog()}, kSelf, {}};
  std::shared_ptr<FolderOwners> folders = std::make_shared<FolderOwners>();
  Replicas replicas{{.loop = loop,
                     .files = files,
                     .kv = kv,
                     .groups = groups,
                     .log = NullLog(),
                     .gate = gate,
                     .self = kSelf,
                     .directory = Directory(1),
                     .folders = folders}};
  Mailbox::Ends ends;
  std::optional<ShardSurvivor> survivor;
};

// The main shard has only the metadata group. Even group ids lie on shard 1, and odd ones on 2.
class SurvivorOfShards : public testing::Test, private metadata::Observer {
 protected:
  SurvivorOfShards() {
    const auto founding =
        metadata::FoundingImage(Directory(99), {{.broker = kSelf, .directory = Directory(1)}});
    auto machine = std::make_unique<metadata::StateMachine>(
        metadata::StateMachine::Environment{main_.loop, main_.kv, NullLog()}, std::nullopt,
        founding);
    machine_ = machine.get();
    machine_->AddObserver(this);
    for (LoneShard& shard : shards_) {
      shard.ends = Mailbox::Connect(main_.loop, shard.loop, [] { return milliseconds(3); });
      const auto report = [this](const raft::Divergence& found) { survivor_->OnDiverged(found); };
      const ShardStorage storage{kSelf, shard.files, shard.kv, *shard.folders, NullLog()};
      shard.survivor.emplace(ShardSurvivor::Environment{shard.loop, shard.groups, shard.replicas,
                                                        storage,
                                                        CallAcross(*shard.ends.second, report)});
      auto plans = PlanStart({}, *founding, kSelf, Directory(1));
      shard.replicas.Recover(std::move(plans.front()), founding);
    }
    const raft::ReplicaId self{kSelf, Incarnation{}};
    const raft::Membership founders = founding->metadata_group.FoundingMembership();
    raft::GroupSpec spec{.id = kMetadataGroup,
                         .self = self,
                         .created = raft::Created{.self = self, .membership = founders}};
    spec.recovered.start.membership = founders;
    main_.groups.AddGroup(std::move(spec), std::move(machine));
    MakeSurvivor(std::nullopt);
    scheduler_.RunFor(seconds(5));
    Commit(metadata::FormatVersionSet{.version = metadata::kFormatVersion});
    for (std::uint8_t group = 1; group <= 3; ++group) CreateTopic(group);
  }

  void MakeSurvivor(std::optional<Hold> stored) {
    std::vector<Remote<ShardSurvivor>> parts;
    for (LoneShard& shard : shards_) parts.push_back(RemoteTo(*shard.ends.first, *shard.survivor));
    survivor_.emplace(Survivor::Environment{main_.loop, main_.kv, NullLog(), main_.groups,
                                            Sharded<ShardSurvivor>(map_, std::move(parts)),
                                            *machine_, guard_, self_, Directory(99)},
                      stored);
  }

  // It has one partition, with that group id.
  void CreateTopic(std::uint8_t group) {
    Commit(metadata::TopicCreated{
        .name = "t" + std::to_string(group),
        .topic = Directory(static_cast<std::uint8_t>(100 + group)),
        .partitions = {{.group = GroupId{group}, .replicas = {{kSelf, metadata::kPlacedHere}}}}});
  }

  void Commit(const metadata::Record& record) {
    ASSERT_TRUE(
        main_.groups.Find(kMetadataGroup)
            ->Propose(raft::EntryType::kData, Slice::CopyOf(metadata::EncodeRecords({record}))));
    Run();
  }

  // A shard sees only its own topics.
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override {
    for (ShardId id = 1; id < shards_.size(); ++id) {
      metadata::Delta own = delta;
      std::erase_if(own.groups, [&](const auto& change) {
        const auto& [before, after] = change;
        return map_.Of((after ? after : before).partition->group) != id;
      });
      shards_[id].ends.first->Send(
          [&shard = shards_[id], image, own] { shard.replicas.OnImage(image, own); });
    }
  }

  void Run() { scheduler_.RunFor(seconds(1)); }
  void AskForSurvey() {
    survey_.reset();
    survivor_->Describe([this](const Result<Survey>& survey) { survey_ = survey.value(); });
  }
  Callback<void> KeepOutcome() {
    outcome_.reset();
    return [this](Status outcome) { outcome_ = std::move(outcome); };
  }
  std::vector<std::uint32_t> SurveyedGroups() const {
    std::vector<std::uint32_t> out;
    for (const SurveyedReplica& replica : survey_.value().replicas)
      out.push_back(replica.group.value);
    return out;
  }
  // As a copy, so that every partition goes on alone.
  metadata::ImagePtr HoldAndPlan() {
    MakeSurvivor(Hold{.copy = true});
    survivor_->HoldFor(Generation{2}, KeepOutcome());
    Run();
    AskForSurvey();
    Run();
    return PlanRecovery({survey_.value()}, Generation{2}, rng_).value().image;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  std::array<LoneShard, 3> shards_{{{scheduler_, rng_}, {scheduler_, rng_}, {scheduler_, rng_}}};
  LoneShard& main_ = shards_[kMainShard];
  metadata::StateMachine* machine_ = nullptr;
  const ShardMap map_{shards_.size(), [this] { return machine_->image(); }};
  PeerMemory memory_{main_.loop, main_.kv, NullLog()};
  PeerGuard guard_{
      {}, memory_, [](const auto&) { return Status(); }, [](BrokerId) { return false; }};
  const metadata::BrokerRegistered self_{.broker = kSelf, .directory = Directory(1)};
  std::optional<Survivor> survivor_;
  std::optional<Survey> survey_;
  std::optional<Status> outcome_;
};

TEST_F(SurvivorOfShards, AShardThatMeetsAnotherHistoryFreezesInThatTurnAndTheOthersFollow) {
  LoneShard& shard = shards_[2];
  PermitLease lease{.given_at = shard.loop.Now(), .until = shard.loop.Now() + seconds(3)};
  ShardGate gate(shard.loop, {*shard.ends.second, nullptr}, lease,
                 [&shard] { return shard.survivor->frozen(); });
  ASSERT_TRUE(gate.Check());
  shard.groups.turns().Diverged({.group = GroupId{1}, .peer = BrokerId{2}, .peer_leads = true});
  EXPECT_TRUE(shard.groups.Find(GroupId{1})->silent());
  EXPECT_FALSE(gate.Check());
  EXPECT_FALSE(survivor_->held());
  Run();
  EXPECT_TRUE(survivor_->HasOtherHistory());
  EXPECT_TRUE(main_.groups.Find(kMetadataGroup)->silent());
  EXPECT_TRUE(shards_[1].groups.Find(GroupId{2})->silent());
}

TEST_F(SurvivorOfShards, AHoldSucceedsOnlyAfterAllShardsHaveFrozen) {
  shards_[1].loop.Pause();
  survivor_->HoldFor(Generation{2}, KeepOutcome());
  Run();
  EXPECT_FALSE(outcome_.has_value());
  shards_[1].loop.Resume();
  Run();
  EXPECT_TRUE(outcome_.value());
  EXPECT_TRUE(shards_[1].groups.Find(GroupId{2})->silent());
}

TEST_F(SurvivorOfShards, ASurveyThatShowsTheHoldHasNoAnswerFromBeforeIt) {
  shards_[2].loop.Pause();
  AskForSurvey();
  CreateTopic(4);
  survivor_->HoldFor(Generation{2}, KeepOutcome());
  shards_[2].loop.Resume();
  Run();
  EXPECT_TRUE(survey_.value().hold);
  EXPECT_EQ(SurveyedGroups(), (std::vector<std::uint32_t>{0, 1, 2, 3, 4}));
}

TEST_F(SurvivorOfShards, TheMetadataIsInstalledOnlyAfterAllShardsHaveMadeTheirChangesDurable) {
  const metadata::ImagePtr first = HoldAndPlan();
  shards_[1].store.SetSyncDelay(milliseconds(1500));
  survivor_->Begin(first, KeepOutcome());
  Run();
  EXPECT_EQ(shards_[2].groups.Find(GroupId{1})->status().term, first->epoch_floor);
  EXPECT_EQ(machine_->image()->generation, Generation{1});
  scheduler_.RunFor(seconds(5));
  EXPECT_TRUE(outcome_.value());
  EXPECT_EQ(machine_->image()->generation, Generation{2});
  for (const LoneShard& shard : shards_) EXPECT_FALSE(shard.survivor->frozen());
}

TEST_F(SurvivorOfShards, APlanThatDoesNotFitOneShardChangesNoOther) {
  const metadata::ImagePtr first = HoldAndPlan();
  shards_[1].replicas.RemoveAll();
  survivor_->Begin(first, KeepOutcome());
  Run();
  ASSERT_FALSE(outcome_.value());
  EXPECT_EQ(outcome_->error().code, ErrorCode::kInvalidArgument);
  EXPECT_LT(shards_[2].groups.Find(GroupId{1})->status().term, first->epoch_floor);
  AskForSurvey();
  Run();
  EXPECT_FALSE(survey_.value().hold.value().begun);
}

}  // namespace
}  // namespace kronika::broker::survivor_test
