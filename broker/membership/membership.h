// Membership: how this broker takes its place in the cluster. It says who it is until the image
// shows it, keeps the peers' addresses, and spreads which brokers are alive. On the worker's loop.
// No step of a start waits for any of it.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/log.h"
#include "base/scope.h"
#include "broker/controller/controller_service.h"
#include "broker/leadership/leadership.h"
#include "broker/rpc/controller_link.h"
#include "metadata/image/observer.h"
#include "raft/group_manager.h"

namespace kronika::broker {

class ClusterMembership final : public metadata::Observer {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    ControllerLink& controller;
    ControllerService& service;
    Leadership& leadership;
    metadata::BrokerRegistered self;
    metadata::BrokerAbilities abilities;
    // A broker's address is (perhaps newly) known.
    std::function<void(BrokerId, const HostPort&)> peer_address;
    // Its disk hangs, so it does not count as live although it is heard.
    std::function<bool(BrokerId)> hangs = [](BrokerId) { return false; };
  };

  explicit ClusterMembership(Environment environment) : environment_(std::move(environment)) {}

  void Start(const metadata::ImagePtr& image);
  void OnImage(const metadata::ImagePtr& image, const metadata::Delta& delta) override;
  bool registered() const { return registered_; }
  // Every broker that the controller calls live has once said what it leads, so that clients do not
  // hear here of partitions without a leader that others name; or it did not for some seconds, as
  // over a link that is cut. Once true, always true.
  bool KnowsLeaders();

 private:
  void Register();
  void OnTimer();
  void LearnPeers(const metadata::Image& image);

  Environment environment_;
  bool registered_ = false;
  bool knows_leaders_ = false;
  std::optional<Instant> leaders_awaited_since_;
  bool lacks_data_dirs_ = false;  // a recovery or an unmigrated cluster has registered it
  bool asking_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
