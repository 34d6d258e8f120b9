// What the classes of this folder know of their broker. All of them run on its loop.
#pragma once

#include <functional>
#include <vector>

#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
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

struct ScrubEnvironment {
  Loop& loop;
  Kv& kv;
  Log& log;
  raft::GroupManager& groups;
  Replicas& replicas;
  BrokerId self;
  std::function<metadata::ImagePtr()> image;
  std::function<bool()> held;  // recovery/survivor.h: nothing on this disk may change
  std::function<bool(BrokerId)> controller_hears;
  const Tiering* tiering = nullptr;  // none: this broker has no bucket
  // Reads may then never end, and nobody is kept waiting for them.
  std::function<bool()> disk_hangs = [] { return false; };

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
