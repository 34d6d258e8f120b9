// See relief.h.
#include "broker/leadership/relief.h"

#include <utility>

#include "base/planted.h"
#include "base/steps.h"

namespace kronika::broker {
namespace {

constexpr Duration kReliefPoll = std::chrono::milliseconds(100);  // while there is a reason
constexpr Duration kLookForReason = std::chrono::milliseconds(500);

}  // namespace

void Relief::Start() {
  scope_.RunAfterPeriod(kLookForReason, [this] { Look(); });
}

std::optional<TransferReason> Relief::Reason() const {
  if (environment_.is_set_aside() && !KRONIKA_PLANTED("drained-broker-leads-on"))
    return TransferReason::kDrain;
  if (environment_.disk_is_short() && !KRONIKA_PLANTED("short-disk-leads-on"))
    return TransferReason::kDisk;
  return std::nullopt;
}

void Relief::Look() {
  const auto reason = Reason();
  scope_.RunAfterPeriod(reason ? kReliefPoll : kLookForReason, [this] { Look(); });
  if (round_) return;
  if (!reason) {
    tried_.clear();
    return Tell(0);
  }
  told_reason_ = *reason;
  round_ = std::make_shared<Round>();
  RunInSteps(scope_, Lifetime::Watch(round_), "offering leaderships to others",
             [this, reason] { return OfferSome(*reason); });
}

bool Relief::OfferSome(TransferReason reason) {
  SuccessorRules rules = environment_.transfers.rules();
  // A broker that says nothing of its disk may be short, too, and would keep what it gets.
  rules.suited = [this, others = std::move(rules.suited)](BrokerId broker) {
    return others(broker) && environment_.groups.peers().RoomOf(broker) == raft::DiskRoom::kEnough;
  };
  const bool walked = round_->walk.Step(environment_.groups, [&](raft::Group& group) {
    if (group.id() != kMetadataGroup && Offer(group, reason, rules)) ++round_->begun;
  });
  if (!walked) return false;
  std::size_t begun = std::exchange(round_, nullptr)->begun;
  raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  const bool last = begun == 0 && environment_.transfers.under_way(reason) == 0;
  if (reason == TransferReason::kDrain && metadata != nullptr && last &&
      Offer(*metadata, reason, rules))
    ++begun;
  Tell(begun);
  return true;
}

bool Relief::Offer(raft::Group& group, TransferReason reason, const SuccessorRules& rules) {
  if (group.status().role != raft::Role::kLeader) {
    tried_.erase(group.id());
    return false;
  }
  if (environment_.transfers.UnderWay(group.id())) return false;
  const auto tried = tried_.find(group.id());
  const Successor next = ChooseSuccessor(group.node().status(),
                                         tried == tried_.end() ? kNoBroker : tried->second, rules);
  if (!next.suited) return false;
  if (environment_.transfers.Start(group.id(), next.broker, reason) != TransferAnswer::kStarted)
    return false;
  tried_[group.id()] = next.broker;
  return true;
}

// One line for all that leave together.
void Relief::Tell(std::size_t begun) {
  if (begun > 0) {
    begun_ += begun;
  } else if (const std::size_t all = std::exchange(begun_, 0); all > 0) {
    environment_.log.Info("{}: {} leaderships were offered to others",
                          told_reason_ == TransferReason::kDisk
                              ? "the disk is short of room, or the write of a segment hangs"
                              : "this broker is to lead nothing, as its operator says",
                          all);
  }
}

}  // namespace kronika::broker
