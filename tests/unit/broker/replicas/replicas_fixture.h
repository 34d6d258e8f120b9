// What the tests of Replicas share.
#pragma once

#include <gtest/gtest.h>

#include <optional>

#include "base/fake/fake_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/partition/machine/replica_machine.h"
#include "broker/replicas/replicas.h"
#include "metadata/image/delta.h"
#include "metadata/image/image.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"
#include "tests/unit/broker/model/fake_gate.h"

namespace kronika::broker::replicas_test {

inline constexpr GroupId kGroup{1};

inline Uuid Directory(std::uint8_t number) {
  Uuid out;
  out.bytes.back() = number;
  return out;
}

inline raft::ReplicaId Replica(std::int32_t broker, std::uint64_t incarnation) {
  return {BrokerId{broker}, Incarnation{incarnation}};
}

inline raft::RecoveredGroup WithEntries(raft::ReplicaId self) {
  raft::RecoveredGroup out{.created = raft::Created{.self = self}};
  out.hard_state = raft::HardState{.term = Term{3}};
  out.entries = {{.index = Index{1}, .term = Term{3}}, {.index = Index{2}, .term = Term{3}}};
  return out;
}

// One broker's replicas over fakes. The image is the one before any record, as after a crash
// before the first checkpoint.
class ReplicasTest : public testing::Test {
 protected:
  void Recover(std::int32_t self, std::uint8_t directory, RecoveredReplicas recovered) {
    manager_.emplace(
        raft::ManagerEnvironment{loop_, *transport_.emplace(network_.Attach({self}, loop_, 1)),
                                 store_, rng_, NullLog()},
        BrokerId{self}, manager_options_);
    replicas_.emplace(ReplicasEnvironment{.loop = loop_,
                                          .files = files_,
                                          .kv = kv_,
                                          .groups = *manager_,
                                          .log = NullLog(),
                                          .gate = gate_,
                                          .self = BrokerId{self},
                                          .directory = Directory(directory),
                                          .disk = &reserve_,
                                          .take_payloads = take_payloads_});
    auto plans = PlanStart(std::move(recovered), *image_, BrokerId{self}, Directory(directory),
                           {.shards = manager_options_.shards});
    replicas_->Recover(std::move(plans[manager_options_.shard]), image_);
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

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeGate gate_{loop_};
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
  raft::ManagerOptions manager_options_;
  std::optional<raft::GroupManager> manager_;
  std::optional<Replicas> replicas_;
};

}  // namespace kronika::broker::replicas_test
