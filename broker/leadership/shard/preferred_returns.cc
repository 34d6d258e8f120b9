// See preferred_returns.h.
#include "broker/leadership/shard/preferred_returns.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/leadership/shard/replica_walk.h"
#include "broker/model/display_name.h"

namespace kronika::broker {
namespace {

constexpr Duration kLookMin = std::chrono::milliseconds(100);
constexpr Duration kLookMax = std::chrono::seconds(1);

}  // namespace

struct PreferredReturns::Search {
  ReplicaWalk walk;
  std::map<GroupId, BrokerId> strays;
};

PreferredReturns::PreferredReturns(Environment environment)
    : environment_(std::move(environment)),
      look_every_(std::clamp(environment_.interval / 10, kLookMin, kLookMax)),
      shortages_(environment_.interval) {}

void PreferredReturns::Start() {
  scope_.RunAfterPeriod(look_every_, [this] { Look(); });
}

void PreferredReturns::OnPeerLost(BrokerId peer) {
  std::erase_if(candidates_, [&](const auto& item) { return item.second.preferred == peer; });
}

void PreferredReturns::NoteFitness(BrokerId peer) {
  const Instant now = environment_.loop.Now();
  const UnfitReasons reasons = environment_.transfers.FitnessOf(peer);
  if (reasons.any()) {
    shortages_.OnShort(peer, now);
    if (reasons.ImpairmentOf(false) != Impairment::kNone) OnPeerLost(peer);
  } else if (environment_.groups.peers().RoomOf(peer) == raft::DiskRoom::kEnough) {
    shortages_.OnRoom(peer, now);
  }
}

void PreferredReturns::FindStrays() {
  auto image = environment_.image();
  const auto& gained = environment_.groups.turns().leaderships_gained();
  const std::uint64_t leaderships = gained.by_election + gained.by_transfer;
  if (search_ || (image == found_in_ && leaderships == found_after_)) return;
  found_in_ = std::move(image);
  found_after_ = leaderships;
  search_ = std::make_shared<Search>();
  RunInSteps(scope_, Lifetime::Watch(search_), "the preferred leader check",
             [this] { return StepSearch(); });
}

bool PreferredReturns::StepSearch() {
  const auto visit = [this](raft::Group& group, const metadata::PartitionRef& place) {
    // One that moves may be about to leave the preferred replica.
    if (!place || group.status().role != raft::Role::kLeader || place.partition->members.wish)
      return;
    const BrokerId preferred = place.partition->members.voters.front().broker;
    if (preferred != environment_.self) search_->strays.emplace(group.id(), preferred);
  };
  if (!search_->walk.Step(environment_.groups, *found_in_, visit)) return false;
  strays_ = std::move(search_->strays);
  search_.reset();
  return true;
}

std::map<GroupId, BrokerId> PreferredReturns::Fit() {
  FindStrays();
  std::map<GroupId, BrokerId> out;
  for (const auto& [id, preferred] : strays_) {
    raft::Group* group = environment_.groups.Find(id);
    if (!group || !group->status().serving) continue;
    const SuccessorRules rules = environment_.transfers.RulesFor(id);
    if (JudgeSuccessor(group->node().status(), preferred, rules) == Fitness::kFit)
      out.emplace(id, preferred);
  }
  return out;
}

void PreferredReturns::Look() {
  scope_.RunAfterPeriod(look_every_, [this] { Look(); });
  for (const auto& peer : environment_.groups.peers().All()) NoteFitness(peer.id);
  const auto fit = Fit();
  const Instant now = environment_.loop.Now();
  std::erase_if(candidates_, [&](const auto& item) {
    const auto still = fit.find(item.first);
    return still == fit.end() || still->second != item.second.preferred;
  });
  std::vector<ReturnCandidate> waiting;
  for (const auto& [group, preferred] : fit) {
    candidates_.try_emplace(group, ReturnCandidate{group, preferred, now});
    ReturnCandidate& candidate = candidates_.at(group);
    candidate.patience = shortages_.PatienceWith(preferred);
    if (!environment_.transfers.UnderWay(group)) waiting.push_back(candidate);
  }
  const ReturnRules rules{.settle = environment_.interval, .at_once_max = kAtOnceMax};
  for (const auto& next :
       PlanReturns(std::move(waiting), environment_.transfers.under_way(TransferReason::kReturn),
                   rules, now)) {
    const auto answer =
        environment_.transfers.Start(next.group, next.preferred, TransferReason::kReturn);
    if (answer != TransferAnswer::kStarted) continue;
    // Should it end badly, it settles anew.
    candidates_[next.group].fit_since = now;
    environment_.log.Debug("{}: transferring leadership back to the preferred leader, broker {}",
                           DisplayName(*environment_.image(), next.group), next.preferred.value);
  }
}

}  // namespace kronika::broker
