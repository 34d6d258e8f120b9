#include "tests/sim/recovery/recovery_disasters.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/recovery/hold.h"
#include "broker/rpc/operations.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// As `kronika cluster hold` does.
void PutBackHeld(SimBroker& broker, SimBroker::Directory copy) {
  copy.pairs[std::string(broker::kHoldKey)] = broker::EncodeHold({.copy = true});
  broker.PutDirectory(copy);
}

void MovePartition(RecoveryCluster& cluster) {
  std::vector<BrokerId> target;
  for (std::uint64_t draws = 1 + cluster.rng().Below(4); draws > 0; --draws) {
    const BrokerId id = cluster.Any(cluster.members()).id();
    if (std::ranges::count(target, id) == 0) target.push_back(id);
  }
  const auto topic = fmt::format("t{}", 1 + cluster.rng().Below(3));
  cluster.Ask(broker::CallKind::kMovePartitions,
              broker::EncodePayload(
                  broker::op::MovePartitions::Request{.moves = {{topic, 0, std::move(target)}}}));
}

// So that replicas differ, logs end in entries that were never committed, and members change.
void Unrest(RecoveryCluster& cluster) {
  for (std::uint64_t steps = 1 + cluster.rng().Below(5); steps > 0; --steps) {
    SimBroker& victim = cluster.Any(cluster.members());
    switch (cluster.rng().Below(6)) {
      case 0:
        for (auto& other : cluster.members()) cluster.network().Cut(victim.id(), other->id());
        if (cluster.rng().Chance(0.5)) break;
        [[fallthrough]];
      case 1:
        for (auto& other : cluster.members()) cluster.network().Cut(other->id(), victim.id());
        break;
      case 2:
        cluster.Restart(victim);
        break;
      case 3:
        cluster.CreateTopic(1, static_cast<std::int16_t>(2 + cluster.rng().Below(2)));
        break;
      case 4:
        MovePartition(cluster);
        break;
      default:
        cluster.network().HealAll();
    }
    cluster.Pass(milliseconds(1 + cluster.rng().Below(cluster.rng().Chance(0.5) ? 300 : 3000)));
  }
}

// All but one at most. Some survivors lose power in the same moment.
void LoseBrokers(RecoveryCluster& cluster) {
  cluster.Count("brokers lost");
  for (std::uint64_t left = 1 + cluster.rng().Below(cluster.members().size() - 1);
       cluster.members().size() > left;) {
    const BrokerId lost = cluster.Any(cluster.members()).id();
    cluster.log().Info("DISASTER broker {} is lost", lost.value);
    cluster.LoseMember(lost);
  }
  for (auto& survivor : cluster.members()) {
    if (cluster.rng().Chance(0.3)) cluster.Restart(*survivor);
  }
}

// Every broker lives on, and most of them have lost the folder of one partition.
void DamageReplicas(RecoveryCluster& cluster) {
  cluster.Count("replicas damaged");
  for (auto& broker : cluster.members()) broker->BeginStop();
  const auto stopped = [&] { return std::ranges::all_of(cluster.members(), &SimBroker::stopped); };
  if (!cluster.Await(stopped, seconds(30))) return cluster.Violation("the brokers did not stop");
  const SimBroker* spared = cluster.rng().Chance(0.8) ? &cluster.Any(cluster.members()) : nullptr;
  const std::string folder = fmt::format("t3-{}/", 1 + cluster.rng().Below(2));
  cluster.log().Info("DISASTER {} is gone", folder);
  std::vector<SimBroker::Directory> whole;
  for (auto& broker : cluster.members()) {
    broker->Kill();
    SimBroker::Directory directory = whole.emplace_back(broker->CopyDirectory());
    std::erase_if(directory.files,
                  [&](const auto& file) { return file.first.starts_with(folder); });
    if (broker.get() != spared) broker->PutDirectory(directory);
    broker->Start();
  }
  cluster.Pass(seconds(3));
  // One that has no other partition takes its disk for unmounted, and asks for the folder.
  for (std::size_t i = 0; i < cluster.members().size(); ++i) {
    SimBroker& broker = *cluster.members()[i];
    if (!broker.ended() || !broker.end_reason().contains("nor any other partition")) continue;
    cluster.Count("only folder put back");
    broker.Kill();
    broker.PutDirectory(whole[i]);
    broker.Start();
  }
}

void HoldAllAsCopies(RecoveryCluster& cluster) {
  for (auto& broker : cluster.members()) broker->Kill();
  for (auto& broker : cluster.members()) {
    PutBackHeld(*broker, broker->CopyDirectory());
    broker->Start();
  }
}

// The operator forgets to hold them. All but the last are of one moment, so none of these refuses
// another, and they write a second history beside that of the last.
void LetCopiesRun(RecoveryCluster& cluster) {
  cluster.Count("copies ran");
  cluster.oracle().Fork();
  for (auto& broker : cluster.members()) {
    if (broker != cluster.members().back()) broker->Start();
  }
  cluster.Pass(seconds(3));
  cluster.CreateTopic(1, 2);
  cluster.Pass(milliseconds(1 + cluster.rng().Below(3000)));
  for (auto& broker : cluster.members()) broker->Kill();
  cluster.oracle().Fork();
}

// Each broker's copy is of another moment.
void RestoreCopies(RecoveryCluster& cluster) {
  cluster.Count("copies restored");
  std::vector<SimBroker::Directory> copies;
  const bool run = cluster.rng().Chance(0.5);
  for (auto& broker : cluster.members()) {
    if (!run || broker == cluster.members().front() || broker == cluster.members().back())
      Unrest(cluster);
    copies.push_back(broker->CopyDirectory());
  }
  Unrest(cluster);
  cluster.network().HealAll();
  cluster.log().Info("DISASTER all brokers come back from copies");
  for (auto& broker : cluster.members()) broker->Kill();
  for (std::size_t i = 0; i < copies.size(); ++i) cluster.members()[i]->PutDirectory(copies[i]);
  if (run) LetCopiesRun(cluster);
  HoldAllAsCopies(cluster);
}

}  // namespace

void CauseDisaster(RecoveryCluster& cluster) {
  const std::uint64_t kind = cluster.rng().Below(10);
  if (kind == 0) {
    DamageReplicas(cluster);
  } else if (kind <= 2) {
    RestoreCopies(cluster);
  } else if (kind <= 4) {
    AdmitCopy(cluster);
    cluster.oracle().Fork();
    HoldAllAsCopies(cluster);
  } else {
    Unrest(cluster);
    LoseBrokers(cluster);
  }
  cluster.network().HealAll();
}

}  // namespace kronika::sim
