// The requests of a consumer group's members, of both protocols; see consumer_group.h.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/consumer_migration.h"

namespace kronika::broker {
namespace {

// Empty if there is none. The texts are Kafka's, which clients show to their users.
std::string_view FormFault(const ConsumerHeartbeatCall& call) {
  if (const auto fault = MemberFormFault(call); !fault.empty()) return fault;
  if (call.epoch != kJoinEpoch) return {};
  if (!call.owned || !call.owned->empty())
    return "TopicPartitions must be empty when (re-)joining.";
  if (!call.topics && !call.pattern)
    return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when "
           "(re-)joining.";
  return {};
}

bool Changes(const ConsumerHeartbeatCall& call, const MemberDetails& member) {
  const auto differs = [](const auto& said, const auto& known) { return said && *said != known; };
  return call.client_id != member.client_id || call.client_host != member.client_host ||
         differs(call.rack, member.rack) ||
         differs(call.rebalance_timeout_ms, member.rebalance_timeout_ms) ||
         differs(call.topics, member.topics) || differs(call.pattern, member.pattern) ||
         differs(call.assignor, member.assignor);
}

}  // namespace

std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ConsumerHeartbeatCall& call,
                                                      const GroupOptions& options) {
  if (const auto fault = FormFault(call); !fault.empty())
    return RefuseHeartbeat(KafkaError::kInvalidRequest, "{}", fault);
  if (RecordBytes(call) > options.commit_bytes_per_proposal) {
    return RefuseHeartbeat(KafkaError::kInvalidRequest,
                           "The subscription is larger than {} bytes. Subscribe to fewer topics.",
                           options.commit_bytes_per_proposal);
  }
  const auto& offered = options.consumer_assignors;
  if (call.assignor && std::ranges::find(offered, *call.assignor) == offered.end()) {
    return RefuseHeartbeat(KafkaError::kUnsupportedAssignor,
                           "ServerAssignor {} is not supported. Supported assignors: {}.",
                           *call.assignor, fmt::to_string(fmt::join(offered, ", ")));
  }
  return std::nullopt;
}

ConsumerHeartbeatAnswer ConsumerGroup::Heartbeat(const ConsumerHeartbeatCall& call) {
  const bool joins = call.epoch == kJoinEpoch;
  if (auto refusal = Check(call)) return *std::move(refusal);
  if (call.epoch < 0) return Depart(call);
  if (call.pattern && !call.pattern->empty() && !draft_.named_patterns().contains(*call.pattern)) {
    if (const auto fault = PatternFault(*call.pattern)) {
      return RefuseHeartbeat(KafkaError::kInvalidRegularExpression,
                             "SubscribedTopicRegex `{}` is not a valid regular expression: {}.",
                             *call.pattern, *fault);
    }
  }
  if (joins) TakeInstance(call.member, call.instance);
  const bool updated = Update(call);
  Session& session = Renew(call.member);
  if (!stored().Find(call.member)->pattern.empty() && session.caller != call.caller) {
    session.caller = call.caller;
    members_changed_ = true;
  }
  if (joins) AssignIfAlone();
  return Advance(call, updated);
}

bool ConsumerGroup::Update(const ConsumerHeartbeatCall& call) {
  const MemberDetails* known = stored().Find(call.member);
  const bool joins = call.epoch == kJoinEpoch;
  if (!joins && !Changes(call, *known)) return false;
  // A join says everything: a successor does not inherit a subscription that it did not ask for.
  MemberDetails next = joins ? MemberDetails{.instance = call.instance} : *known;
  next.client_id = call.client_id;
  next.client_host = call.client_host;
  if (call.rack) next.rack = call.rack;
  if (call.rebalance_timeout_ms) next.rebalance_timeout_ms = *call.rebalance_timeout_ms;
  if (call.topics) next.topics = *call.topics;
  if (call.pattern) next.pattern = *call.pattern;
  if (call.assignor) next.assignor = call.assignor;
  draft_.SetDetails(call.member, std::move(next));
  members_changed_ = true;
  return true;
}

// The target may be older than the member's subscription.
Assignment ConsumerGroup::UsableTarget(const std::string& member) const {
  const MemberDetails& details = *stored().Find(member);
  Assignment out = stored().TargetOf(member);
  std::erase_if(out, [&](const auto& item) {
    const auto topic = image_->FindTopic(item.first);
    return topic && !details.topics.contains(topic->name) &&
           !stored().MatchesOf(details.pattern).contains(topic->name);
  });
  return out;
}

GroupAnswer ConsumerGroup::ServeClassic(const GroupRequest& request) {
  if (const auto* call = std::get_if<JoinCall>(&request.call)) return {request.ticket, Join(*call)};
  if (const auto* call = std::get_if<SyncCall>(&request.call)) return {request.ticket, Sync(*call)};
  return {request.ticket, ClassicHeartbeat(std::get<MemberRef>(request.call))};
}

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
  members_changed_ = true;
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

KafkaError ConsumerGroup::ClassicHeartbeat(const MemberRef& from) {
  if (const KafkaError error = CheckClassic(from); error != KafkaError::kNone) return error;
  Renew(from.member);
  const MemberProgress& progress = stored().ProgressOf(from.member);
  if (progress.epoch == stored().target_epoch() && progress.revoking.empty() &&
      !CanTakeMore(from.member))
    return KafkaError::kNone;
  StartRebalanceTimer(from.member);
  return KafkaError::kRebalanceInProgress;
}

}  // namespace kronika::broker
