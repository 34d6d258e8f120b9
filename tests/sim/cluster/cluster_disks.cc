// Disks that run short of room and get some again: whoever cannot write hands over, and what others
// can take goes on.
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A second until the disk is looked at, and as many transfers one after the other as there are.
constexpr Duration kHandOverMax = seconds(6);

// That another voter could lead; the broker `drained` cannot.
bool LeadsAnything(SimBroker& broker, BrokerId drained = kNoBroker) {
  bool out = false;
  broker.ForEachGroup([&](raft::Group& group) {
    const raft::NodeStatus status = group.node().status();
    const auto could = [&](raft::ReplicaId voter) {
      return voter != status.self && voter.broker != drained;
    };
    out = out || (group.id() != kMetadataGroup && status.role == raft::Role::kLeader &&
                  std::ranges::any_of(status.membership.voters, could));
  });
  return out;
}

// Those of partition 0. A replica that is placed on a full disk stays empty until there is room.
std::vector<broker::PartitionStatus> ReplicasWithRecords(SimCluster& cluster, const Uuid& topic) {
  std::vector<broker::PartitionStatus> out;
  for (auto& broker : cluster.brokers()) {
    const auto* replica = broker->FindReplica(topic, 0);
    if (replica != nullptr && replica->Status().high_watermark > 0)
      out.push_back(replica->Status());
  }
  return out;
}

}  // namespace

bool ShortenDisk(SimCluster& cluster, SimBroker& victim) {
  LeaveRoom(victim, cluster.rng().Chance(0.5) ? kSimDiskReserve * 3 / 4 : kSimDiskReserve / 4);
  return victim.running();
}

// While the others have room.
bool ShortenDiskWhileSound(SimCluster& cluster, SimBroker& victim, BrokerId drained) {
  cluster.HealFaults();
  if (!cluster.RunUntilTrue([&] { return cluster.Sound(); }, seconds(8))) return false;
  LeaveRoom(victim, kSimDiskReserve * 3 / 4);
  const auto low = [&] { return victim.running() && victim.broker().disk().low(); };
  if (!cluster.RunUntilTrue(low, seconds(3))) return false;
  const auto did_all_it_can = [&] { return !low() || !LeadsAnything(victim, drained); };
  bool was_done = false;
  const auto handed_over = [&] {
    was_done = was_done || did_all_it_can();
    return !low() || !LeadsAnything(victim);
  };
  // A move may have added the first possible successor just now.
  if (!cluster.RunUntilTrue(handed_over, kHandOverMax) && !did_all_it_can() &&
      !(was_done && cluster.RunUntilTrue(did_all_it_can, kHandOverMax))) {
    cluster.Violation(fmt::format("the disk of broker {} is short of room, and it leads on:{}",
                                  victim.id().value, DescribeGroups(cluster.brokers())));
  }
  cluster.RunFor(milliseconds(cluster.rng().Below(3000)));
  return true;
}

// Every disk is nearly full: nothing is taken but what leads to a new start of the log, which would
// free some (SAFETY B11).
bool TrimOverFullDisks(SimCluster& cluster, SimBroker&) {
  const auto log = cluster.load().trimmed();
  if (!log) return false;
  cluster.HealFaults();
  if (!cluster.RunUntilTrue([&] { return cluster.Sound(); }, seconds(8))) return false;
  for (auto& broker : cluster.brokers()) LeaveRoom(*broker, kSimDiskReserve / 4);
  const auto full = [&] {
    return std::ranges::all_of(cluster.brokers(), [](const auto& broker) {
      return broker->running() && broker->broker().disk().nearly_full();
    });
  };
  if (!cluster.RunUntilTrue(full, seconds(3))) return false;
  const auto replicas = [&] { return ReplicasWithRecords(cluster, log->topic); };
  std::int64_t start = -1;
  for (const auto& replica : replicas()) start = std::max(start, replica.log_start_offset);
  if (start < 0 || cluster.oracle().End(*log) <= start) return false;
  const auto moved = [&](const auto& replica) { return replica.log_start_offset > start; };
  if (cluster.RunUntilTrue([&] { return std::ranges::all_of(replicas(), moved); }, seconds(20)))
    return true;
  // A follower whose log ends at or before that start can do no more than delete all of it.
  const auto freed = [&](const auto& replica) {
    return moved(replica) || replica.log_start_offset == replica.high_watermark;
  };
  if (std::ranges::none_of(replicas(), moved) || !std::ranges::all_of(replicas(), freed)) {
    std::string logs;
    for (const auto& replica : replicas())
      logs += fmt::format(" {}..{}", replica.log_start_offset, replica.high_watermark);
    cluster.Violation(fmt::format("the disks stay full: the logs{} should start behind {}:{}", logs,
                                  start, DescribeGroups(cluster.brokers())));
  }
  return true;
}

}  // namespace kronika::sim
