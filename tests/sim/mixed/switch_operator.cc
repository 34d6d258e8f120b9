// See switch_operator.h.
#include "tests/sim/mixed/switch_operator.h"

#include <algorithm>

#include "broker/controller/admin.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/mirror/changes.h"

namespace kronika::sim {
namespace {

constexpr Duration kSwitchRequestTimeout = std::chrono::seconds(1);

}  // namespace

using metadata::SwitchPhase;

bool SwitchOperator::HasOpenTransactions() const {
  return std::ranges::any_of(mixed_.cluster.Responsive(), [](SimBroker* each) {
    return each->broker().started() && each->broker().transactions().Gauges().open > 0;
  });
}

void SwitchOperator::Start() {
  if (stopped_) return;
  world_.After(200, 500, [this] { Start(); });
  const std::vector<SimBroker*> brokers = mixed_.cluster.Responsive();
  if (brokers.empty()) return;
  broker::Broker& asked = brokers[world_.rng.Below(brokers.size())]->broker();
  if (!asked.started()) return;
  const SwitchPhase phase = asked.Image()->site_switch.phase;
  if (phase == SwitchPhase::kNone) {
    if (wanted_ != SwitchPhase::kDraining || finishing_)
      wanted_ = !finishing_ && world_.rng.Chance(0.1) ? SwitchPhase::kDraining : SwitchPhase::kNone;
  } else if (finishing_ || world_.rng.Chance(0.3)) {
    wanted_ = SwitchPhase::kNone;
    world_.Count("switches taken back");
  } else if (wanted_ == SwitchPhase::kDraining && !HasOpenTransactions()) {
    wanted_ = SwitchPhase::kClosed;
    world_.Count("switches drained");
  }
  if (phase == wanted_) return;
  const metadata::SiteSwitchSet record{
      {.phase = wanted_, .target_cluster = "standby", .listeners = {"CLIENTS"}},
      asked.Image()->site_switch};
  broker::ChangeMirrors(asked.admin(), metadata::TheCluster(), {record},
                        asked.loop().Now() + kSwitchRequestTimeout, [](const Status&) {});
}

void SwitchOperator::Finish() {
  finishing_ = true;
  // A request that is still being repeated could begin another one.
  const Instant last_request_ends = world_.loop.Now() + 5 * kSwitchRequestTimeout;
  mixed_.Expect("the switch is taken back", std::chrono::seconds(60), [&] {
    const metadata::ImagePtr image = FindNewestImage(mixed_.cluster);
    return world_.loop.Now() > last_request_ends && image &&
           image->site_switch.phase == SwitchPhase::kNone;
  });
  stopped_ = true;
}

}  // namespace kronika::sim
