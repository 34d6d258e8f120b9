// DiskParts: what the main loop does about the data directories of a broker that has several, and
// how it reports on all of them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/model/metrics.h"
#include "broker/replicas/dirs/disk_balancer.h"
#include "broker/replicas/dirs/offline_repairs.h"
#include "broker/shard/shards.h"

namespace kronika::broker {

class DiskParts {
 public:
  struct Environment {
    Loop& balancing;
    const DataDirs& dirs;
    const Shards& shards;
    RepairEnvironment repairs;
    metadata::BrokerSettings settings;
  };

  explicit DiskParts(Environment environment);

  // Lines for the health warnings, each with the cause and the next step.
  std::vector<std::string> DescribeOffline() const;
  std::vector<std::string> DescribeLow() const;
  std::vector<std::string> DescribeWaitingSnapshots() const;
  void Collect(admin::MetricsText& out) const;
  const OfflineRepairs* repairs() const { return repairs_ ? &*repairs_ : nullptr; }

 private:
  std::vector<DataDirReport> Report() const;
  std::map<DataDirId, std::uint64_t> UsableForNewReplicas() const;

  const Environment environment_;
  std::optional<DiskBalancer> balancer_;
  std::optional<OfflineRepairs> repairs_;  // while a directory is offline
};

// Null unless there are several.
std::shared_ptr<Placements> PlacementsFor(const DataDirSpecs& specs);

}  // namespace kronika::broker
