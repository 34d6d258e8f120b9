// Members of a generation: assignments, sessions, and how members go; see classic_group.h.
#include "broker/coordinator/group/classic_group.h"

#include <algorithm>
#include <utility>

#include "proto/kafka/consumer_protocol_subscription.h"
#include "proto/kafka/versioned.h"

namespace kronika::broker {
namespace {

GroupState StateOf(GroupPhase phase) {
  switch (phase) {
    case GroupPhase::kEmpty:
      return GroupState::kEmpty;
    case GroupPhase::kAssigning:
      return GroupState::kCompleting;
    case GroupPhase::kUnbalanced:
      return GroupState::kPreparing;
    case GroupPhase::kStable:
      return GroupState::kStable;
  }
  std::unreachable();
}

}  // namespace

std::string_view Name(GroupState state) {
  switch (state) {
    case GroupState::kEmpty:
      return "Empty";
    case GroupState::kPreparing:
      return "PreparingRebalance";
    case GroupState::kCompleting:
      return "CompletingRebalance";
    case GroupState::kStable:
      return "Stable";
  }
  std::unreachable();
}

std::string SelectProtocol(const ClassicMembers& members) {
  std::map<std::string_view, std::size_t> have;
  for (const auto& [id, member] : members) {
    std::set<std::string_view> names;
    for (const auto& protocol : member.protocols) names.insert(protocol.name);
    for (auto name : names) ++have[name];
  }
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [id, member] : members) {
    const auto wanted = std::ranges::find_if(member.protocols, [&](const auto& protocol) {
      return have[protocol.name] == members.size();
    });
    if (wanted != member.protocols.end()) ++votes[wanted->name];
  }
  if (votes.empty()) return {};
  return std::string(
      std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; })->first);
}

std::string MetadataFor(const GroupMember& member, std::string_view protocol) {
  const auto found = std::ranges::find(member.protocols, protocol, &GroupProtocol::name);
  return found == member.protocols.end() ? std::string() : found->metadata;
}

ClassicGroup::ClassicGroup(GroupContext& context, GroupQueue& queue, const StoredGroup& stored,
                           std::int64_t now_ms)
    : context_(context),
      queue_(queue),
      state_(StateOf(stored.Phase())),
      generation_(stored.generation),
      protocol_type_(stored.protocol_type),
      protocol_(stored.protocol),
      leader_(stored.leader) {
  for (const StoredMember& member : stored.members) {
    GroupMember& soft = members_[member.id];
    soft.stored = member;
    soft.written = soft.restored = true;
    soft.synced = state_ != GroupState::kCompleting;
    soft.session_deadline_ms = now_ms + member.session_timeout_ms;
    if (stored.protocol) soft.protocols = {{*stored.protocol, member.subscription}};
    if (member.instance) statics_[*member.instance] = member.id;
  }
  if (!members_.empty()) join_deadline_ms_ = sync_deadline_ms_ = now_ms + RebalanceTimeoutMs();
}

std::int32_t ClassicGroup::RebalanceTimeoutMs() const {
  std::int32_t out = 0;
  for (const auto& [id, member] : members_) out = std::max(out, member.stored.rebalance_timeout_ms);
  return out;
}

KafkaError ClassicGroup::CheckMember(const MemberRef& from) const {
  if (from.instance) {
    const auto holder = statics_.find(*from.instance);
    if (holder == statics_.end()) return KafkaError::kUnknownMemberId;
    if (holder->second != from.member) return KafkaError::kFencedInstanceId;
  }
  if (!members_.contains(from.member)) return KafkaError::kUnknownMemberId;
  return from.generation == generation_ ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

std::optional<std::vector<std::string>> ClassicGroup::SubscribedTopics() const {
  if (protocol_type_ != kConsumerType) return std::nullopt;
  std::set<std::string> topics;
  for (const auto& [id, member] : members_) {
    for (const auto& protocol : member.protocols) {
      const auto subscription = kafka::DecodeVersionedOrLater<kafka::ConsumerProtocolSubscription>(
          Slice::CopyOf(protocol.metadata));
      if (!subscription) return std::nullopt;
      topics.insert(subscription->topics.begin(), subscription->topics.end());
    }
  }
  return std::vector<std::string>(topics.begin(), topics.end());
}

KafkaError ClassicGroup::CheckCommit(const CommitCall& call, GroupTime now) {
  const MemberRef& from = call.from;
  const bool outside = from.member.empty() && !from.instance;
  if (Absent()) {
    if (from.generation < 0) return KafkaError::kNone;
    const bool is_old_version = !call.knows_member_epochs && !call.transaction;
    return is_old_version ? KafkaError::kIllegalGeneration : KafkaError::kGroupIdNotFound;
  }
  // A consumer that assigns partitions by hand may send an instance id all the same.
  if (from.generation < 0 && members_.empty()) return KafkaError::kNone;
  // Producers before KIP-447 do not say for which member they commit.
  if (from.generation < 0 && outside)
    return call.transaction ? KafkaError::kNone : KafkaError::kUnknownMemberId;
  if (const KafkaError error = CheckMember(from); error != KafkaError::kNone) return error;
  // A producer does not understand the next error, and its commit is no sign of the member's life.
  if (call.transaction) return KafkaError::kNone;
  if (state_ == GroupState::kCompleting) return KafkaError::kRebalanceInProgress;
  Find(from.member)->Renew(now);
  return KafkaError::kNone;
}

void ClassicGroup::Propose(InFlight flight) {
  std::vector<GroupRecord> records{{EncodeKey(GroupKey{queue_.name()}), EncodeValue(flight.next)}};
  queue_.Propose(std::move(flight), std::move(records));
}

void ClassicGroup::OnApplied(InFlight& done, GroupTime now) {
  if (done.kind == InFlight::Kind::kGeneration) BeginGeneration(done, now);
  if (done.kind == InFlight::Kind::kAssignments) Assigned(done, now);
  if (done.kind == InFlight::Kind::kRemoval) Removed(done, now);
  if (done.kind == InFlight::Kind::kReplacement) Replaced(done, now);
  // A group that is gone begins anew.
  if (members_.empty() && !context_.applied.FindGroup(queue_.name())) generation_ = 0;
}

void ClassicGroup::OnRefused(const InFlight& refused, KafkaError error, GroupTime now) {
  const std::int64_t again = now.steady_ms + context_.options.retry_ms;
  if (refused.kind == InFlight::Kind::kGeneration) {
    members_.merge(std::exchange(left_out_, {}));
    FailJoins(error);
    first_delay_ = false;
    join_deadline_ms_ = now.steady_ms + RebalanceTimeoutMs();
    if (members_.empty()) join_deadline_ms_ = again;
    queue_.Arm(join_deadline_ms_);
  } else if (refused.kind == InFlight::Kind::kAssignments) {
    FailSyncs(error);
    Prepare(now);
  } else if (refused.kind == InFlight::Kind::kRemoval) {
    // Members whose time was over are removed a moment later.
    for (const auto& id : refused.removed) {
      GroupMember* member = Find(id);
      if (!member) continue;
      member->session_deadline_ms = std::max(member->session_deadline_ms, again);
      if (!member->synced) sync_deadline_ms_ = std::max(sync_deadline_ms_, again);
    }
    queue_.Arm(again);
  }
}

std::int64_t ClassicGroup::EarliestDeadline() const {
  std::int64_t out = INT64_MAX;
  if (state_ == GroupState::kPreparing) out = join_deadline_ms_;
  for (const auto& [id, deadline] : pending_) out = std::min(out, deadline);
  bool unsynced = false;
  for (const auto& [id, member] : members_) {
    if (!member.syncing && (!member.joining || !member.written))
      out = std::min(out, member.session_deadline_ms);
    unsynced = unsynced || !member.synced;
  }
  const bool assigned_once = state_ == GroupState::kCompleting || state_ == GroupState::kStable;
  if (unsynced && assigned_once) out = std::min(out, sync_deadline_ms_);
  return out;
}

void ClassicGroup::OnDeadline(GroupTime now) {
  std::erase_if(pending_, [&](const auto& item) { return item.second <= now.steady_ms; });
  RemoveExpired(now);
  if (!queue_.busy()) OnJoinDeadline(now);
  // Not before the next moment: what is due and could not be done now is tried again.
  const std::int64_t next = EarliestDeadline();
  if (next != INT64_MAX) queue_.Arm(std::max(next, now.steady_ms + 1));
}

void ClassicGroup::Sync(Ticket ticket, const SyncCall& call, GroupTime now) {
  const auto refuse = [&](KafkaError error) {
    queue_.Answer({ticket, SyncAnswer{.error = error}});
  };
  if (const KafkaError error = CheckMember(call.from); error != KafkaError::kNone)
    return refuse(error);
  if ((call.protocol_type && *call.protocol_type != protocol_type_) ||
      (call.protocol && call.protocol != protocol_))
    return refuse(KafkaError::kInconsistentGroupProtocol);
  GroupMember& member = *Find(call.from.member);
  switch (state_) {
    case GroupState::kEmpty:
      return refuse(KafkaError::kUnknownMemberId);
    case GroupState::kPreparing:
      return refuse(KafkaError::kRebalanceInProgress);
    case GroupState::kStable:
      member.synced = true;
      member.Renew(now);
      return queue_.Answer({ticket, SyncAnswer{.protocol_type = protocol_type_,
                                               .protocol = protocol_,
                                               .assignment = member.stored.assignment}});
    case GroupState::kCompleting:
      break;
  }
  if (member.syncing)
    queue_.Answer({*member.syncing, SyncAnswer{.error = KafkaError::kUnknownMemberId}});
  member.syncing = ticket;
  member.synced = true;
  if (leader_ == call.from.member) ProposeAssignments(call, now);
}

void ClassicGroup::ProposeAssignments(const SyncCall& call, GroupTime now) {
  // Made for members that have gone since: part of the work would be nobody's.
  const bool stale = std::ranges::any_of(
      call.assignments, [&](const auto& item) { return !members_.contains(item.first); });
  const StoredGroup* stored = context_.applied.FindGroup(queue_.name());
  if (stale || !stored) return Prepare(now);
  InFlight flight{.kind = InFlight::Kind::kAssignments, .next = *stored};
  flight.next.state_timestamp_ms = now.wall_ms;
  for (StoredMember& member : flight.next.members) {
    member.assignment.clear();
    for (const auto& [id, assignment] : call.assignments) {
      if (id == member.id) member.assignment = assignment;
    }
  }
  Propose(std::move(flight));
}

void ClassicGroup::Assigned(InFlight& done, GroupTime now) {
  state_ = GroupState::kStable;
  for (const StoredMember& stored : done.next.members) {
    GroupMember* member = Find(stored.id);
    if (!member) continue;
    member->stored.assignment = stored.assignment;
    const auto ticket = std::exchange(member->syncing, std::nullopt);
    if (!ticket) continue;
    member->Renew(now);
    done.answers.push_back({*ticket,
                            SyncAnswer{.protocol_type = protocol_type_,
                                       .protocol = protocol_,
                                       .assignment = stored.assignment},
                            true});
  }
}

void ClassicGroup::FailJoins(KafkaError error) {
  for (auto& [id, member] : members_) {
    if (auto ticket = std::exchange(member.joining, std::nullopt))
      queue_.RefuseJoin(*ticket, id, error);
  }
}

void ClassicGroup::FailSyncs(KafkaError error) {
  for (auto& [id, member] : members_) {
    if (auto ticket = std::exchange(member.syncing, std::nullopt))
      queue_.Answer({*ticket, SyncAnswer{.error = error}});
  }
}

void ClassicGroup::Heartbeat(Ticket ticket, const MemberRef& from, GroupTime now) {
  KafkaError error = CheckMember(from);
  if (error == KafkaError::kNone) {
    Find(from.member)->Renew(now);
    if (state_ == GroupState::kPreparing) error = KafkaError::kRebalanceInProgress;
  }
  queue_.Answer({ticket, error});
}

void ClassicGroup::Leave(Ticket ticket, const LeaveCall& call, GroupTime now) {
  ManyAnswer out;
  std::vector<std::string> gone;
  for (const LeavingMember& leaving : call.members) {
    KafkaError error = KafkaError::kNone;
    std::string id = leaving.member;
    if (leaving.instance && id.empty()) {
      // An administrator names static members by their instances alone.
      const auto holder = statics_.find(*leaving.instance);
      if (holder == statics_.end()) {
        error = KafkaError::kUnknownMemberId;
      } else {
        id = holder->second;
      }
    } else if (!leaving.instance && pending_.erase(id) > 0) {
      out.each.push_back(KafkaError::kNone);
      continue;
    } else {
      error = CheckMember({queue_.name(), generation_, id, leaving.instance});
    }
    out.each.push_back(error);
    if (error == KafkaError::kNone && std::ranges::find(gone, id) == gone.end())
      gone.push_back(std::move(id));
  }
  std::vector<GroupAnswer> answers;
  answers.push_back({ticket, std::move(out)});
  if (gone.empty()) {
    queue_.Answer(std::move(answers.front()));
    return MaybeComplete(now);
  }
  Remove(std::move(gone), std::move(answers), now);
}

void ClassicGroup::RemoveExpired(GroupTime now) {
  std::vector<std::string> gone;
  const bool late = now.steady_ms >= sync_deadline_ms_ &&
                    (state_ == GroupState::kCompleting || state_ == GroupState::kStable);
  for (const auto& [id, member] : members_) {
    // A member that waits for the others to join need not give signs of life, unless it would wait
    // for ever.
    const bool excused = (member.joining && member.written) || member.syncing;
    const bool expired = !excused && member.session_deadline_ms <= now.steady_ms;
    if (expired || (late && !member.synced)) gone.push_back(id);
  }
  if (gone.empty()) return;
  context_.counters.expired_members += gone.size();
  Remove(std::move(gone), {}, now);
}

void ClassicGroup::Remove(std::vector<std::string> members, std::vector<GroupAnswer> answers,
                          GroupTime now) {
  const StoredGroup* stored = context_.applied.FindGroup(queue_.name());
  const auto is_written = [&](const auto& id) { return members_[id].written; };
  // The record may still name a static member whose successor was never written.
  const bool last = stored && !stored->members.empty() && members.size() == members_.size();
  const bool written = last || (stored && std::ranges::any_of(members, is_written));
  InFlight flight{.kind = InFlight::Kind::kRemoval,
                  .next = stored ? *stored : StoredGroup{},
                  .answers = std::move(answers),
                  .removed = std::move(members)};
  if (!written) {
    Removed(flight, now);
    queue_.AnswerAll(flight);
    return;
  }
  StoredGroup& next = flight.next;
  std::erase_if(next.members, [&](const StoredMember& member) {
    return !members_.contains(member.id) ||
           std::ranges::find(flight.removed, member.id) != flight.removed.end();
  });
  next.state_timestamp_ms = StoredGroup::kUnfinished;
  if (next.members.empty()) {
    ++next.generation;
    next.protocol.reset();
    next.leader.reset();
    next.state_timestamp_ms = now.wall_ms;
  } else if (next.leader &&
             std::ranges::find(flight.removed, *next.leader) != flight.removed.end()) {
    next.leader.reset();
  }
  Propose(std::move(flight));
}

void ClassicGroup::Drop(const std::string& id, KafkaError error) {
  const auto found = members_.find(id);
  if (found == members_.end()) return;
  const GroupMember& member = found->second;
  if (member.joining) queue_.RefuseJoin(*member.joining, id, error);
  if (member.syncing) queue_.Answer({*member.syncing, SyncAnswer{.error = error}});
  if (member.stored.instance) {
    const auto holder = statics_.find(*member.stored.instance);
    if (holder != statics_.end() && holder->second == id) statics_.erase(holder);
  }
  if (leader_ == id) leader_.reset();
  members_.erase(found);
}

void ClassicGroup::Removed(InFlight& done, GroupTime now) {
  for (const auto& id : done.removed) Drop(id, KafkaError::kUnknownMemberId);
  if (done.proposal != 0) generation_ = std::max(generation_, done.next.generation);
  if (members_.empty()) {
    state_ = GroupState::kEmpty;
    protocol_.reset();
    return;
  }
  if (state_ == GroupState::kPreparing) return MaybeComplete(now);
  if (state_ != GroupState::kEmpty) Prepare(now);
}

}  // namespace kronika::broker
