// See cluster_balance.h.
#include "tests/sim/cluster/cluster_balance.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/rpc/operations.h"
#include "metadata/balance/goals.h"
#include "proto/controller.pb.h"
#include "tests/sim/brokers/replica_levels.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

metadata::ImagePtr Balancing::Newest() const {
  metadata::ImagePtr newest;
  for (SimBroker* broker : cluster_.Responsive()) {
    const auto image = broker->broker().Image();
    if (!newest || image->applied > newest->applied) newest = image;
  }
  return newest;
}

bool Balancing::ReleasePins() {
  const metadata::ImagePtr image = Newest();
  if (!image) return false;
  bool taken = true;
  image->topic_names.ForEach([&](const std::string& name, const Uuid&) {
    const std::vector<SimBroker*> asked = cluster_.Responsive();
    broker::wire::ReleasePins request;
    request.set_topic(name);
    request.set_partition(metadata::kAllPartitions);
    taken = taken && !asked.empty() &&
            cluster_.AskController(*asked.front(), broker::op::ReleasePins::kSpec.kind,
                                   broker::EncodePayload(request));
  });
  return taken;
}

bool Balancing::Watch(Duration duration) {
  constexpr milliseconds kStep(50);
  bool moves = false;
  for (auto steps = duration / kStep; steps > 0; --steps) {
    cluster_.RunFor(kStep);
    const metadata::ImagePtr image = Newest();
    if (!image) continue;
    for (const GroupId id : AllGroups(*image)) {
      const auto& wish = image->FindMembers(id)->wish;
      moves = moves || wish;
      if (wish && wishes_seen_.emplace(id, wish->metadata_index).second)
        cluster_.Count(fmt::format("moves for {}", NameOf(wish->reason)));
    }
  }
  return moves;
}

void Balancing::OutlastAbsence(SimBroker& victim) {
  if (!victim.running() || victim.paused()) return;
  victim.Kill();
  Watch(seconds(3));  // until the controller has missed it
  const metadata::ImagePtr before = Newest();
  Watch(milliseconds(1000 + cluster_.rng().Below(7000)));
  const metadata::ImagePtr after = Newest();
  victim.Start();
  const auto* known = before && after ? after->FindBroker(victim.id()) : nullptr;
  if (!known || known->state != metadata::BrokerState::kServing) return;
  before->groups.ForEach([&](GroupId id, const metadata::GroupPlace&) {
    const metadata::GroupMembers& had = *before->FindMembers(id);
    const metadata::PartitionPtr now = after->FindGroup(id).partition;
    if (had.wish || !had.ReplicaOf(victim.id()).valid() || !now || now->pinned) return;
    if (!now->members.ReplicaOf(victim.id()).valid())
      cluster_.Violation(fmt::format("broker {} lost its replica of group {} in its absence",
                                     victim.id().value, id.value));
  });
}

void Balancing::Pursue() {
  if (!cluster_.scenario().balances || cluster_.Failed()) return;
  ReleasePins();
  if (cluster_.brokers().size() > Scenario::kBrokersThatStay && cluster_.rng().Chance(0.4))
    OutlastAbsence(cluster_.AnyBroker());
  Watch(milliseconds(cluster_.rng().Below(1500)));
}

void Balancing::Finish() {
  if (!cluster_.scenario().balances || cluster_.Failed()) return;
  // If not, the caller finds that nothing converges.
  if (!cluster_.RunUntilTrue([this] { return cluster_.load().settled(); }, seconds(60))) return;
  for (int round = 0; round < 20; ++round) {
    const bool level = EveryReplicaLevel(cluster_.brokers()) && ReleasePins();
    if (!Watch(seconds(6)) && level) return CheckEven();
  }
  cluster_.Violation("the balancer's moves do not end:" + cluster_.DescribeBrokers());
}

void Balancing::CheckEven() {
  std::map<BrokerId, int> replicas;
  Newest()->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    for (const auto& partition : topic->partitions) {
      for (const auto voter : partition->members.voters) ++replicas[voter.broker];
      if (!partition->members.learners.empty())
        cluster_.Violation("a learner is left in " + topic->name);
    }
  });
  std::vector<int> counts;
  for (const auto& broker : cluster_.brokers()) counts.push_back(replicas[broker->id()]);
  const auto [least, most] = std::ranges::minmax(counts);
  if (metadata::IsUneven(most, least, 1)) {
    cluster_.Violation(fmt::format("the brokers have {} to {} replicas, and nothing moves:{}",
                                   least, most, cluster_.DescribeBrokers()));
  }
}

}  // namespace kronika::sim
