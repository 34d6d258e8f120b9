#include "tests/sim/cluster/cluster_leaving.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/rpc/operations.h"

namespace kronika::sim {

using metadata::BrokerState;
using metadata::StateChange;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// As for a disk that is short of room, and the metadata group behind the partitions.
constexpr Duration kDrainMax = seconds(8);
constexpr std::uint32_t kAnyNumber = 1000;  // of partitions that may be offline

// Of what somebody else could lead.
bool LeadsWhatOthersCould(SimBroker& broker) {
  bool out = false;
  broker.ForEachGroup([&](raft::Group& group) {
    const raft::NodeStatus status = group.node().status();
    out = out || (status.role == raft::Role::kLeader && status.membership.voters.size() > 1);
  });
  return out;
}

// True once the controller has taken it.
bool AskToChangeState(SimCluster& cluster, BrokerId broker, StateChange change) {
  const std::vector<SimBroker*> asked = cluster.Responsive();
  if (asked.empty()) return false;
  SimBroker& chosen = *asked[cluster.rng().Below(asked.size())];
  const std::string payload =
      broker::EncodePayload(broker::StateRequest{broker, change, kAnyNumber});
  return cluster.AskController(chosen, broker::CallKind::kChangeState, payload).has_value();
}

// According to the newest metadata of any running broker.
bool IsBeingDecommissioned(SimCluster& cluster, BrokerId id) {
  metadata::ImagePtr newest;
  for (const auto& broker : cluster.brokers()) {
    const metadata::ImagePtr image = broker->running() ? broker->broker().Image() : nullptr;
    if (image && (!newest || newest->applied < image->applied)) newest = image;
  }
  const auto* known = newest ? newest->FindBroker(id) : nullptr;
  return known && known->state == BrokerState::kLeaving;
}

}  // namespace

bool Drainer::Drain(SimBroker& victim) {
  Undrain();
  if (!AskToChangeState(cluster_, victim.id(), StateChange::kDrain)) return false;
  drained_ = victim.id();
  return true;
}

void Drainer::Undrain() {
  // A decommission replaces the drain, and an undrain would cancel it.
  if (drained_ && IsBeingDecommissioned(cluster_, *drained_)) drained_.reset();
  if (drained_ && AskToChangeState(cluster_, *drained_, StateChange::kUndrain)) drained_.reset();
}

// It leads nothing within moments, nor after a restart, until it is taken back.
bool Drainer::DrainWhileSound(SimBroker& victim) {
  cluster_.HealFaults();
  cluster_.load().mover().Rest();
  const auto sound = [this] { return cluster_.SoundAndAtRest(); };
  const bool drained = cluster_.RunUntilTrue(sound, seconds(8)) && Drain(victim);
  const auto leads_nothing = [&] { return victim.ready() && !LeadsWhatOthersCould(victim); };
  for (int life = 0; drained && life < 2 && !cluster_.Failed(); ++life) {
    if (life == 1) {
      cluster_.Stop(victim);
      victim.Start();
    }
    if (!cluster_.RunUntilTrue(leads_nothing, kDrainMax) && drained_)
      cluster_.Violation(fmt::format("broker {} is drained, and it leads on", victim.id().value));
    cluster_.RunFor(milliseconds(cluster_.rng().Below(3000)));
  }
  Undrain();
  cluster_.load().mover().Resume();
  return drained;
}

SimBroker* Decommission::Leaver() const {
  const std::size_t founders = cluster_.scenario().founders;
  const bool is_there =
      founders > Scenario::kBrokersThatStay && cluster_.brokers().size() == founders;
  return is_there ? cluster_.brokers().back().get() : nullptr;
}

bool Decommission::LeaverIsGone() {
  return std::ranges::any_of(cluster_.brokers(), [this](auto& broker) {
    if (!broker->running()) return false;
    const auto* known = broker->broker().Image()->FindBroker(Leaver()->id());
    return known && known->state == BrokerState::kGone;
  });
}

void Decommission::Pursue() {
  if (!Leaver()) return;
  if (leaves_ && LeaverIsGone()) return LetGo();
  if (leaves_) {
    if (cluster_.rng().Chance(0.1)) TakeBack();
    return;
  }
  if (!cluster_.rng().Chance(0.5) ||
      !AskToChangeState(cluster_, Leaver()->id(), StateChange::kDecommission))
    return;
  cluster_.Count("decommission begun");
  leaves_ = true;
  cluster_.load().BrokerLeaves();
  // Most decommissions have ended by the next round, so some are taken back during their moves.
  if (!cluster_.rng().Chance(0.4)) return;
  cluster_.RunFor(milliseconds(cluster_.rng().Below(600)));
  TakeBack();
}

void Decommission::TakeBack() {
  if (LeaverIsGone() || !AskToChangeState(cluster_, Leaver()->id(), StateChange::kUndrain)) return;
  cluster_.Count("decommission taken back");
  leaves_ = false;
}

void Decommission::Finish() {
  if (!Leaver() || cluster_.Failed()) return;
  // An undrain that was not answered may have taken effect, so the command is given again.
  const auto begun = [this] {
    return LeaverIsGone() || AskToChangeState(cluster_, Leaver()->id(), StateChange::kDecommission);
  };
  leaves_ = cluster_.RunUntilTrue(begun, seconds(30));
  cluster_.load().BrokerLeaves();
  if (!leaves_)
    return cluster_.Violation("the fourth broker may not leave:" + cluster_.DescribeBrokers());
  if (!cluster_.RunUntilTrue([this] { return cluster_.Failed() || LeaverIsGone(); }, seconds(90)))
    return cluster_.Violation("the fourth broker does not get rid of what it has:" +
                              cluster_.DescribeBrokers());
  if (cluster_.Failed()) return;
  LetGo();
}

void Decommission::LetGo() {
  cluster_.HealFaults();
  SimBroker& leaver = *Leaver();
  const auto knows = [&] {
    return leaver.ended() || (leaver.running() && leaver.broker().decommissioned());
  };
  if (!cluster_.RunUntilTrue(knows, seconds(20)))
    return cluster_.Violation("a broker that is out of the cluster does not know it:" +
                              cluster_.DescribeBrokers());
  const auto is_empty = [&] { return leaver.ended() || !HoldsPartitions(leaver); };
  if (!cluster_.RunUntilTrue(is_empty, seconds(10)))
    return cluster_.Violation("a broker that is out of the cluster keeps partitions: " +
                              fmt::format("{}", fmt::join(leaver.FileNames(), " ")));
  leaver.Kill();
  leaver.Start();
  if (!cluster_.RunUntilTrue([&] { return leaver.ended(); }, seconds(20)) ||
      leaver.end_reason().find("was decommissioned") == std::string::npos)
    return cluster_.Violation("a broker that is out of the cluster is let in again: " +
                              leaver.end_reason());
  leaver.Kill();
  cluster_.RemoveLastBroker();
  cluster_.Count("broker decommissioned");
}

}  // namespace kronika::sim
