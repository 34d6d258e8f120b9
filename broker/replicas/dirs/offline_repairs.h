// OfflineRepairs: rebuilds the replicas of an offline data directory in this broker's other ones.
// It waits as long as the balancer does for an absent broker, since the disk may only be unmounted,
// unless the operator has put a new disk at its path.
//
// On the main loop (SAFETY H4).
// 1. A replica is given up only while its leader has a majority without it (replica_replacer.h). So
//    a disk that is missing on every broker destroys nothing.
// 2. Many are rebuilt at a time, and there is no limit for each hour.
// 3. It gives up a replica only if one other directory has room for it, and rebuilds it there.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/disks/placements.h"
#include "broker/replicas/lifecycle/fences.h"
#include "broker/replicas/replica_replacer.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

class OfflineRepairs {
 public:
  static constexpr std::size_t kAtOnce = 64;
  // Each check goes on behind those of the check before.
  static constexpr std::size_t kPerCheck = 1024;

  struct Environment {
    RepairEnvironment repairs;
    // The first kPerCheck of all shards from that group on, as of image(). It may answer inside
    // the call.
    std::function<void(GroupId, Callback<OfflineReplicas>)> ask_offline;
    // Of the directories that may get replicas, one for each file system.
    std::function<std::map<DataDirId, std::uint64_t>()> usable_bytes;
    Placements& placements;
    metadata::BrokerSettings settings;
  };

  explicit OfflineRepairs(Environment environment) : environment_(std::move(environment)) {
    CheckLater();
  }

  // What becomes of that directory's replicas, as a sentence for an operator.
  std::string DescribeOutlook(DataDirId dir) const;
  std::size_t under_way() const { return under_way_.size(); }

 private:
  struct Repair {
    raft::ReplicaId offline;
    OfflineReplica files;
  };
  struct UnderWay {
    raft::ReplicaId offline;
    std::uint64_t bytes = 0;
    DataDirId target = kFirstDataDir;
    Instant begun;
  };
  using Repairs = std::map<GroupId, Repair>;
  using Spares = std::vector<ReplicaReplacer::Spare>;

  Duration TimeLeft(const metadata::Image& image, DataDirId dir) const;
  bool IsAnyDue(const metadata::Image& image) const;
  void CheckLater();
  void Check();
  void ForgetEnded(const metadata::Image& image);
  void OnOffline(const metadata::Image& image, const OfflineReplicas& offline);
  void AskLeader(BrokerId leader, Repairs repairs);
  std::size_t CountCopying() const;
  void StartThoseThatFit(const Spares& spares, const Repairs& repairs);
  bool Start(const ReplicaReplacer::Spare& spare, const Repair& repair, DataDirId target);

  const Environment environment_;
  const RepairEnvironment& cluster_ = environment_.repairs;
  const Instant offline_since_ = cluster_.loop.Now();
  std::map<GroupId, UnderWay> under_way_;
  std::size_t questions_ = 0;  // to shards and leaders
  bool lacks_room_ = false;    // at the last check
  bool has_begun_ = false;
  GroupId next_;
  ReplicaReplacer replacer_{cluster_};
  Scope scope_{cluster_.loop};
};

}  // namespace kronika::broker
