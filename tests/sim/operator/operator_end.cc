// The end of an operator's seed: what the refusals advise, and what has to be there then.
//
//   wrong processes are switched off, all others started ─▶ the lost disk is replaced ─▶ the
//   drained are taken back ─▶ who was added joins ─▶ who leaves is gone ─▶ all level
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/operator/operator_world.h"

namespace kronika::sim {

using metadata::BrokerState;
using std::chrono::seconds;
using Verb = OperatorCommand::Verb;

// The command is right, and taken once the cluster has heard of what was started.
void OperatorWorld::Insist(const OperatorCommand& command) {
  const auto taken = [&] { return commands_.GiveCommand(command); };
  if (!cluster_.Failed() && !cluster_.Await(taken, seconds(40)))
    cluster_.Violation(
        fmt::format("'{}' is right, and is not taken within 40 s", command.Describe()));
}

void OperatorWorld::Recover() {
  cluster_.StartRightProcesses();
  if (const auto lost = cluster_.lost()) Insist({Verb::kReplace, lost->broker, lost->directory});
  for (const auto& [id, member] : std::map(cluster_.model().members())) {
    if (member.state == BrokerState::kDrained) Insist({Verb::kUndrain, id});
  }
  ResolveAbsent();
  BringIn();
  const auto well = [this] {
    return EveryReplicaLevel(cluster_.brokers()) && Whole(*cluster_.newest()) &&
           std::ranges::all_of(cluster_.model().members(), [this](const auto& member) {
             if (member.second.state == BrokerState::kGone) return true;
             const SimBroker* machine = cluster_.MachineOf(member.first);
             return member.second.state == BrokerState::kServing && machine &&
                    const_cast<SimBroker*>(machine)->broker().readiness().NotReadyReason().empty();
           });
  };
  if (!cluster_.Failed() && !cluster_.Await(well, seconds(90)))
    cluster_.Violation("the cluster is not well within 90 s of the right commands");
  if (!cluster_.Failed()) CheckGone();
  if (!cluster_.Failed()) load_.CheckServing();
  if (!cluster_.Failed()) load_.CheckRecords();
}

// Brokers that were let in under a directory that nobody has.
void OperatorWorld::ResolveAbsent() {
  for (const auto& [id, member] : std::map(cluster_.model().members())) {
    const bool is_there = std::ranges::find(cluster_.brokers(), id, [](const auto& each) {
                            return each->id();
                          }) != cluster_.brokers().end();
    if (is_there || member.state != BrokerState::kServing) continue;
    if (const SimBroker* stranger = cluster_.MachineOf(id)) {
      Insist({Verb::kReplace, id, stranger->directory()});
    } else {
      Insist({Verb::kDecommission, id});
    }
  }
}

void OperatorWorld::BringIn() {
  std::vector<BrokerId> ids;
  for (const auto& stranger : cluster_.strangers()) ids.push_back(stranger->id());
  for (const BrokerId id : ids) {
    SimBroker& stranger = *cluster_.MachineOf(id);
    if (cluster_.model().Find(id)) {
      // It came too late: the id was used.
      cluster_.DropStranger(id);
      continue;
    }
    if (cluster_.model().OwnerOf(stranger.directory()) != kNoBroker)
      cluster_.StartOnNewDirectory(stranger);
    // Without it the cluster may take a namesake that asked a moment ago.
    Insist({Verb::kAdd, id, stranger.directory()});
  }
}

// Who was decommissioned has nothing left, and is not let in again.
void OperatorWorld::CheckGone() {
  for (const auto& machine : cluster_.gone()) {
    SimBroker& gone = *machine;
    const auto knows = [&] {
      return !gone.running() || (gone.broker().decommissioned() && !HoldsPartitions(gone));
    };
    if (!cluster_.Await(knows, seconds(30)))
      return cluster_.Violation(
          fmt::format("broker {} is gone, and does not end", gone.id().value));
    gone.Kill();
    gone.Start();
    if (!cluster_.Await([&] { return gone.ended(); }, seconds(20)) ||
        gone.end_reason().find("was decommissioned") == std::string::npos)
      return cluster_.Violation(fmt::format("broker {} was decommissioned, and is let in again: {}",
                                            gone.id().value, gone.end_reason()));
  }
}

}  // namespace kronika::sim
