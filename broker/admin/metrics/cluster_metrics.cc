#include "broker/admin/metrics/cluster_metrics.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "metadata/configs/topic_configs.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kBrokers{"kronika_cluster_brokers", MetricType::kGauge,
                                "Brokers of the cluster, alive or not."};
constexpr MetricFamily kAlive{"kronika_cluster_brokers_alive", MetricType::kGauge,
                              "Brokers of the cluster that are alive."};
constexpr MetricFamily kTopics{"kronika_cluster_topics", MetricType::kGauge,
                               "Topics of the cluster."};
constexpr MetricFamily kPartitions{"kronika_cluster_partitions", MetricType::kGauge,
                                   "Partitions of the cluster."};
constexpr MetricFamily kLeaderless{
    "kronika_cluster_partitions_leaderless", MetricType::kGauge,
    "Partitions without a leader that a majority of their replicas can follow."};
constexpr MetricFamily kUnderReplicated{"kronika_cluster_partitions_under_replicated",
                                        MetricType::kGauge,
                                        "Partitions with a replica that is away or not in sync."};
constexpr MetricFamily kAtMin{"kronika_cluster_partitions_at_min_isr", MetricType::kGauge,
                              "Partitions with exactly min.insync.replicas replicas in sync."};
constexpr MetricFamily kUnderMin{
    "kronika_cluster_partitions_under_min_isr", MetricType::kGauge,
    "Partitions with fewer than min.insync.replicas replicas in sync."};
constexpr MetricFamily kUnwritable{"kronika_cluster_partitions_unwritable", MetricType::kGauge,
                                   "Partitions that take no records with acks=all."};

std::int64_t Majority(const metadata::Partition& partition) {
  return std::ssize(partition.members.voters) / 2 + 1;
}

bool StillLeads(const ClusterView& view, BrokerId leader, const Uuid& topic,
                const metadata::Partition& partition) {
  const auto alive = std::ranges::count_if(partition.members.voters, [&](raft::ReplicaId voter) {
    return view.alive.contains(voter.broker);
  });
  if (!view.alive.contains(leader) || alive < Majority(partition)) return false;
  if (leader != view.self) return true;
  // A replica that stepped down is named as the leader until another one is elected.
  const Partition* here = view.replicas.Find(topic, partition.number);
  return here != nullptr && here->Status().leads;
}

}  // namespace

void CountPartitions(const ClusterView& view, const metadata::Topic& topic,
                     SomePartitions partitions, PartitionCounts& counts) {
  const std::int64_t in_sync_min =
      metadata::ResolveSettings(topic, view.topic_defaults).min_insync_replicas;
  const auto is_alive = [&](BrokerId broker) { return view.alive.contains(broker); };
  for (const auto& partition : partitions) {
    const PartitionLeadership told = view.leadership.Find(topic.id, partition->number);
    const bool led = StillLeads(view, told.leader, topic.id, *partition);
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
  out.Single(kBrokers, brokers);
  out.Single(kAlive, alive);
  out.Single(kTopics, static_cast<double>(view.image.topic_names.size()));
  out.Single(kPartitions, counts.all);
  out.Single(kLeaderless, counts.leaderless);
  out.Single(kUnderReplicated, counts.under_replicated);
  out.Single(kAtMin, counts.at_min_isr);
  out.Single(kUnderMin, counts.under_min_isr);
  out.Single(kUnwritable, counts.unwritable);
}

}  // namespace kronika::broker
