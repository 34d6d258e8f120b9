// One replica of a partition over fakes; the test speaks for its followers.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/fake/fake_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/partition/machine/replica_machine.h"
#include "raft/fake/fake_log_store.h"
#include "tests/unit/broker/model/fake_gate.h"
#include "wal/record_builder.h"

namespace kronika::broker {

inline constexpr raft::ReplicaId kSelf{BrokerId{1}, Incarnation{6}};
inline constexpr raft::ReplicaId kSecond{BrokerId{2}, Incarnation{6}};
inline constexpr raft::ReplicaId kThird{BrokerId{3}, Incarnation{6}};
inline constexpr GroupId kGroup{1};

// Like a fetch session, it knows of its replica only what it has been notified of.
class ReadabilityWatch final : public Waiter {
 public:
  explicit ReadabilityWatch(Replica& replica) : replica_(replica) { replica.waiters().Join(*this); }
  void OnAppended(std::uint64_t) override {}
  void OnChanged() override { readable_ = replica_.Status().readable; }
  bool readable() const { return readable_; }

 private:
  Replica& replica_;
  bool readable_ = replica_.Status().readable;
};

class ReplicaTest : public testing::Test, public raft::GroupHost {
 public:
  void Send(raft::Group&, raft::Message message) override {
    if (message.read_context != 0) asked_ = message.read_context;
  }
  void MarkDirty(raft::Group&) override {
    loop_.Post([this] { group_->Process(); });
  }
  void InstallWanted(raft::Group&, raft::ReplicaId) override {}
  void StatusChanged(raft::Group&) override {}
  void LeadershipGained(const raft::Group&) override {}
  std::int64_t AgreedWallMs() const override { return loop_.WallNowMs(); }
  bool IsFirstLive(const raft::Group&) const override { return true; }
  void StoreFailed(const Error& error) override { ADD_FAILURE() << error.Describe(); }

 protected:
  std::unique_ptr<ReplicaMachine> Make(std::string directory,
                                       std::int32_t min_insync_replicas = 1) {
    return Make({.group = kGroup, .directory = std::move(directory)}, min_insync_replicas);
  }
  std::unique_ptr<ReplicaMachine> Make(wal::Manifest manifest,
                                       std::int32_t min_insync_replicas = 1) {
    return std::make_unique<ReplicaMachine>(Environment(), std::move(manifest),
                                            Settings(min_insync_replicas));
  }
  metadata::TopicSettings Settings(std::int32_t min_insync_replicas = 1) const {
    return {.min_insync_replicas = min_insync_replicas,
            .message_bytes_max = 1 << 20,
            .codec = codec_,
            .segment_bytes = 1 << 20,
            .segment_ms = 1'000'000,
            .index_interval_bytes = 4096};
  }
  PartitionEnvironmentPtr Environment() {
    return std::make_shared<PartitionEnvironment>(
        PartitionEnvironment{.loop = loop_,
                             .files = files_,
                             .kv = kv_,
                             .open_files = open_files_,
                             .tail_cache = tail_cache_,
                             .leader_states = leader_states_,
                             .log = NullLog(),
                             .counters = counters_,
                             .tick = std::chrono::milliseconds(50),
                             .fence = [this](GroupId, const Error& why) { fences_.push_back(why); },
                             .segments_failed = nullptr,
                             .disk = &reserve_,
                             .disk_is_full = [this](BrokerId) { return disks_are_full_; },
                             .batch_bytes_max =
                                 [this](BrokerId broker) {
                                   return journals_.try_emplace(broker, SIZE_MAX).first->second;
                                 },
                             .shares = share_environment_,
                             .tiering = tiering_,
                             .validator = validator_,
                             .dirs = dirs_});
  }
  wal::Manifest Checkpoint() {
    wal::Manifest out;
    group_->applied().Checkpoint([&](Result<raft::Checkpointed> made) {
      out = wal::DecodeManifest(AsBytes(*made.value().batch.ops.at(0).value)).value();
    });
    scheduler_.RunFor(std::chrono::seconds(1));
    return out;
  }
  // A replica that knows only the manifest and the segments, and does not lead.
  std::unique_ptr<ReplicaMachine> Open(wal::Manifest manifest) {
    auto out = Make(std::move(manifest));
    out->OpenLog();
    return out;
  }

  // A replica that knows these members and hears nobody.
  void Begin(const raft::Membership& members, std::int32_t min_insync_replicas = 1,
             std::unique_ptr<PartitionState> state = nullptr) {
    auto machine = Make("t-0", min_insync_replicas);
    machine_ = machine.get();
    partition_ = &machine->replica();
    raft::GroupSpec spec{.id = kGroup, .self = kSelf, .created = raft::Created{.self = kSelf}};
    spec.recovered.start.membership = spec.created->membership = members;
    group_ = std::make_shared<raft::Group>(
        raft::GroupEnvironment{loop_, store_, admission_, *this, rng_, {}}, std::move(spec),
        std::move(machine));
    machine_->log().Bind(*group_);
    if (state) machine_->KeepState({std::move(state), "state/"});
    machine_->OpenLog();
    group_->Start();
    Run();
  }

  // Leads with the votes and the first acknowledgement of the second replica.
  void Lead(std::int32_t min_insync_replicas, std::unique_ptr<PartitionState> state = nullptr) {
    Begin({.voters = {kSelf, kSecond, kThird}}, min_insync_replicas, std::move(state));
    Answer({.type = raft::MessageType::kPreVoteResponse, .from = kSecond});
    Answer({.type = raft::MessageType::kVoteResponse, .from = kSecond});
    Acknowledge(kSecond, 1);
    ASSERT_TRUE(partition_->Status().leads);
  }

  void Answer(raft::Message message) {
    message.to = kSelf;
    message.term = Term{1};
    group_->Step(std::move(message));
    Run();
  }

  void Acknowledge(raft::ReplicaId from, std::uint64_t index) {
    Answer({.type = raft::MessageType::kAppendResponse,
            .from = from,
            .log_index = Index{index},
            .hint_index = Index{index}});
  }

  using Answered = std::shared_ptr<std::optional<AppendResult>>;
  Answered Append(Slice batch, Acks acks = Acks::kAll) {
    auto result = std::make_shared<std::optional<AppendResult>>();
    partition_->Append({.batch = std::move(batch), .acks = acks, .produce_version = 9},
                       [result](AppendResult answer) { *result = std::move(answer); });
    return result;
  }
  Answered Produce(std::int32_t sequence = 0, Acks acks = Acks::kAll) {
    wal::RecordBuilder builder({.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
    builder.Add({.value = "x"});
    auto result = Append(builder.Build(), acks);
    Run();
    return result;
  }

  void Run() { scheduler_.RunFor(std::chrono::milliseconds(50)); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
  FakeDisk disk_{rng_};
  FakeFiles files_{disk_, loop_};
  static constexpr std::uint64_t kReserveBytes = 1 << 20;
  DiskReserve reserve_{loop_, files_, NullLog(), kReserveBytes};  // never low until it is started
  wal::TailCache tail_cache_{1 << 20};
  wal::OpenFiles open_files_{loop_, files_, 10};
  raft::LeaderStates leader_states_;
  PartitionCounters counters_;
  FakeKvStore kv_store_{rng_};
  FakeKv kv_{kv_store_, loop_};
  std::vector<Error> fences_;
  std::uint64_t asked_ = 0;  // the last round of a read
  raft::FakeLogDisk log_disk_;
  raft::FakeLogStore store_{loop_, log_disk_};
  raft::WriteAdmission admission_{store_, SIZE_MAX};
  std::map<BrokerId, std::optional<std::size_t>> journals_;  // the largest batch of each
  std::int8_t codec_ = -1;                                   // compression.type
  bool disks_are_full_ = false;                              // by what the leader hears
  ShareEnvironment* share_environment_ = nullptr;
  Tiering* tiering_ = nullptr;
  SchemaValidator* validator_ = nullptr;
  ReplicaDirs* dirs_ = nullptr;
  ReplicaMachine* machine_ = nullptr;
  Replica* partition_ = nullptr;
  std::shared_ptr<raft::Group> group_;
};

}  // namespace kronika::broker
