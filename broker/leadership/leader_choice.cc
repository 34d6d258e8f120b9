// See leader_choice.h.
#include "broker/leadership/leader_choice.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {

Fitness JudgeSuccessor(const raft::NodeStatus& status, BrokerId broker,
                       const SuccessorRules& rules) {
  const auto& voters = status.membership.voters;
  const auto voter = std::ranges::find(voters, broker, &raft::ReplicaId::broker);
  if (voter == voters.end() || broker == status.self.broker || !rules.reachable(broker))
    return Fitness::kUnfit;
  if (!rules.may_lead(broker)) return Fitness::kLags;
  const auto replica = std::ranges::find(status.replicas, *voter, &raft::ReplicaStatus::id);
  if (replica == status.replicas.end()) return Fitness::kUnfit;
  const bool level = replica->active && replica->ticks_since_caught_up <= rules.level_ticks &&
                     status.last.value - replica->match.value <= rules.entries_behind_max;
  if (!level) return Fitness::kLags;
  return rules.suited(broker) ? Fitness::kFit : Fitness::kLastResort;
}

Successor ChooseSuccessor(const raft::NodeStatus& status, BrokerId tried,
                          const SuccessorRules& rules) {
  Successor out;
  std::pair<bool, bool> best;  // not suited, asked before: the lesser comes first
  for (const raft::ReplicaId& voter : status.membership.voters) {
    const Fitness fitness = JudgeSuccessor(status, voter.broker, rules);
    out.later = out.later || fitness == Fitness::kLags;
    if (fitness != Fitness::kFit && fitness != Fitness::kLastResort) continue;
    const std::pair rank(fitness == Fitness::kLastResort, voter.broker == tried);
    if (out.broker != kNoBroker && best <= rank) continue;
    best = rank;
    out.broker = voter.broker;
    out.suited = fitness == Fitness::kFit;
  }
  return out;
}

std::vector<ReturnCandidate> PlanReturns(std::vector<ReturnCandidate> candidates,
                                         std::size_t under_way, const ReturnRules& rules,
                                         Instant now) {
  std::erase_if(candidates, [&](const ReturnCandidate& candidate) {
    return now - candidate.fit_since < candidate.patience * rules.settle;
  });
  std::ranges::sort(candidates, {}, [](const ReturnCandidate& candidate) {
    return std::pair(candidate.fit_since, candidate.group);
  });
  const std::size_t room = rules.at_once_max - std::min(rules.at_once_max, under_way);
  if (candidates.size() > room) candidates.resize(room);
  return candidates;
}

void Shortages::OnShort(BrokerId broker, Instant now) {
  const auto [known, is_first] = known_.try_emplace(broker);
  Known& disk = known->second;
  if (std::exchange(disk.is_short, true) || is_first) return;
  const bool soon = now - disk.ended < 2 * disk.patience * settle_;
  disk.patience = soon ? std::min(2 * disk.patience, kPatienceMax) : 1;
}

void Shortages::OnRoom(BrokerId broker, Instant now) {
  const auto known = known_.find(broker);
  if (known == known_.end() || !std::exchange(known->second.is_short, false)) return;
  known->second.ended = now;
}

int Shortages::PatienceWith(BrokerId broker) const {
  const auto known = known_.find(broker);
  return known == known_.end() ? 1 : known->second.patience;
}

}  // namespace kronika::broker
