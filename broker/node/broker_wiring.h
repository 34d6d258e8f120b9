// What a Broker gives to some of its parts: their settings, and functions that read the shards'
// statuses for them. On the main loop; the arguments outlive the results.
#pragma once

#include <memory>

#include "broker/leadership/outage_exchange.h"
#include "broker/membership/freshness.h"
#include "broker/mirror/broker_mirrors.h"
#include "broker/node/broker.h"
#include "broker/shard/local_disk.h"

namespace kronika::broker {

ShardConfig ShardConfigOf(const BrokerConfig& config, const metadata::BrokerSettings& settings);
FitnessMonitor::Observe SymptomsOf(Broker& broker, LocalDisk& disk);
BrokerMirrors::Environment MirrorEnvironmentOf(Broker& broker, Loop& loop, Log& log);
metadata::BrokerAbilities AbilitiesOf(const BrokerConfig& config);
Freshness::Environment FreshnessEnvironmentOf(Broker& broker, const ClusterMembership& membership);
// Also serves the calls with which other brokers join.
std::unique_ptr<Joiner> MakeJoiner(Broker& broker, Log& log, const PeerAdmission& peers,
                                   MetadataReplica& replica);
// The same seams, with the disks behind their monitors.
BrokerSeams Through(LocalDisk& disk, const BrokerSeams& seams);
std::map<DataDirId, Error> RoomRefusalsOfShards(const Shards& shards);
std::vector<OutageExchange::ShardOutage> OutageOfShards(const Shards& shards);
// `seams` are those that Through() gave.
DataDirs::Environment DataDirsOf(const BrokerSeams& seams, const BrokerConfig& config,
                                 LocalDisk& disk);
BrokerConfig WithRegisteredDirs(BrokerConfig config);

}  // namespace kronika::broker
