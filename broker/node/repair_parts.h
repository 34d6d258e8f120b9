// RepairParts: what replaces a broker's lost replicas, and balances replicas over its data
// directories and over the cluster. On the main loop.
#pragma once

#include "broker/balance/balancer.h"
#include "broker/node/disk_parts.h"
#include "broker/replicas/replica_repairs.h"

namespace kronika::broker {

class Broker;

struct RepairParts {
  struct Environment {
    Broker& broker;  // it has all other parts
    Loop& member;
    Loop& balancing;
    Log& log;
    const DataDirs& dirs;
    ControllerService& service;
    const metadata::BrokerSettings& settings;
  };

  explicit RepairParts(const Environment& environment);

  ReplicaRepairs replicas;
  DiskParts disks;
  Balancer balancer;
};

}  // namespace kronika::broker
