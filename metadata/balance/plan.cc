// When which goals are pursued; see plan.h.
#include "metadata/balance/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/balance/goals.h"
#include "metadata/balance/throttled_repairs.h"

namespace kronika::metadata {
namespace {

std::int64_t SecondsUp(std::int64_t ms) {
  return (ms + 999) / 1000;
}

std::string WhyNothingMoves(const BalanceFacts& facts, const std::vector<BrokerId>& brokers) {
  if (3 * facts.away_ms.size() > brokers.size()) {
    return fmt::format(
        "more than a third of the brokers are offline ({} of {}): restart them, or decommission "
        "those that are permanently lost",
        facts.away_ms.size(), brokers.size());
  }
  for (const BrokerId id : brokers) {
    if (!facts.away_ms.contains(id) && !facts.disks.contains(id))
      return fmt::format("broker {} has not reported on its disk and replicas", id.value);
  }
  return "";
}

// Empty: the broker is there and serves, or is to be replaced.
std::string WhyAwaited(const BalanceFacts& facts, BrokerId id) {
  const BrokerState state = facts.image->FindBroker(id)->state;
  if (state != BrokerState::kServing)
    return fmt::format("broker {} is {}", id.value, NameOf(state));
  const auto away = facts.away_ms.find(id);
  if (away == facts.away_ms.end()) return "";
  if (facts.held.contains(id))
    return fmt::format(
        "broker {} is quarantined and needs an operator's decision: see docs/operate/recover.md",
        id.value);
  const std::int64_t left_ms = facts.settings.balance_repair_after_ms - away->second;
  if (left_ms <= 0) return "";
  return fmt::format("broker {} is offline; its replicas are due for replacement in {} s", id.value,
                     SecondsUp(left_ms));
}

std::string WhyUnsettled(const BalanceFacts& facts) {
  for (const auto& [id, disk] : facts.disks) {
    // A full disk does not catch up before it is relieved.
    if (facts.behind.contains(id) && disk.usable_bytes > 0)
      return fmt::format("broker {} has replicas that are not in sync", id.value);
  }
  const std::int64_t left_ms = facts.settings.balance_settle_ms - facts.steady_ms;
  if (left_ms <= 0) return "";
  return fmt::format(
      "a broker or the controller has changed recently; reassignments may begin in {} s "
      "(balance.settle.ms)",
      SecondsUp(left_ms));
}

void PursueLaterGoals(Layout& layout, BalanceMode mode) {
  for (const BrokerId id : layout.facts().unfit) {
    layout.Obstacle(
        fmt::format("broker {} is unhealthy (unfit), and gets new replicas only to replace missing "
                    "ones; run `kronika cluster health`",
                    id.value));
  }
  CompleteReplicas(layout);
  layout.SpareEmptiedBrokers();
  SpreadOverRacks(layout);
  if (mode != BalanceMode::kRepair) {
    RelieveDisks(layout);
    EvenReplicas(layout);
    EvenBytes(layout);
    EvenLeaders(layout);
  }
  DropSurplus(layout);
}

// Surplus replicas wait, too: evening out may give them their votes back without a copy.
void PauseEvening(BalancePlan& plan) {
  const auto first = std::ranges::find_if(plan.moves, [](const PlannedMove& move) {
    return move.reason >= MoveReason::kReplicas && !move.cancels;
  });
  if (first == plan.moves.end()) return;
  plan.ready = static_cast<std::size_t>(first - plan.moves.begin());
  plan.waits =
      "balancing pauses during manual reassignments, and for 12 times balance.settle.ms after a "
      "pinned partition was reassigned; see `kronika cluster balance --release`";
}

}  // namespace

std::vector<BrokerId> BalancedBrokers(const Image& image) {
  std::vector<BrokerId> out;
  image.brokers.ForEach([&](BrokerId id, const Broker& broker) {
    const bool counts =
        broker.registered || broker.replaced_at != Index{} || image.IsLateFounder(id);
    if (counts && broker.state != BrokerState::kGone) out.push_back(id);
  });
  return out;
}

BalancePlan PlanBalance(const BalanceFacts& facts) {
  const std::vector<BrokerId> brokers = BalancedBrokers(*facts.image);
  BalancePlan plan;
  Layout layout(facts, plan);
  WarnOfThrottledRepairs(layout);
  plan.waits = WhyNothingMoves(facts, brokers);
  if (!plan.waits.empty()) return plan;
  for (const BrokerId id : brokers) {
    std::string why = WhyAwaited(facts, id);
    if (why.empty() && facts.away_ms.contains(id)) plan.replaced.push_back(id);
    if (plan.waits.empty()) plan.waits = std::move(why);
  }
  ReplaceAbsent(layout, plan.replaced);
  plan.ready = plan.moves.size();
  if (plan.waits.empty()) {
    const BalanceMode mode = facts.image->balance_mode;
    PursueLaterGoals(layout, facts.first_copy ? BalanceMode::kRepair : mode);
    plan.waits = WhyUnsettled(facts);
    if (plan.waits.empty()) plan.ready = plan.moves.size();
    if (plan.waits.empty() && layout.GivesWay()) PauseEvening(plan);
    if (plan.waits.empty() && facts.first_copy && mode == BalanceMode::kFull)
      plan.waits = "only repairs run during a mirror's first copy; see `kronika mirror status`";
  }
  if (facts.image->balance_mode == BalanceMode::kOff) {
    plan.ready = 0;
    plan.replaced.clear();
    plan.waits = "the balancer mode is off; enable it with `kronika cluster balance --mode full`";
  }
  return plan;
}

}  // namespace kronika::metadata
