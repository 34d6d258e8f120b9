// Classic members in a group of the consumer protocol. None of them leads. A join reports what the
// member owns and moves it towards its target, a sync fetches its assignment, and a heartbeat tells
// it when to join again. Its generation is its member epoch.
#include <algorithm>
#include <utility>

#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/consumer_migration.h"

namespace kronika::broker {

// The classic members need a common protocol for the day when they are left alone.
bool ConsumerGroup::SharesProtocol(const JoinCall& call) const {
  if (call.protocol_type != kConsumerType) return false;
  return std::ranges::any_of(call.protocols, [&](const GroupProtocol& protocol) {
    return std::ranges::all_of(stored().members, [&](const auto& item) {
      const MemberDetails& other = *item.second;
      const bool itself =
          item.first == call.member || (call.instance && other.instance == call.instance);
      return itself || !other.classic || Offers(other, protocol.name);
    });
  });
}

JoinAnswer ConsumerGroup::Join(const JoinCall& call) {
  const auto refusal = [&](KafkaError error) {
    return JoinAnswer{.error = error, .member = call.member};
  };
  const bool fresh = call.member.empty();
  const std::string& id = fresh ? call.new_member : call.member;
  const bool mixes = options_.consumer_upgrade || options_.consumer_downgrade || stored().Find(id);
  if (IsFullFor(id, call.instance)) return refusal(KafkaError::kGroupMaxSizeReached);
  if (!mixes || !SharesProtocol(call)) return refusal(KafkaError::kInconsistentGroupProtocol);
  auto subscription = ReadSubscription(call.protocols.front().metadata, *image_);
  if (!subscription) return refusal(KafkaError::kInconsistentGroupProtocol);
  if (fresh && !call.instance && call.id_required)
    return {.error = KafkaError::kMemberIdRequired, .member = id};
  if (!fresh && call.instance) {
    if (const KafkaError error = Identify(id, call.instance); error != KafkaError::kNone)
      return refusal(error);
  }
  TakeInstance(id, call.instance);
  draft_.SetDetails(id,
                    {.instance = call.instance,
                     .rack = std::move(subscription->rack),
                     .client_id = call.client_id,
                     .client_host = call.client_host,
                     .topics = std::move(subscription->topics),
                     .rebalance_timeout_ms = call.rebalance_timeout_ms,
                     .classic = MemberDetails::Classic{call.session_timeout_ms, call.protocols}});
  subscribers_changed_ = true;
  Renew(id).rebalance_deadline_ms = kNever;
  // A successor owns nothing yet, whatever it says.
  Reconcile(id, stored().ProgressOf(id).epoch > 0 ? subscription->owned : Assignment{});
  StartRebalanceTimer(id);
  return {.member = id,
          .generation = stored().ProgressOf(id).epoch,
          .protocol_type = call.protocol_type,
          .protocol = call.protocols.front().name};
}

KafkaError ConsumerGroup::CheckClassic(const MemberRef& from) const {
  if (const KafkaError error = Identify(from.member, from.instance); error != KafkaError::kNone)
    return error;
  if (!stored().Find(from.member)->classic) return KafkaError::kUnknownMemberId;
  if (from.generation != stored().ProgressOf(from.member).epoch)
    return KafkaError::kIllegalGeneration;
  return KafkaError::kNone;
}

SyncAnswer ConsumerGroup::Sync(const SyncCall& call) {
  if (const KafkaError error = CheckClassic(call.from); error != KafkaError::kNone)
    return {.error = error};
  const std::string& id = call.from.member;
  const MemberDetails& member = *stored().Find(id);
  // Any of its protocols will do: the join may have been answered by the classic group.
  if ((call.protocol_type && *call.protocol_type != kConsumerType) ||
      (call.protocol && !Offers(member, *call.protocol)))
    return {.error = KafkaError::kInconsistentGroupProtocol};
  Session& session = Renew(id);
  const MemberProgress& progress = stored().ProgressOf(id);
  if (progress.epoch < stored().target_epoch() && progress.revoking.empty()) {
    StartRebalanceTimer(id);
    return {.error = KafkaError::kRebalanceInProgress};
  }
  session.rebalance_deadline_ms = kNever;
  return {.protocol_type = std::string(kConsumerType),
          .protocol = call.protocol.value_or(member.classic->protocols.front().name),
          .assignment = WriteAssignment(progress.assigned, member, *image_)};
}

// A join costs an eager member all its partitions, so it waits until the whole rest of its target
// is free.
bool ConsumerGroup::CanTakeMore(const std::string& member) const {
  const MemberProgress& progress = stored().ProgressOf(member);
  if (progress.state != MemberProgress::State::kWaiting) return false;
  for (const auto& [topic, numbers] : stored().TargetOf(member)) {
    for (const std::int32_t number : numbers) {
      if (!progress.assigned.contains({topic, number}) && draft_.IsHeld({topic, number}))
        return false;
    }
  }
  return true;
}

KafkaError ConsumerGroup::Heartbeat(const MemberRef& from) {
  if (const KafkaError error = CheckClassic(from); error != KafkaError::kNone) return error;
  Renew(from.member);
  const MemberProgress& progress = stored().ProgressOf(from.member);
  if (progress.epoch == stored().target_epoch() && progress.revoking.empty() &&
      !CanTakeMore(from.member))
    return KafkaError::kNone;
  StartRebalanceTimer(from.member);
  return KafkaError::kRebalanceInProgress;
}

ManyAnswer ConsumerGroup::Leave(const LeaveCall& call) {
  ManyAnswer out;
  for (const LeavingMember& leaving : call.members) {
    // An administrator names static members by their instances alone.
    const std::string* holder =
        leaving.instance && leaving.member.empty() ? draft_.MemberOf(*leaving.instance) : nullptr;
    const std::string id = holder ? *holder : leaving.member;
    out.each.push_back(Identify(id, leaving.instance));
    if (out.each.back() == KafkaError::kNone) Remove(id);
  }
  return out;
}

}  // namespace kronika::broker
