// MixedCluster: a simulated cluster together with the audited clients and their checks. The faults
// of `kronika-sim mixed` act on it. One thread.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "tests/sim/mixed/audited_queue.h"
#include "tests/sim/mixed/config_changes.h"
#include "tests/sim/mixed/deletion_check.h"
#include "tests/sim/mixed/health_check.h"

namespace kronika::sim {

struct MixedCluster {
  explicit MixedCluster(SimCluster& simulated) : cluster(simulated) {}

  // In a cluster that has had no fault yet.
  void Start();
  void StopWriters();

  // Null: nobody leads it.
  SimBroker* LeaderOf(std::string_view topic) const;
  // Whether every replica has dropped the records below `offset` from its disk.
  bool HasLeftTheDisks(std::string_view topic, std::int64_t offset) const;
  // Runs the cluster until `condition` holds; it is a violation if that takes longer than `limit`.
  bool Expect(std::string_view what, std::chrono::seconds limit,
              const std::function<bool()>& condition);
  // Ends all faults and moves, and runs `fault` once every broker is fit and may upload and delete.
  // False if that does not come about soon, or if `fault` returns false.
  bool WhileSound(const std::function<bool()>& fault);

  SimCluster& cluster;
  AuditedLoad load{cluster};
  ConfigChanges configs{load, cluster.queues() != nullptr};
  DeletionCheck deletions{cluster, load};
  HealthCheck health{cluster, load};
  std::optional<AuditedQueue> queue;  // only with share groups
};

}  // namespace kronika::sim
