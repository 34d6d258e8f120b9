// Three brokers on a simulated network, with the parts that move leaderships.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/leadership/shard/replica_walk.h"
#include "broker/node/leader_parts.h"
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
  // A further shard has a loop and a network of its own.
  struct TestShard {
    TestShard(LeaderMoves& world, BrokerId self, ShardId id, SimLoop& main_loop, Log& log)
        : own_loop(world.scheduler_),
          loop(id == kMainShard ? main_loop : own_loop),
          ends(world.map_.size() == 1
                   ? Mailbox::ConnectDirectly()
                   : Mailbox::Connect(main_loop, loop, [] { return milliseconds(2); })),
          store(loop, disk),
          transport(world.networks_[id].Attach(self, loop, 1)),
          groups({loop, *transport, store, world.rng_, log}, self, {}),
          leaders({loop,
                   loop,
                   log,
                   groups,
                   brokers,
                   [&world] { return world.image_; },
                   [](GroupId group) { return group == kTiered; },
                   CallAcross(*ends.second,
                              [&world, self, id](const ReliefRound& round) {
                                world.At(self.value).parts.relief.OnRound(id, round);
                              }),
                   {.leader_rebalance = false,
                    .leader_check_interval_s = 5,
                    .replica_lag_max_ms = kInSyncTicks * groups.options().tick / milliseconds(1)},
                   self}) {}

    SimLoop own_loop;
    SimLoop& loop;
    const Mailbox::Ends ends;
    raft::FakeLogDisk disk;
    raft::FakeLogStore store;
    std::unique_ptr<raft::Transport> transport;
    raft::GroupManager groups;
    BrokersView brokers;
    ShardLeaders leaders;
  };

  struct Node {
    Node(LeaderMoves& cluster, BrokerId id) : world(cluster), self(id), loop(world.scheduler_) {}

    std::deque<TestShard> MakeShards() {
      std::deque<TestShard> out;
      for (ShardId id = 0; id < world.map_.size(); ++id)
        out.emplace_back(world, self, id, loop, log);
      return out;
    }
    Sharded<TestShard> All() {
      std::vector<Remote<TestShard>> out;
      for (TestShard& shard : shards) out.push_back(RemoteTo(*shard.ends.first, shard));
      return {world.map_, std::move(out)};
    }
    void PublishView() {
      std::set<BrokerId> live = {BrokerId{1}, BrokerId{2}, BrokerId{3}};
      std::erase_if(live, [this](BrokerId id) { return !world.IsLive(id); });
      All().SendAll([view = parts.View(live)](TestShard& shard) { shard.brokers = view; });
    }
    void PublishRegularly() {
      loop.RunAfterPeriod(milliseconds(100), [this] { PublishRegularly(); });
      PublishView();
    }
    // The journal writes without a pause.
    Symptoms Observe() {
      const Duration age = loop.Now() - write_began;
      writes += static_cast<std::uint64_t>(age / write_time);
      write_began = write_began + (age - age % write_time);
      symptoms.journals = {{.at = loop.Now(), .write_since = write_began, .writes = writes}};
      return symptoms;
    }
    void SetBucket(BucketAccess access) {
      symptoms.bucket = access;
      symptoms.bucket_problem = access == BucketAccess::kFails ? "no route" : "";
    }

    Symptoms symptoms{.bucket = BucketAccess::kWorks};
    Duration write_time = milliseconds(3);
    Instant write_began;
    std::uint64_t writes = 0;
    raft::DiskRoom room = raft::DiskRoom::kEnough;
    LeaderMoves& world;
    const BrokerId self;
    SimLoop loop;
    LogLines log{LogLevel::kInfo};
    std::deque<TestShard> shards = MakeShards();
    // Of the main shard.
    raft::FakeLogStore& store = shards[kMainShard].store;
    raft::GroupManager& groups = shards[kMainShard].groups;
    LeaderTransfers& transfers = shards[kMainShard].leaders.transfers;
    PreferredReturns& returns = shards[kMainShard].leaders.returns;
    FitnessMonitor fitness{{loop, log, groups, self, [this] { return room; }}};
    Outages outages;
    LeaderParts parts{{loop, loop, loop, log, groups,
                       All().To<ShardLeaders>(std::mem_fn(&TestShard::leaders)), world, fitness,
                       [this] { return world.image_; }, [this] { PublishView(); }, self, outages,
                       [] { return std::vector<OutageExchange::ShardOutage>(1); }}};
  };

  // `shards` includes the main shard.
  explicit LeaderMoves(std::size_t shards = 1) : map_(shards, [this] { return image_; }) {
    while (networks_.size() < shards) networks_.emplace_back(scheduler_, rng_);
  }

  void SetUp() override {
    for (std::int32_t id = 1; id <= 3; ++id) {
      Node& node = *nodes_.emplace_back(std::make_unique<Node>(*this, BrokerId{id}));
      for (TestShard& shard : node.shards) {
        for (std::int32_t peer = 1; peer <= 3; ++peer) shard.groups.AddPeer(BrokerId{peer});
        shard.groups.Start([](const Error& error) { ADD_FAILURE() << error.Describe(); });
        shard.groups.admission().SetDiskRoom([&node] { return node.room; });
        shard.leaders.Start();
      }
      node.fitness.Start([&node](bool) { return node.Observe(); });
      node.PublishRegularly();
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
    for (auto& node : nodes_) {
      for (TestShard& shard : node->shards) {
        shard.ends.first->Close();
        shard.ends.second->Close();
        shard.loop.Kill();
      }
    }
  }
  void AddGroup(Node& node, GroupId id, const raft::Membership& members, raft::ReplicaId self) {
    raft::GroupSpec spec{
        .id = id, .self = self, .created = raft::Created{.self = self, .membership = members}};
    spec.recovered.start.membership = members;
    node.shards[map_.Of(id)].groups.AddGroup(std::move(spec), std::make_unique<raft::NoMachine>());
  }

  // LeadershipView: what everybody knows at once.
  PartitionLeadership Find(const Uuid&, std::int32_t partition) const override {
    return {.leader = LeaderOf(GroupId{static_cast<std::uint32_t>(partition + 1)})};
  }
  bool IsLive(BrokerId broker) const override { return !down_.contains(broker); }
  BrokerId Controller() const override { return LeaderOf(kMetadataGroup); }

  BrokerId LeaderOf(GroupId id) const {
    for (const auto& node : nodes_) {
      const raft::Group* group = node->shards[map_.Of(id)].groups.Find(id);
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
    LeaderTransfers& transfers = At(leader.value).shards[map_.Of(group)].leaders.transfers;
    ASSERT_EQ(transfers.Start(group, BrokerId{to}, TransferReason::kElection),
              TransferAnswer::kStarted);
    ASSERT_TRUE(RunUntil([&] { return LeaderOf(group).value == to; }, seconds(2)));
    scheduler_.RunFor(milliseconds(100));
  }
  std::vector<KafkaError> Elect(int asked, std::vector<std::int32_t> numbers, Duration patience) {
    std::vector<PartitionId> partitions;
    for (const auto number : numbers) partitions.push_back({topic_, number});
    std::optional<std::vector<KafkaError>> out;
    At(asked).parts.elections.ElectPreferred(partitions, scheduler_.Now() + patience,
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
    At(broker).parts.hand_over.Begin(limit, [&] { done = true; });
    EXPECT_TRUE(RunUntil([&] { return done; }, limit + seconds(1)));
    return scheduler_.Now() - began;
  }
  void Set(int broker, metadata::BrokerState state) {
    image_ =
        *metadata::Apply(*image_, image_->applied + 1,
                         {metadata::BrokerStateSet{.broker = BrokerId{broker}, .state = state}});
  }
  void Kill(int broker) {
    for (TestShard& shard : At(broker).shards) {
      shard.loop.Kill();
      shard.transport.reset();
    }
    down_.insert(BrokerId{broker});
  }

  const Uuid topic_{.bytes = {7}};
  metadata::ImagePtr image_ = ImageOfThreeBrokers(topic_);
  SeededRng rng_{5};
  SimScheduler scheduler_{rng_};
  const ShardMap map_;
  std::deque<raft::SimNetwork> networks_;  // by shard
  std::set<BrokerId> down_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace kronika::broker
