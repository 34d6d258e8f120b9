// OfflineRepairs: rebuilds the replicas of an offline data directory in this broker's other ones.
// It waits as long as the balancer does for an absent broker, since the disk may only be unmounted.
//
// On the main loop (SAFETY H4).
// 1. As in replica_repairs.h, a replica is given up only while its leader has a majority without
//    it. So a disk that is missing on every broker destroys nothing.
// 2. Many are rebuilt at a time, and there is no limit for each hour.
// 3. It gives up only what the other directories have room for.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/disks/evening.h"
#include "broker/replicas/replica_repairs.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

class OfflineRepairs {
 public:
  static constexpr std::size_t kAtOnce = 64;

  struct Environment {
    ReplicaRepairs::Environment repairs;  // without `ask_fenced`
    // Of all shards, as of image(). It may answer inside the call.
    std::function<void(Callback<std::vector<SizedReplica>>)> ask_offline;
    std::function<std::uint64_t()> usable_bytes;  // of the directories that may get replicas
    metadata::BrokerSettings settings;
  };

  explicit OfflineRepairs(Environment environment) : environment_(std::move(environment)) {
    LookLater();
  }

  // What becomes of the offline replicas, as a sentence for an operator.
  std::string DescribeOutlook() const;
  std::uint64_t begun() const { return begun_; }

 private:
  struct Repair {
    GroupId group;
    raft::ReplicaId offline;
    std::uint64_t bytes = 0;
  };
  struct UnderWay {
    raft::ReplicaId offline;
    std::uint64_t bytes = 0;
    Instant begun;
  };
  using Repairs = std::vector<Repair>;

  Duration TimeLeft(const metadata::Image& image) const;
  void LookLater();
  void Look();
  void ForgetEnded(const metadata::Image& image);
  void OnOffline(const metadata::Image& image, const std::vector<SizedReplica>& offline);
  void AskLeader(BrokerId leader, Repairs repairs);
  void AskController(const Repair& repair);

  const Environment environment_;
  const ReplicaRepairs::Environment& cluster_ = environment_.repairs;
  const Instant offline_since_ = cluster_.loop.Now();
  std::map<GroupId, UnderWay> under_way_;
  std::size_t questions_ = 0;  // to shards and leaders
  bool lacks_room_ = false;    // at the last look
  std::uint64_t begun_ = 0;
  Scope scope_{cluster_.loop};
};

}  // namespace kronika::broker
