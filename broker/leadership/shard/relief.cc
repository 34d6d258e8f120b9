// See relief.h.
#include "broker/leadership/shard/relief.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "base/steps.h"

namespace kronika::broker {
namespace {

constexpr Duration kReliefPoll = std::chrono::milliseconds(100);  // while there is an urgent reason
constexpr Duration kLookForReason = std::chrono::milliseconds(500);

}  // namespace

void Relief::Start() {
  scope_.RunAfterPeriod(kLookForReason, [this] { Look(); });
}

std::optional<TransferReason> Relief::Reason() const {
  if (environment_.is_set_aside() && !KRONIKA_PLANTED("drained-broker-leads-on"))
    return TransferReason::kDrain;
  const UnfitReasons own = environment_.transfers.OwnFitness();
  if (!own.any()) return std::nullopt;
  return own.Has(UnfitReason::kShortDisk) ? TransferReason::kDisk : TransferReason::kUnfit;
}

void Relief::Look() {
  const auto reason = Reason();
  const bool urgent = reason && (*reason != TransferReason::kUnfit || is_transferring_);
  scope_.RunAfterPeriod(urgent ? kReliefPoll : kLookForReason, [this] { Look(); });
  if (round_) return;
  if (!reason) {
    tried_.clear();
    is_transferring_ = false;
    return environment_.report({});
  }
  round_ = std::make_shared<Round>();
  RunInSteps(scope_, Lifetime::Watch(round_), "transferring leadership to other brokers",
             [this, reason] { return OfferSome(*reason); });
}

bool Relief::OfferSome(TransferReason reason) {
  const bool walked = round_->walk.Step(environment_.groups, [&](raft::Group& group) {
    if (group.id() != kMetadataGroup && Offer(group, reason)) ++round_->begun;
  });
  if (!walked) return false;
  const std::size_t begun = std::exchange(round_, nullptr)->begun;
  is_transferring_ = begun > 0;
  environment_.report({reason, begun, environment_.transfers.under_way(reason)});
  return true;
}

bool Relief::OfferMetadataGroup() {
  const auto reason = Reason();
  raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  // A short disk does not move this group, whose log is bounded.
  if (scope_.ended() || !reason || *reason == TransferReason::kDisk) return false;
  if (metadata == nullptr || !Offer(*metadata, *reason)) return false;
  is_transferring_ = true;
  return true;
}

bool Relief::Offer(raft::Group& group, TransferReason reason) {
  if (group.status().role != raft::Role::kLeader) {
    tried_.erase(group.id());
    return false;
  }
  if (environment_.transfers.UnderWay(group.id())) return false;
  LeaderTransfers& transfers = environment_.transfers;
  Impairment own = transfers.ImpairmentOf(transfers.OwnFitness(), group.id());
  // Any broker that can write is better than one that may be stopped.
  if (reason == TransferReason::kDrain) own = std::max(own, Impairment::kNoWrites);
  const BrokerId next = FindFitter(group, own);
  if (next == kNoBroker || transfers.Start(group.id(), next, reason) != TransferAnswer::kStarted)
    return false;
  tried_[group.id()] = next;
  return true;
}

BrokerId Relief::FindFitter(raft::Group& group, Impairment own) const {
  if (own == Impairment::kNone) return kNoBroker;
  const raft::NodeStatus status = group.node().status();
  const auto tried = tried_.find(group.id());
  for (const Impairment tolerated :
       {Impairment::kNone, Impairment::kSlow, Impairment::kNoBucket, Impairment::kNoWrites}) {
    if (tolerated >= own) break;
    SuccessorRules rules = environment_.transfers.RulesFor(group.id(), tolerated);
    // A broker that says nothing of its disk or of the bucket may have the same fault.
    rules.suited = [this, own, others = std::move(rules.suited)](BrokerId broker) {
      return others(broker) &&
             environment_.groups.peers().RoomOf(broker) != raft::DiskRoom::kUnsaid &&
             (own != Impairment::kNoBucket || environment_.transfers.CanUseBucket(broker));
    };
    const Successor next =
        ChooseSuccessor(status, tried == tried_.end() ? kNoBroker : tried->second, rules);
    if (next.suited) return next.broker;
  }
  return kNoBroker;
}

}  // namespace kronika::broker
