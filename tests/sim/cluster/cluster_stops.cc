// Brokers that are asked to end: others lead first, and nobody has to elect where the cluster was
// sound.
#include <fmt/format.h>

#include <map>

#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// What a broker leads, and in which terms.
struct Leaderships {
  BrokerId broker;
  std::map<GroupId, Term> led;
};

Leaderships LeadershipsOf(SimBroker& broker) {
  Leaderships out{.broker = broker.id()};
  broker.ForEachGroup([&](raft::Group& group) {
    const auto& status = group.status();
    if (status.role == raft::Role::kLeader && status.membership.voters.size() > 1)
      out.led[group.id()] = status.term;
  });
  return out;
}

// Each is led by somebody else, who did not have to be elected against a silent leader.
void CheckLeaderships(SimCluster& cluster, const Leaderships& leaderships) {
  for (const auto& [id, term] : leaderships.led) {
    for (auto& broker : cluster.brokers()) {
      if (broker->id() == leaderships.broker || !broker->running()) continue;
      raft::Group* group = broker->FindGroup(id);
      if (!group || group->status().role != raft::Role::kLeader || group->status().by_transfer)
        continue;
      // Whoever leads an undeleted topic campaigns again, above the floor of its name.
      const auto place = broker->broker().Image()->FindGroup(id);
      const Term floor = place ? place.topic->epoch_floor : Term{};
      if (term <= floor && floor < group->status().term) continue;
      if (group->status().term > term)
        cluster.Violation(
            fmt::format("broker {} stopped and did not hand group {} over: broker {} had to "
                        "be elected",
                        leaderships.broker.value, id.value, broker->id().value));
    }
  }
}

}  // namespace

bool StopOne(SimCluster& cluster, SimBroker& victim) {
  return cluster.Stop(victim);
}

// One after the other, each when the cluster is sound.
bool StopWhileSound(SimCluster& cluster, SimBroker&) {
  cluster.HealFaults();
  bool all = true;
  cluster.load().mover().Rest();
  for (auto& broker : cluster.brokers()) {
    const auto sound = [&] { return cluster.SoundAndAtRest(); };
    if (!cluster.RunUntilTrue(sound, seconds(8))) {
      cluster.load().mover().Resume();
      return false;
    }
    const Leaderships leaderships = LeadershipsOf(*broker);
    all = cluster.Stop(*broker) && all;
    cluster.RunFor(milliseconds(cluster.rng().Below(1500)));
    CheckLeaderships(cluster, leaderships);
    broker->Start();
  }
  cluster.load().mover().Resume();
  return all;
}

}  // namespace kronika::sim
