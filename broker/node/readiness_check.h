// ReadinessCheck: decides whether a broker may serve clients, and explains why not.
//
// On the main loop. The daemon polls it before it opens the client ports; /readyz reports it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/leadership/fitness_monitor.h"
#include "broker/leadership/leader_wait.h"
#include "broker/leadership/leadership.h"
#include "broker/membership/broker_lifecycle.h"
#include "broker/membership/membership.h"
#include "broker/membership/metadata_replica.h"
#include "broker/membership/migration_wait.h"

namespace kronika::broker {

class Shards;
class Survivor;

class ReadinessCheck {
 public:
  struct Parts {
    Loop& loop;
    raft::GroupManager& groups;
    const BrokerLifecycle& lifecycle;
    Survivor& survivor;
    const FitnessMonitor& fitness;
    MetadataReplica& metadata_replica;
    ClusterMembership& membership;
    const Leadership& leadership;
    std::function<BrokerId()> controller;
    const metadata::Identity& identity;
    BrokerId self;
    const Shards& shards;
  };

  explicit ReadinessCheck(const MigrationWait& migration_wait) : migration_wait_(migration_wait) {}

  // The broker has recovered from its disk.
  void OnStarted(const Parts& parts) { parts_.emplace(parts); }

  // Why clients are not served yet; empty if they are. The first empty result starts the time
  // limit of AwaitedLeader.
  std::string NotReadyReason();
  // Why /readyz waits although clients are served; empty if it does not.
  std::string AwaitedLeader();
  // The brokers that this one cannot reach, with the reasons; empty if there are none.
  std::string UnreachedPeers() const;

 private:
  const MigrationWait& migration_wait_;
  std::optional<Parts> parts_;
  std::optional<LeaderWait> leader_wait_;
};

}  // namespace kronika::broker
