// The ways in which a simulated cluster loses its majorities; see recovery_world.h.
#include <fmt/format.h>

#include <algorithm>

#include "broker/recovery/hold.h"
#include "cmd/kronika_sim/recovery/recovery_world.h"
#include "cmd/kronika_sim/seeds/sim_log.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// As `kronika cluster hold` does.
void PutBackHeld(SimBroker& broker, SimBroker::Directory copy) {
  copy.pairs[std::string(broker::kHoldKey)] = broker::EncodeHold({.copy = true});
  broker.PutDirectory(copy);
}

}  // namespace

void RecoveryWorld::Disaster() {
  const std::uint64_t kind = rng_.Below(10);
  if (kind == 0) {
    DamageReplicas();
  } else if (kind <= 2) {
    RestoreCopies();
  } else if (kind <= 4) {
    AdmitCopy();
    oracle_.Fork();
    HoldAllAsCopies();
  } else {
    Unrest();
    LoseBrokers();
  }
  network_->HealAll();
}

// All but one at most. Some survivors lose power in the same moment.
void RecoveryWorld::LoseBrokers() {
  Count("brokers lost");
  for (std::uint64_t left = 1 + rng_.Below(members_.size() - 1); members_.size() > left;) {
    const auto lost = members_.begin() + static_cast<std::ptrdiff_t>(rng_.Below(members_.size()));
    log_->Info("DISASTER broker {} is lost", (*lost)->id().value);
    (*lost)->Crash({});
    old_.push_back(std::move(*lost));
    members_.erase(lost);
  }
  for (auto& survivor : members_) {
    if (rng_.Chance(0.3)) Restart(*survivor);
  }
}

// Every broker lives on, and most of them have lost the folder of one partition.
void RecoveryWorld::DamageReplicas() {
  Count("replicas damaged");
  for (auto& broker : members_) broker->BeginStop();
  const auto stopped = [this] { return std::ranges::all_of(members_, &SimBroker::stopped); };
  if (!Await(stopped, seconds(30))) return Violation("the brokers did not stop");
  const SimBroker* spared = rng_.Chance(0.8) ? &Any(members_) : nullptr;
  const std::string folder = fmt::format("t3-{}/", 1 + rng_.Below(2));
  log_->Info("DISASTER {} is gone", folder);
  std::vector<SimBroker::Directory> whole;
  for (auto& broker : members_) {
    broker->Kill();
    SimBroker::Directory directory = whole.emplace_back(broker->CopyDirectory());
    std::erase_if(directory.files,
                  [&](const auto& file) { return file.first.starts_with(folder); });
    if (broker.get() != spared) broker->PutDirectory(directory);
    broker->Start();
  }
  Pass(seconds(3));
  // One that has no other partition takes its disk for unmounted, and asks for the folder.
  for (std::size_t i = 0; i < members_.size(); ++i) {
    SimBroker& broker = *members_[i];
    if (!broker.ended() || !broker.end_reason().contains("nor any other partition")) continue;
    Count("only folder put back");
    broker.Kill();
    broker.PutDirectory(whole[i]);
    broker.Start();
  }
}

// Each broker's copy is of another moment.
void RecoveryWorld::RestoreCopies() {
  Count("copies restored");
  std::vector<SimBroker::Directory> copies;
  const bool run = rng_.Chance(0.5);
  for (auto& broker : members_) {
    if (!run || broker == members_.front() || broker == members_.back()) Unrest();
    copies.push_back(broker->CopyDirectory());
  }
  Unrest();
  network_->HealAll();
  log_->Info("DISASTER all brokers come back from copies");
  for (auto& broker : members_) broker->Kill();
  for (std::size_t i = 0; i < copies.size(); ++i) members_[i]->PutDirectory(copies[i]);
  if (run) LetCopiesRun();
  HoldAllAsCopies();
}

void RecoveryWorld::HoldAllAsCopies() {
  for (auto& broker : members_) broker->Kill();
  for (auto& broker : members_) {
    PutBackHeld(*broker, broker->CopyDirectory());
    broker->Start();
  }
}

// The operator forgets to hold them. All but the last are of one moment, so none of these refuses
// another, and they write a second history beside that of the last.
void RecoveryWorld::LetCopiesRun() {
  Count("copies ran");
  oracle_.Fork();
  for (auto& broker : members_) {
    if (broker != members_.back()) broker->Start();
  }
  Pass(seconds(3));
  CreateTopic(1, 2);
  Pass(milliseconds(1 + rng_.Below(3000)));
  for (auto& broker : members_) broker->Kill();
  oracle_.Fork();
}

}  // namespace kronika::sim
