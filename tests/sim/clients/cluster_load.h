// The load of a simulated cluster: its topics, and the producers, readers and probers on them.
//
// One thread. 1. Topics are created through any broker, again until one says that they are there.
// 2. After Finish() nothing new is sent; what is under way is repeated until it is acknowledged,
// and readers go on to the end.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/clients/cluster_client.h"
#include "tests/sim/clients/cluster_groups.h"
#include "tests/sim/clients/cluster_grower.h"
#include "tests/sim/clients/cluster_keyed.h"
#include "tests/sim/clients/cluster_mover.h"
#include "tests/sim/clients/cluster_producer.h"
#include "tests/sim/clients/cluster_reader.h"
#include "tests/sim/clients/cluster_recycler.h"
#include "tests/sim/clients/cluster_seeker.h"
#include "tests/sim/clients/cluster_trimmer.h"

namespace kronika::sim {

class TransactionLoad;

struct TopicPlan {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replicas = 3;
  std::string min_insync = "2";
  bool trimmed = false;  // its oldest records are deleted when somebody asks
  bool expires = false;  // they are deleted by retention, soon
  bool grows = false;    // it gets more partitions
  std::vector<std::pair<std::string, std::string>> configs = {};
  bool loses_records() const { return trimmed || expires; }
};

struct SimTopic {
  TopicPlan plan;
  Uuid id;  // zero: not created yet
};

class ClusterLoad {
 public:
  explicit ClusterLoad(ClientWorld world);
  ~ClusterLoad();

  ClientWorld& world() { return world_; }
  void CreateTopics();
  bool created() const;
  void Start();
  void Finish();
  void Stop();
  // Every producer was answered.
  bool settled() const;
  // Every reader of the log has read up to `end`.
  bool ReadersAt(const LogId& log, std::int64_t end) const;
  std::string Describe() const;
  // Of the topics that are there.
  std::vector<LogId> Logs() const;
  // What a broker says of committed offsets; nothing where it does not coordinate.
  void AskGroups(broker::GroupCoordinator& broker) {
    if (groups_) groups_->Ask(broker);
  }
  // It is asked from now on, and partitions are sent there.
  void BrokerJoins() { ++world_.brokers; }
  std::size_t brokers() const { return static_cast<std::size_t>(world_.brokers); }
  // The last one is not asked any more, nor are partitions sent there.
  void BrokerLeaves() { world_.brokers = std::min(world_.brokers, 3); }
  // Who moves partitions about.
  SimMover& mover() { return mover_; }
  // The compacted topic; none in some seeds.
  const SimKeyed* keyed() const { return keyed_.get(); }
  // Null in the seeds of `kronika-sim cluster`.
  TransactionLoad* transactions() { return transactions_.get(); }
  // Whose start is moved by requests; none in most seeds.
  std::optional<LogId> trimmed() const;

 private:
  // Transactions have a topic of their own that is deleted, but never brought back.
  bool recycles() const { return !world_.transactions || world_.undeletes; }
  void Create(std::size_t number);
  void FindId(std::size_t number);
  void AddProducers(const SimTopic& topic, std::int32_t partition);
  void AddReaders(const SimTopic& topic, std::int32_t partition);
  // Who works on a partition begins to.
  void Use(const SimTopic& topic, std::int32_t partition);
  void Grow(SimTopic& topic);

  ClientWorld world_;
  SimClient admin_;
  std::vector<SimTopic> topics_;
  std::vector<std::unique_ptr<SimProducer>> producers_;
  std::vector<std::unique_ptr<SimReader>> readers_;
  std::vector<std::unique_ptr<SimProber>> probers_;
  std::vector<std::unique_ptr<SimSeeker>> seekers_;  // in their place, where topics are tiered
  SimRecycler recycler_;
  SimMover mover_;
  std::unique_ptr<SimGroups> groups_;  // once there are topics
  std::unique_ptr<SimKeyed> keyed_;
  std::unique_ptr<SimTrimmer> trimmer_;
  std::unique_ptr<SimGrower> grower_;
  std::unique_ptr<TransactionLoad> transactions_;
};

}  // namespace kronika::sim
