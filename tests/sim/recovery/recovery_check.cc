#include "tests/sim/recovery/recovery_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/image/losses.h"

namespace kronika::sim {

using std::chrono::seconds;

namespace {

bool HasAllReplicas(const metadata::Image& image, const SimBroker& broker) {
  const metadata::Broker& known = *image.FindBroker(broker.id());
  return known.directory == broker.directory() &&
         std::ranges::none_of(AllGroups(image), [&](GroupId group) {
           const raft::ReplicaId replica = image.FindMembers(group)->ReplicaOf(known.id);
           return replica.valid() && metadata::IsLost(known, replica);
         });
}

void CheckLog(RecoveryCluster& cluster, const LogId& log, const metadata::GroupMembers& members) {
  std::optional<std::vector<OracleRecord>> first;
  for (auto& broker : cluster.members()) {
    if (!members.ReplicaOf(broker->id()).valid()) continue;
    const std::string name =
        fmt::format("{}-{} on broker {}", broker->broker().Image()->FindTopic(log.topic)->name,
                    log.partition, broker->id().value);
    const auto records = cluster.Read(*broker, log);
    if (!records)
      return cluster.Violation(name + " cannot be read:" + DescribeGroups(cluster.members()));
    if (const auto wrong = cluster.oracle().CheckReplica(log, *records); !wrong.empty())
      return cluster.Violation(fmt::format("{}: {}", name, wrong));
    if (first && records != first) return cluster.Violation(name + " differs from another replica");
    first = records;
  }
}

}  // namespace

bool Well(const SimBrokers& members) {
  if (!EveryReplicaLevel(members)) return false;
  const auto image = members.front()->broker().Image();
  return Whole(*image) && std::ranges::all_of(members, [&](const auto& each) {
           return each->broker().readiness().NotReadyReason().empty() &&
                  each->broker().Image()->applied == image->applied &&
                  HasAllReplicas(*image, *each);
         });
}

void CheckRecovered(RecoveryCluster& cluster) {
  const auto well = [&] { return Well(cluster.members()); };
  if (!cluster.Await(well, seconds(120)))
    return cluster.Violation("the cluster is not well within 120 s:" +
                             DescribeGroups(cluster.members()));
  const std::uint64_t before = cluster.oracle().acknowledged();
  cluster.Pass(seconds(1));
  if (cluster.oracle().acknowledged() == before) return cluster.Violation("no record is taken");
  cluster.SetWrites(false);
  cluster.Pass(seconds(2));
  if (!cluster.Await(well, seconds(30)))
    return cluster.Violation("no rest:" + DescribeGroups(cluster.members()));
  const auto image = cluster.members().front()->broker().Image();
  for (auto& broker : cluster.members()) {
    if (!broker->broker().Image()->SameContent(*image))
      return cluster.Violation(fmt::format("broker {} has other metadata", broker->id().value));
  }
  image->groups.ForEach([&](GroupId group, const metadata::GroupPlace& place) {
    if (!cluster.Failed())
      CheckLog(cluster, {place.topic, place.partition}, *image->FindMembers(group));
  });
  cluster.SetWrites(true);
}

}  // namespace kronika::sim
