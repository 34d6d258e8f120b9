// DiskBalancer: evens out the disks of this broker, while the cluster's balance mode is `full`. It
// starts the moves that disks/evening.h plans, and plans again only after they have ended.
//
// On the main loop. The shards walk their replicas only while the disks differ.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/disks/evening.h"
#include "broker/model/sharded.h"
#include "broker/replicas/dirs/data_dirs.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

class Replicas;

class DiskBalancer {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    const DataDirs& dirs;
    Sharded<Replicas> shards;
    std::function<metadata::ImagePtr()> image;
    std::function<bool()> has_moves;  // of any origin, except stalled ones
    BrokerId self;
    metadata::BrokerSettings settings;
  };

  explicit DiskBalancer(Environment environment) : environment_(std::move(environment)) {
    CheckLater();
  }

 private:
  void CheckLater();
  void Check();
  // Until one of `plans` finds a replica that fits.
  void TryPlans(std::vector<Evening> plans);
  void StartMoves(const Evening& plan, const std::vector<GroupId>& groups);

  const Environment environment_;
  bool had_moves_ = false;  // at the last check
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
