// Three brokers on a simulated network, with the parts that move leaderships.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/leadership/elections.h"
#include "broker/leadership/hand_over.h"
#include "broker/leadership/preferred_returns.h"
#include "broker/leadership/relief.h"
#include "broker/leadership/replica_walk.h"
#include "metadata/controller/broker_states.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"
#include "tests/support/cpp/log_lines.h"
#include "tests/support/cpp/no_machine.h"

namespace kronika::broker {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr int kPartitions = 6;
inline constexpr GroupId kTiered{1};
inline constexpr std::int64_t kInSyncTicks = 200;

// One topic; broker b is preferred for the partitions b-1, b+2, ...
inline metadata::ImagePtr ImageOfThreeBrokers(const Uuid& topic) {
  metadata::TopicCreated record{.name = "t", .topic = topic};
  for (int p = 0; p < kPartitions; ++p) {
    metadata::PartitionPlaced placed{.group = GroupId{static_cast<std::uint32_t>(p + 1)}};
    for (int i = 0; i < 3; ++i)
      placed.replicas.push_back({BrokerId{(p + i) % 3 + 1}, metadata::kPlacedHere});
    record.partitions.push_back(std::move(placed));
  }
  std::vector<metadata::FoundingVoter> founders;
  metadata::Records records;
  for (std::int32_t id = 1; id <= 3; ++id) {
    const Uuid directory{.bytes = {static_cast<std::uint8_t>(id)}};
    founders.push_back({BrokerId{id}, {"h", static_cast<std::uint16_t>(id)}, directory});
    records.push_back(metadata::BrokerRegistered{
        .broker = BrokerId{id}, .directory = directory, .boot_epoch = 1});
  }
  records.push_back(std::move(record));
  auto image = metadata::Apply(*metadata::FoundingImage(Uuid{.bytes = {9}}, founders), Index{1},
                               std::move(records));
  KRONIKA_CHECK(image.has_value(), image ? "" : image.error().text);
  return *image;
}

class LeaderMoves : public testing::Test, public LeadershipView {
 protected:
  struct Node {
    Node(LeaderMoves& world, BrokerId id)
        : self(id),
          loop(world.scheduler_),
          store(loop, disk),
          transport(world.network_.Attach(self, loop, 1)),
          groups({loop, *transport, store, world.rng_, log}, self, {}),
          fitness({loop, log, groups, self}),
          transfers({loop, groups, world, [&world] { return world.image_; }, self, kInSyncTicks,
                     fitness, [](GroupId group) { return group == kTiered; }}),
          elections(
              {loop, groups.calls(), world, [&world] { return world.image_; }, self, transfers}),
          returns(
              {loop, log, groups, transfers, [&world] { return world.image_; }, self, seconds(5)}),
          hand_over({loop, log, groups, transfers}),
          relief({loop, log, groups, transfers,
                  [this, &world] { return !metadata::ShouldLead(*world.image_, self); }}) {}

    // The journal writes without a pause.
    Symptoms Observe() {
      const Duration age = loop.Now() - write_began;
      symptoms.journal_writes += static_cast<std::uint64_t>(age / write_time);
      write_began = write_began + (age - age % write_time);
      symptoms.journal_write_since = write_began;
      return symptoms;
    }
    void SetBucket(BucketAccess access) {
      symptoms.bucket = access;
      symptoms.bucket_problem = access == BucketAccess::kFails ? "no route" : "";
    }

    Symptoms symptoms{.bucket = BucketAccess::kWorks};
    Duration write_time = milliseconds(3);
    Instant write_began;
    const BrokerId self;
    SimLoop loop;
    LogLines log{LogLevel::kInfo};
    raft::FakeLogDisk disk;
    raft::FakeLogStore store;
    std::unique_ptr<raft::Transport> transport;
    raft::GroupManager groups;
    FitnessMonitor fitness;
    LeaderTransfers transfers;
    Elections elections;
    PreferredReturns returns;
    HandOver hand_over;
    raft::DiskRoom room = raft::DiskRoom::kEnough;
    Relief relief;
  };

  void SetUp() override {
    for (std::int32_t id = 1; id <= 3; ++id) {
      Node& node = *nodes_.emplace_back(std::make_unique<Node>(*this, BrokerId{id}));
      for (std::int32_t peer = 1; peer <= 3; ++peer) node.groups.AddPeer(BrokerId{peer});
      node.groups.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
      node.transfers.Serve();
      node.groups.hooks().peer_lost = [&node](BrokerId peer) {
        node.transfers.OnPeerLost(peer);
        node.returns.OnPeerLost(peer);
      };
      node.groups.admission().SetDiskRoom([&node] { return node.room; });
      node.groups.hooks().peer_disk = [&node](BrokerId peer, raft::DiskRoom) {
        node.returns.NoteFitness(peer);
      };
      node.relief.Start();
      node.fitness.Start([&node](bool) { return node.Observe(); });
    }
    // Connected first: the first replica of each assignment then campaigns, and nobody else.
    scheduler_.RunFor(seconds(2));
    for (auto& node : nodes_) {
      const raft::Membership metadata{
          .voters = {{BrokerId{1}, {}}, {BrokerId{2}, {}}, {BrokerId{3}, {}}}};
      AddGroup(*node, kMetadataGroup, metadata, {node->self, {}});
      for (const auto& place : image_->FindTopic(topic_)->partitions) {
        AddGroup(*node, place->group, place->members.FoundingMembership(),
                 place->members.ReplicaOf(node->self));
      }
    }
    ASSERT_TRUE(RunUntil([&] { return Leaders() == Preferred(); }, seconds(20)));
  }
  void TearDown() override {
    for (auto& node : nodes_) node->loop.Kill();
  }
  static void AddGroup(Node& node, GroupId id, const raft::Membership& members,
                       raft::ReplicaId self) {
    raft::GroupSpec spec{
        .id = id, .self = self, .created = raft::Created{.self = self, .membership = members}};
    spec.recovered.start.membership = members;
    node.groups.AddGroup(std::move(spec), std::make_unique<raft::NoMachine>());
  }

  // LeadershipView: what everybody knows at once.
  PartitionLeadership Find(const Uuid&, std::int32_t partition) const override {
    return {.leader = LeaderOf(GroupId{static_cast<std::uint32_t>(partition + 1)})};
  }
  bool IsLive(BrokerId broker) const override { return !down_.contains(broker); }
  BrokerId Controller() const override { return LeaderOf(kMetadataGroup); }

  BrokerId LeaderOf(GroupId id) const {
    for (const auto& node : nodes_) {
      const raft::Group* group = node->groups.Find(id);
      if (group && group->status().serving) return group->self().broker;
    }
    return kNoBroker;
  }
  std::vector<int> Leaders() const {
    std::vector<int> out;
    for (std::uint32_t p = 1; p <= kPartitions; ++p) out.push_back(LeaderOf(GroupId{p}).value);
    return out;
  }
  static std::vector<int> Preferred() { return {1, 2, 3, 1, 2, 3}; }
  bool RunUntil(const std::function<bool()>& condition, Duration limit) {
    return scheduler_.RunUntilTrue(condition, limit);
  }
  bool AllStayFit(Duration time) {
    return !RunUntil(
        [&] {
          return At(1).fitness.own().any() || At(2).fitness.own().any() ||
                 At(3).fitness.own().any();
        },
        time);
  }
  Node& At(int broker) { return *nodes_[static_cast<std::size_t>(broker - 1)]; }

  // Whoever leads the partition hands it over to `to`.
  void Move(std::uint32_t partition, int to) {
    const GroupId group{partition + 1};
    const BrokerId leader = LeaderOf(group);
    ASSERT_EQ(At(leader.value).transfers.Start(group, BrokerId{to}, TransferReason::kElection),
              TransferAnswer::kStarted);
    ASSERT_TRUE(RunUntil([&] { return LeaderOf(group).value == to; }, seconds(2)));
    scheduler_.RunFor(milliseconds(100));
  }
  std::vector<KafkaError> Elect(int asked, std::vector<std::int32_t> numbers, Duration patience) {
    std::vector<PartitionId> partitions;
    for (const auto number : numbers) partitions.push_back({topic_, number});
    std::optional<std::vector<KafkaError>> out;
    At(asked).elections.ElectPreferred(partitions, scheduler_.Now() + patience,
                                       [&](std::vector<ElectionOutcome> outcomes) {
                                         out.emplace();
                                         for (const auto& each : outcomes)
                                           out->push_back(each.error);
                                       });
    EXPECT_TRUE(RunUntil([&] { return out.has_value(); }, patience + seconds(1)));
    return out.value_or(std::vector<KafkaError>{});
  }
  // Until its hand-over is done; how long that took.
  Duration Stop(int broker, Duration limit = seconds(5)) {
    const Instant began = scheduler_.Now();
    bool done = false;
    At(broker).hand_over.Begin(limit, [&] { done = true; });
    EXPECT_TRUE(RunUntil([&] { return done; }, limit + seconds(1)));
    return scheduler_.Now() - began;
  }
  void Set(int broker, metadata::BrokerState state) {
    image_ =
        *metadata::Apply(*image_, image_->applied + 1,
                         {metadata::BrokerStateSet{.broker = BrokerId{broker}, .state = state}});
  }
  void Kill(int broker) {
    At(broker).loop.Kill();
    At(broker).transport.reset();
    down_.insert(BrokerId{broker});
  }

  const Uuid topic_{.bytes = {7}};
  metadata::ImagePtr image_ = ImageOfThreeBrokers(topic_);
  SeededRng rng_{5};
  SimScheduler scheduler_{rng_};
  raft::SimNetwork network_{scheduler_, rng_};
  std::set<BrokerId> down_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace kronika::broker
