// PeerHandshake: this broker's side of the hello that opens each connection between brokers. It
// introduces this broker, accepts or rejects a peer (safety rule D-8), and acts on a rejection.
//
// On the main loop; called by the transport, also while the broker is still starting.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "broker/membership/broker_lifecycle.h"
#include "broker/membership/membership.h"
#include "broker/membership/metadata_replica.h"
#include "broker/membership/migration_wait.h"
#include "broker/membership/peer_admission.h"

namespace kronika::broker {

class Survivor;

class PeerHandshake {
 public:
  struct Environment {
    const metadata::BrokerRegistered& self;
    Uuid cluster;
    std::function<metadata::ImagePtr()> image;  // null until the metadata is loaded
    MigrationWait& migration_wait;
  };
  struct Parts {
    Loop& loop;
    raft::GroupManager& groups;
    BrokerLifecycle& lifecycle;
    Survivor& survivor;
    MetadataReplica& metadata_replica;
    ClusterMembership& membership;
    PeerAdmission& peer_admission;
    std::function<bool()> is_running;  // it has started, and has had no fatal error
    std::function<void(const Error&)> on_fatal;
    std::function<void()> on_decommissioned;
    std::size_t shards = 0;
  };

  explicit PeerHandshake(Environment environment) : environment_(std::move(environment)) {}

  // The broker has recovered from its disk.
  void OnStarted(const Parts& parts) { parts_.emplace(parts); }

  raft::PeerHello Hello() const;
  // kUnavailable while this broker starts: the peer tries again.
  raft::HelloVerdict CheckHello(const raft::PeerHello& peer);
  // Another broker of this cluster has rejected this one's hello.
  void OnRefused(BrokerId by, const raft::Refusal& refusal);

 private:
  void OnDecommissioned(const std::string& why);

  Environment environment_;
  std::optional<Parts> parts_;
};

}  // namespace kronika::broker
