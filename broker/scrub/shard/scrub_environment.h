// What the classes that check and repair a shard's replicas know of it. They run on its loop.
#pragma once

#include <functional>
#include <vector>

#include "base/limits/shared_limit.h"
#include "base/log.h"
#include "base/loop.h"
#include "broker/rpc/shard/remote_calls.h"
#include "broker/scrub/messages.h"
#include "metadata/image/image.h"

namespace kronika::raft {
class GroupManager;
}

namespace kronika::broker {

class ObjectWatch;
class ReplicaLog;
class Replicas;
class Tiering;

// What all shards of a broker share.
struct ScrubLimits {
  SharedUsage replicas = {};  // that the scrubbers' regular passes are reading
  SharedPace reads = {};
};

struct ScrubEnvironment {
  Loop& loop;
  Log& log;
  raft::GroupManager& groups;
  Replicas& replicas;
  RemoteCalls calls;
  BrokerId self;
  std::function<metadata::ImagePtr()> image;
  std::function<bool()> held;  // recovery/survivor.h: nothing on this disk may change
  std::function<bool(BrokerId)> controller_hears;
  const Tiering* tiering = nullptr;  // none: this broker has no bucket
  bool has_metadata = true;          // only the main shard has the metadata group
  // Replicas may have been found damaged, different or sound again.
  std::function<void()> on_findings = [] {};
  ScrubLimits limits = {};

  // Null: it is not here, or its log is not open.
  ReplicaLog* FindOpen(const PartitionId& partition) const;
  ReplicaLog* FindOpen(GroupId group) const;
  // Null: the replica is not here or not tiered, or the broker has no bucket.
  ObjectWatch* ObjectsOf(GroupId group) const;
  // The group's voters on other brokers, from the next higher id on and round. So each replica is
  // the first peer of one other.
  std::vector<BrokerId> PeersOf(GroupId group) const;
  bool IsLive(BrokerId peer) const;
  // Those of PeersOf that are live and in the ISR.
  std::vector<BrokerId> PeersInSync(GroupId group) const;
  bool IsOpenVoter(GroupId group) const;
  // None: the image has no such group.
  std::optional<PartitionId> PartitionOf(GroupId group) const;
  // With the topic's name and the partition's number.
  Finding FindingOf(GroupId group, Finding::Kind kind) const;
};

}  // namespace kronika::broker
