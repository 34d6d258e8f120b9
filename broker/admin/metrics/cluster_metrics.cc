#include "broker/admin/metrics/cluster_metrics.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "metadata/configs/topic_configs.h"
#include "metadata/image/losses.h"

namespace kronika::broker {
namespace {

std::int64_t Majority(const metadata::Partition& partition) {
  return std::ssize(partition.members.voters) / 2 + 1;
}

bool StillLeads(const ClusterView& view, BrokerId leader, const metadata::Partition& partition,
                const Result<LocalReplica>& here) {
  const auto alive = std::ranges::count_if(partition.members.voters, [&](raft::ReplicaId voter) {
    return view.alive.contains(voter.broker);
  });
  if (!view.alive.contains(leader) || alive < Majority(partition)) return false;
  if (leader != view.self) return true;
  // A replica that stepped down is named as the leader until another one is elected.
  return here && here->status.leads;
}

void CollectMetadataQuorum(admin::MetricsText& out, const ClusterView& view) {
  const auto& voters = view.image.metadata_group.voters;
  const auto can_vote = [&](raft::ReplicaId voter) {
    return view.alive.contains(voter.broker) &&
           !metadata::AwaitsMetadataVote(view.image, voter.broker);
  };
  out.Gauge("kronika_cluster_metadata_voters", voters.size(), "Voters of the metadata quorum.");
  out.Gauge("kronika_cluster_metadata_voters_alive", std::ranges::count_if(voters, can_vote),
            "Voters of the metadata quorum that can vote.");
}

}  // namespace

void CountPartitions(const ClusterView& view, const TopicPart& part, PartitionCounts& counts) {
  const metadata::Topic& topic = *part.topic;
  const std::int64_t in_sync_min =
      metadata::ResolveSettings(topic, view.topic_defaults).min_insync_replicas;
  const auto is_alive = [&](BrokerId broker) { return view.alive.contains(broker); };
  for (std::size_t i = 0; i < part.partitions.size(); ++i) {
    const metadata::PartitionPtr& partition = part.partitions[i];
    const PartitionLeadership told = view.leadership.Find(topic.id, partition->number);
    const bool led = StillLeads(view, told.leader, *partition, part.replicas[i]);
    const std::int64_t in_sync = led ? std::ranges::count_if(told.in_sync, is_alive) : 0;
    const bool writable = led && in_sync >= std::max(in_sync_min, Majority(*partition)) &&
                          !raft::IsShort(view.alive.at(told.leader));
    ++counts.all;
    if (!led) ++counts.leaderless;
    if (in_sync < std::ssize(partition->members.voters)) ++counts.under_replicated;
    if (in_sync == in_sync_min) ++counts.at_min_isr;
    if (in_sync < in_sync_min) ++counts.under_min_isr;
    if (!writable) ++counts.unwritable;
  }
}

void CollectCluster(admin::MetricsText& out, const ClusterView& view,
                    const PartitionCounts& counts) {
  int brokers = 0, alive = 0;
  view.image.brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
    if (broker.state == metadata::BrokerState::kGone) return;
    ++brokers;
    if (view.alive.contains(id)) ++alive;
  });
  out.Gauge("kronika_cluster_brokers", brokers, "Brokers of the cluster, alive or not.");
  out.Gauge("kronika_cluster_brokers_alive", alive, "Brokers of the cluster that are alive.");
  CollectMetadataQuorum(out, view);
  out.Gauge("kronika_cluster_topics", view.image.topic_names.size(), "Topics of the cluster.");
  out.Gauge("kronika_cluster_partitions", counts.all, "Partitions of the cluster.");
  out.Gauge("kronika_cluster_partitions_leaderless", counts.leaderless,
            "Partitions without a leader that a majority of their replicas can follow.");
  out.Gauge("kronika_cluster_partitions_under_replicated", counts.under_replicated,
            "Partitions with a replica that is offline or out of sync.");
  out.Gauge("kronika_cluster_partitions_at_min_isr", counts.at_min_isr,
            "Partitions with exactly min.insync.replicas replicas in sync.");
  out.Gauge("kronika_cluster_partitions_under_min_isr", counts.under_min_isr,
            "Partitions with fewer than min.insync.replicas replicas in sync.");
  out.Gauge("kronika_cluster_partitions_unwritable", counts.unwritable,
            "Partitions that cannot accept writes with acks=all.");
}

}  // namespace kronika::broker
