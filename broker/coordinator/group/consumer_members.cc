// The requests of a consumer group's members, and a member's way to its target.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/coordinator/group/consumer_group.h"
#include "broker/coordinator/group/consumer_migration.h"

namespace kronika::broker {
namespace {

using State = MemberProgress::State;

// Members of a group that has not settled come back after this time, or after 1 ms for each member
// if that is more: such a group sends at most 1,000 heartbeats a second.
constexpr std::int64_t kUnsettledIntervalMs = 50;
// A group may wait minutes for a slow or dead member. The interval grows to this part of the wait.
constexpr std::int64_t kStalledDivisor = 8;
// 0.618 of 2^16: any number of such steps lie evenly around a circle.
constexpr std::uint16_t kGoldenPhaseStep = 40503;

template <class... Arguments>
ConsumerHeartbeatAnswer Refusal(KafkaError error, fmt::format_string<Arguments...> text,
                                Arguments&&... arguments) {
  return {.error = error, .text = fmt::format(text, std::forward<Arguments>(arguments)...)};
}

bool IsBlank(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c <= ' '; });
}

// Empty if there is none. The texts are Kafka's, which clients show to their users.
std::string_view FormFault(const ConsumerHeartbeatCall& call) {
  if (IsBlank(call.member)) return "MemberId can't be empty.";
  if (IsBlank(call.group)) return "GroupId can't be empty.";
  if (call.instance && IsBlank(*call.instance)) return "InstanceId can't be empty.";
  if (call.rack && IsBlank(*call.rack)) return "RackId can't be empty.";
  if (call.epoch < kStaticLeaveEpoch) return "MemberEpoch is invalid.";
  if (call.epoch == kStaticLeaveEpoch && !call.instance) return "InstanceId can't be null.";
  if (call.rebalance_timeout_ms.value_or(0) < 0) return "RebalanceTimeoutMs can't be negative.";
  if (call.epoch != kJoinEpoch) return {};
  if (!call.rebalance_timeout_ms) return "RebalanceTimeoutMs must be provided in first request.";
  if (!call.owned || !call.owned->empty())
    return "TopicPartitions must be empty when (re-)joining.";
  if (!call.topics && !call.pattern)
    return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when "
           "(re-)joining.";
  return {};
}

bool Contains(const Assignment& assignment, const HeldPartitions::key_type& partition) {
  const auto topic = assignment.find(partition.first);
  return topic != assignment.end() && topic->second.contains(partition.second);
}

bool IsPartOf(const Assignment& owned, const HeldPartitions& held) {
  for (const auto& [topic, numbers] : owned) {
    for (const std::int32_t number : numbers) {
      if (!held.contains({topic, number})) return false;
    }
  }
  return true;
}

// A member that does not say what it owns has released nothing.
bool MayOwnAny(const std::optional<Assignment>& owned, const HeldPartitions& held) {
  return std::ranges::any_of(
      held, [&](const auto& item) { return !owned || Contains(*owned, item.first); });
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

std::size_t RecordBytes(const ConsumerHeartbeatCall& call) {
  std::size_t out =
      kRecordOverheadBytes + call.group.size() + call.member.size() + call.client_id.size();
  if (call.pattern) out += call.pattern->size();
  if (!call.topics) return out;
  for (const auto& topic : *call.topics) out += topic.size() + 1;
  return out;
}

std::optional<ConsumerHeartbeatAnswer> CheckHeartbeat(const ConsumerHeartbeatCall& call,
                                                      const GroupOptions& options) {
  if (const auto fault = FormFault(call); !fault.empty())
    return Refusal(KafkaError::kInvalidRequest, "{}", fault);
  if (RecordBytes(call) > options.commit_bytes_per_proposal) {
    return Refusal(KafkaError::kInvalidRequest,
                   "The subscription is larger than {} bytes. Subscribe to fewer topics.",
                   options.commit_bytes_per_proposal);
  }
  const auto& offered = options.consumer_assignors;
  if (call.assignor && std::ranges::find(offered, *call.assignor) == offered.end()) {
    return Refusal(KafkaError::kUnsupportedAssignor,
                   "ServerAssignor {} is not supported. Supported assignors: {}.", *call.assignor,
                   fmt::to_string(fmt::join(offered, ", ")));
  }
  return std::nullopt;
}

ConsumerHeartbeatAnswer ConsumerGroup::Heartbeat(const ConsumerHeartbeatCall& call) {
  const bool joins = call.epoch == kJoinEpoch;
  if (auto refusal = joins ? CheckJoin(call) : CheckMember(call)) return *std::move(refusal);
  if (call.epoch == kLeaveEpoch) Remove(call.member);
  if (call.epoch == kStaticLeaveEpoch) Suspend(call.member);
  if (call.epoch < 0) return {.member = call.member, .epoch = call.epoch};
  if (call.pattern && !call.pattern->empty() && !draft_.named_patterns().contains(*call.pattern)) {
    if (const auto fault = PatternFault(*call.pattern)) {
      return Refusal(KafkaError::kInvalidRegularExpression,
                     "SubscribedTopicRegex `{}` is not a valid regular expression: {}.",
                     *call.pattern, *fault);
    }
  }
  if (joins) TakeInstance(call.member, call.instance);
  const bool updated = Update(call);
  Session& session = Renew(call.member);
  if (!stored().Find(call.member)->pattern.empty() && session.caller != call.caller) {
    session.caller = call.caller;
    subscribers_changed_ = true;
  }
  if (joins) AssignIfAlone();
  // A member that missed its epoch is not moved on: it could miss the next answer too, and what it
  // reports is older than what it was given.
  const MemberProgress& progress = stored().ProgressOf(call.member);
  const bool repeated = !joins && call.epoch != progress.epoch;
  if (repeated) return AnswerTo(call, true);
  const bool due = updated || !progress.Reached(stored().target_epoch());
  return AnswerTo(call, due && Reconcile(call.member, call.owned));
}

KafkaError ConsumerGroup::Identify(std::string_view member,
                                   const std::optional<std::string>& instance) const {
  if (!instance) return stored().Find(member) ? KafkaError::kNone : KafkaError::kUnknownMemberId;
  const std::string* holder = draft_.MemberOf(*instance);
  if (!holder) return KafkaError::kUnknownMemberId;
  return *holder == member ? KafkaError::kNone : KafkaError::kFencedInstanceId;
}

bool ConsumerGroup::IsFullFor(std::string_view member,
                              const std::optional<std::string>& instance) const {
  if (stored().Find(member) || (instance && draft_.MemberOf(*instance))) return false;
  return std::ssize(stored().members) >= options_.consumer_members_max;
}

std::optional<ConsumerHeartbeatAnswer> ConsumerGroup::CheckJoin(
    const ConsumerHeartbeatCall& call) const {
  if (IsFullFor(call.member, call.instance)) {
    return Refusal(KafkaError::kGroupMaxSizeReached,
                   "The consumer group has reached its maximum capacity of {} members.",
                   options_.consumer_members_max);
  }
  const std::string* holder = call.instance ? draft_.MemberOf(*call.instance) : nullptr;
  // A classic static member stops without a word, so its instance is always free.
  if (!holder || *holder == call.member || stored().Find(*holder)->classic ||
      stored().ProgressOf(*holder).epoch == kStaticLeaveEpoch)
    return std::nullopt;
  return Refusal(KafkaError::kUnreleasedInstanceId,
                 "Static member {} with instance id {} cannot join the group because the instance "
                 "id is owned by {} member.",
                 call.member, *call.instance, *holder);
}

std::optional<ConsumerHeartbeatAnswer> ConsumerGroup::CheckMember(
    const ConsumerHeartbeatCall& call) const {
  const KafkaError error = Identify(call.member, call.instance);
  if (error == KafkaError::kFencedInstanceId) {
    return Refusal(error, "Static member {} with instance id {} was fenced by member {}.",
                   call.member, *call.instance, *draft_.MemberOf(*call.instance));
  }
  if (error != KafkaError::kNone && call.instance)
    return Refusal(error, "Instance id {} is unknown.", *call.instance);
  if (error != KafkaError::kNone || stored().Find(call.member)->classic) {
    return Refusal(KafkaError::kUnknownMemberId, "Member {} is not a member of group {}.",
                   call.member, call.group);
  }
  const MemberProgress& progress = stored().ProgressOf(call.member);
  if (call.epoch < 0 || call.epoch == progress.epoch) return std::nullopt;
  const bool smaller = call.epoch < progress.epoch;
  const bool repeated = smaller && call.epoch == progress.previous_epoch &&
                        (!call.owned || IsPartOf(*call.owned, progress.assigned));
  if (repeated) return std::nullopt;
  return Refusal(KafkaError::kFencedMemberEpoch,
                 "The consumer group member has a {} member epoch ({}) than the one known by the "
                 "group coordinator ({}). The member must abandon all its partitions and rejoin.",
                 smaller ? "smaller" : "greater", call.epoch, progress.epoch);
}

// A static member's successor gets its partitions, and the other members notice nothing.
void ConsumerGroup::TakeInstance(const std::string& member,
                                 const std::optional<std::string>& instance) {
  const std::string* holder = instance ? draft_.MemberOf(*instance) : nullptr;
  if (!holder || *holder == member) return;
  const std::string predecessor = *holder;
  if (stored().Find(member)) Remove(member);
  Suspend(predecessor);
  draft_.Rename(predecessor, member);
  removed_.insert(sessions_.extract(predecessor));
  if (job_ && job_->assign) job_->outdated = true;
}

// The partitions of a static member that has stopped stay its own for one session timeout.
void ConsumerGroup::Suspend(const std::string& member) {
  MemberProgress next = stored().ProgressOf(member);
  next.epoch = kStaticLeaveEpoch;
  next.state = State::kStable;
  next.revoking.clear();
  for (auto& [partition, epoch] : next.assigned) epoch = 0;
  draft_.SetProgress(member, std::move(next));
  Session& session = Renew(member);
  session.rebalance_deadline_ms = kNever;
  session.next_heartbeat_ms = 0;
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
  subscribers_changed_ = true;
  return true;
}

// The target may be older than the member's subscription.
Assignment ConsumerGroup::SubscribedTarget(const std::string& member) const {
  const MemberDetails& details = *stored().Find(member);
  Assignment out = stored().TargetOf(member);
  std::erase_if(out, [&](const auto& item) {
    const auto topic = image_->FindTopic(item.first);
    return topic && !details.topics.contains(topic->name) &&
           !stored().MatchesOf(details.pattern).contains(topic->name);
  });
  return out;
}

bool ConsumerGroup::Reconcile(const std::string& member, const std::optional<Assignment>& owned) {
  const MemberProgress& before = stored().ProgressOf(member);
  if (MayOwnAny(owned, before.revoking)) return false;
  const Assignment target = SubscribedTarget(member);
  MemberProgress next{.epoch = before.epoch, .previous_epoch = before.previous_epoch};
  for (const auto& item : before.assigned)
    (Contains(target, item.first) ? next.assigned : next.revoking).insert(item);
  if (MayOwnAny(owned, next.revoking)) {
    next.state = State::kRevoking;
  } else {
    next.revoking.clear();
    next.epoch = stored().target_epoch();
    for (const auto& [topic, numbers] : target) {
      for (const std::int32_t number : numbers) {
        const std::pair partition{topic, number};
        if (next.assigned.contains(partition)) continue;
        const bool free = !draft_.IsHeld(partition) || before.revoking.contains(partition);
        if (free || KRONIKA_PLANTED("assigned-before-released")) {
          next.assigned.emplace(partition, next.epoch);
        } else {
          next.state = State::kWaiting;
        }
      }
    }
  }
  Session& session = sessions_.at(member);
  session.rebalance_deadline_ms = kNever;
  if (next == before) return false;
  next.previous_epoch = std::max(before.epoch, kJoinEpoch);
  const bool reassigned = next.assigned != before.assigned;
  if (reassigned) session.knows_assignment = false;
  if (next.state == State::kRevoking) StartRebalanceTimer(member);
  draft_.SetProgress(member, std::move(next));
  return reassigned;
}

// Hurried members have fallen into step with each other. One shortened interval spreads them out
// again, so that some member is always about to ask when partitions become free.
std::int32_t ConsumerGroup::NextIntervalMs(Session& session) {
  const std::int64_t full = Times().heartbeat_interval_ms;
  // A first member is asked back soon, too: those that started with it wait for its partitions.
  const bool is_changing = !draft_.Settled() || draft_.epoch_raised();
  const bool was_hurried = std::exchange(session.hurried, is_changing);
  std::int64_t out = full;
  if (session.hurried) {
    const std::int64_t stalled_ms = draft_.changed() ? 0 : now_.steady_ms - changed_ms_;
    out = std::max<std::int64_t>(
        {kUnsettledIntervalMs, std::ssize(stored().members), stalled_ms / kStalledDivisor});
  } else if (was_hurried) {
    phase_ += kGoldenPhaseStep;
    out = std::max(kUnsettledIntervalMs, (full * phase_) >> 16);
  }
  return static_cast<std::int32_t>(std::min(out, full));
}

// An answer can be lost without a change of epoch, so the assignment is repeated until the member
// has reported it.
ConsumerHeartbeatAnswer ConsumerGroup::AnswerTo(const ConsumerHeartbeatCall& call, bool news) {
  const MemberProgress& progress = stored().ProgressOf(call.member);
  Session& session = sessions_.at(call.member);
  ConsumerHeartbeatAnswer out{
      .member = call.member, .epoch = progress.epoch, .interval_ms = NextIntervalMs(session)};
  const bool says_all = call.rebalance_timeout_ms && (call.topics || call.pattern) && call.owned;
  if (call.owned) session.knows_assignment = *call.owned == WithoutEpochs(progress.assigned);
  if (says_all || news || !session.knows_assignment)
    out.assignment = WithoutEpochs(progress.assigned);
  session.next_heartbeat_ms = now_.steady_ms + out.interval_ms;
  return out;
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
