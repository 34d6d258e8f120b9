// The metrics of the whole cluster as one broker sees it: brokers, topics, and the partitions that
// are not well.
//
// Called on the main loop, at a scrape; it wakes no group and asks no other broker. Invariants:
// 1. Every broker counts all partitions. If only leaders or the controller counted, as in Kafka,
//    nobody would count once a majority is gone.
// 2. A leader's last word outlives it, so it is believed only while the leader and a majority of
//    the voters are alive.
// 3. A partition without a leader has no in-sync replicas: it is under-replicated, under its
//    minimum and unwritable, too.
// 4. A shard that does not answer leads nothing, since clients cannot reach it either.
#pragma once

#include <map>

#include "broker/admin/metrics/shard_walks.h"
#include "broker/model/leadership_view.h"
#include "broker/model/metrics.h"
#include "metadata/configs/config_definition.h"
#include "metadata/image/image.h"
#include "raft/wire/disk_room.h"

namespace kronika::broker {

struct ClusterView {
  BrokerId self;
  const metadata::Image& image;
  const LeadershipView& leadership;
  std::map<BrokerId, raft::DiskRoom> alive;  // brokers, with the room on their disks
  metadata::ConfigMap topic_defaults = {};   // in force
};

struct PartitionCounts {
  int all = 0;
  int leaderless = 0;
  int under_replicated = 0;
  int at_min_isr = 0;
  int under_min_isr = 0;
  int unwritable = 0;
};

void CountPartitions(const ClusterView& view, const TopicPart& part, PartitionCounts& counts);
void CollectCluster(admin::MetricsText& out, const ClusterView& view,
                    const PartitionCounts& counts);

}  // namespace kronika::broker
