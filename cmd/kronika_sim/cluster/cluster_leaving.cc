// An operator who drains brokers and takes them back, and, in a share of the seeds, takes the
// fourth one out of the cluster while everything else goes on.
//
//   four brokers ─▶ decommission (taken back, begun again) ─▶ gone ─▶ it knows, has nothing left,
//   and is not let in again ─▶ three brokers
//
// A command that is refused, or not answered, because of other faults is given again later.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/controller/absence_check.h"
#include "cmd/kronika_sim/cluster/cluster_world.h"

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
bool LeadsWhatOthersCould(broker::Broker& broker) {
  bool out = false;
  broker.groups().ForEach([&](raft::Group& group) {
    const raft::NodeStatus status = group.node().status();
    out = out || (status.role == raft::Role::kLeader && status.membership.voters.size() > 1);
  });
  return out;
}

}  // namespace

// True once the controller has taken it.
bool ClusterWorld::Command(BrokerId broker, StateChange change) {
  std::vector<SimBroker*> asked;
  for (auto& each : brokers_) {
    if (each->running() && !each->paused()) asked.push_back(each.get());
  }
  if (asked.empty()) return false;
  auto taken = std::make_shared<std::optional<bool>>();
  const std::string payload = broker::EncodeStateRequest({broker, change, kAnyNumber});
  asked[rng_.Below(asked.size())]->broker().controller().Ask(
      broker::CallKind::kChangeState, Slice::CopyOf(payload), scheduler_.Now() + seconds(6),
      [taken](Result<Slice> answer) { *taken = answer.has_value(); });
  scheduler_.RunUntilTrue([&] { return taken->has_value(); }, seconds(8));
  return taken->value_or(false);
}

bool ClusterWorld::Drain(SimBroker& victim) {
  TakeBackDrained();
  if (!Command(victim.id(), StateChange::kDrain)) return false;
  drained_ = victim.id();
  return true;
}

void ClusterWorld::TakeBackDrained() {
  if (drained_ && Command(*drained_, StateChange::kUndrain)) drained_.reset();
}

// It leads nothing within moments, nor after a restart, until it is taken back.
bool ClusterWorld::DrainWhileSound(SimBroker& victim) {
  HealFaults();
  load_->mover().Rest();
  const auto sound = [this] { return load_->mover().rests() && NothingMoves() && Sound(); };
  const bool drained = scheduler_.RunUntilTrue(sound, seconds(8)) && Drain(victim);
  const auto leads_nothing = [&] {
    return victim.running() && victim.broker().NotReadyReason().empty() &&
           !LeadsWhatOthersCould(victim.broker());
  };
  for (int life = 0; drained && life < 2 && !Failed(); ++life) {
    if (life == 1) {
      Stop(victim);
      victim.Start();
    }
    if (!scheduler_.RunUntilTrue(leads_nothing, kDrainMax) && drained_)
      Violation(fmt::format("broker {} is drained, and it leads on", victim.id().value));
    scheduler_.RunFor(milliseconds(rng_.Below(3000)));
  }
  TakeBackDrained();
  load_->mover().Resume();
  return drained;
}

SimBroker* ClusterWorld::Leaver() {
  const bool is_there = founders_ > kBrokersThatStay && brokers_.size() == founders_;
  return is_there ? brokers_.back().get() : nullptr;
}

bool ClusterWorld::LeaverIsGone() {
  return std::ranges::any_of(brokers_, [this](auto& broker) {
    if (!broker->running()) return false;
    const auto* known = broker->broker().Image()->FindBroker(Leaver()->id());
    return known && known->state == BrokerState::kGone;
  });
}

// One step of it, whatever else is wrong.
void ClusterWorld::PursueLeaving() {
  if (!Leaver()) return;
  if (leaves_ && LeaverIsGone()) return LetGo();
  if (leaves_ && rng_.Chance(0.1) && Command(Leaver()->id(), StateChange::kUndrain)) {
    Count("decommission taken back");
    leaves_ = false;
  } else if (!leaves_ && rng_.Chance(0.5) && Command(Leaver()->id(), StateChange::kDecommission)) {
    Count("decommission begun");
    leaves_ = true;
    load_->BrokerLeaves();
  }
}

void ClusterWorld::EndLeaving() {
  if (!Leaver() || Failed()) return;
  const auto begun = [this] {
    return leaves_ || Command(Leaver()->id(), StateChange::kDecommission);
  };
  leaves_ = scheduler_.RunUntilTrue(begun, seconds(30));
  load_->BrokerLeaves();
  if (!leaves_) return Violation("the fourth broker may not leave:" + DescribeBrokers());
  if (!scheduler_.RunUntilTrue([this] { return Failed() || LeaverIsGone(); }, seconds(90)))
    return Violation("the fourth broker does not get rid of what it has:" + DescribeBrokers());
  if (Failed()) return;
  LetGo();
}

void ClusterWorld::LetGo() {
  HealFaults();
  SimBroker& leaver = *Leaver();
  const auto knows = [&] {
    return leaver.ended() || (leaver.running() && leaver.broker().decommissioned());
  };
  if (!scheduler_.RunUntilTrue(knows, seconds(20)))
    return Violation("a broker that is out of the cluster does not know it:" + DescribeBrokers());
  const auto is_empty = [&] { return leaver.ended() || !HoldsPartitions(leaver); };
  if (!scheduler_.RunUntilTrue(is_empty, seconds(10)))
    return Violation("a broker that is out of the cluster keeps partitions: " +
                     fmt::format("{}", fmt::join(leaver.disk().Names(), " ")));
  leaver.Kill();
  leaver.Start();
  if (!scheduler_.RunUntilTrue([&] { return leaver.ended(); }, seconds(20)) ||
      leaver.end_reason().find("was decommissioned") == std::string::npos)
    return Violation("a broker that is out of the cluster is let in again: " + leaver.end_reason());
  leaver.Kill();
  brokers_.pop_back();
  Count("broker decommissioned");
}

}  // namespace kronika::sim
