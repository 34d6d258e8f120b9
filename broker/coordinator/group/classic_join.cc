// Joining, and the phase in which all members do; see classic_group.h.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/coordinator/group/classic_group.h"

namespace kronika::broker {
namespace {

StoredMember ToStored(const JoinCall& call, std::string assignment = {}) {
  return {.id = call.member,
          .instance = call.instance,
          .client_id = call.client_id,
          .client_host = call.client_host,
          .rebalance_timeout_ms = call.rebalance_timeout_ms,
          .session_timeout_ms = call.session_timeout_ms,
          .assignment = std::move(assignment)};
}

// Takes over what a join says of its member. The assignment stays.
void UpdateMember(GroupMember& member, const JoinCall& call) {
  member.stored = ToStored(call, std::move(member.stored.assignment));
  member.protocols = call.protocols;
  member.restored = false;
}

std::size_t JoiningCount(const ClassicMembers& members) {
  return static_cast<std::size_t>(
      std::ranges::count_if(members, [](const auto& m) { return m.second.joining.has_value(); }));
}

// Whether a member with these protocols can be in the group.
bool SupportsProtocols(const ClassicGroup& group, const JoinCall& call) {
  if (call.protocol_type.empty() || call.protocols.empty()) return false;
  if (group.members().empty()) return true;
  if (call.protocol_type != group.protocol_type()) return false;
  return std::ranges::any_of(call.protocols, [&](const GroupProtocol& offered) {
    return std::ranges::all_of(group.members(), [&](const auto& item) {
      return item.first == call.member ||
             std::ranges::any_of(item.second.protocols, [&](const GroupProtocol& protocol) {
               return protocol.name == offered.name;
             });
    });
  });
}

// Whether a member that joins again offers what it offered.
bool OffersTheSame(const ClassicGroup& group, const GroupMember& member, const JoinCall& call) {
  if (!member.restored) return member.protocols == call.protocols;
  const auto chosen =
      std::ranges::find(call.protocols, group.protocol().value_or(""), &GroupProtocol::name);
  return chosen != call.protocols.end() && chosen->metadata == member.stored.subscription;
}

}  // namespace

KafkaError ClassicGroup::Admit(const JoinCall& call) {
  if (!call.member.empty() && Absent()) return KafkaError::kUnknownMemberId;
  if (!Accepts(call)) {
    pending_.erase(call.member);
    return KafkaError::kGroupMaxSizeReached;
  }
  return SupportsProtocols(*this, call) ? KafkaError::kNone
                                        : KafkaError::kInconsistentGroupProtocol;
}

void ClassicGroup::Join(Ticket ticket, JoinCall call, GroupTime now) {
  if (call.member.empty()) return JoinNew(ticket, call, now);
  JoinKnown(ticket, call, now);
}

bool ClassicGroup::Accepts(const JoinCall& call) const {
  const auto max = static_cast<std::size_t>(context_.options.members_max);
  const auto found = members_.find(call.member);
  const bool member =
      found != members_.end() || (call.instance && statics_.contains(*call.instance));
  switch (state_) {
    case GroupState::kEmpty:
      return true;
    case GroupState::kPreparing:
      return (found != members_.end() && found->second.joining) || JoiningCount(members_) < max;
    case GroupState::kCompleting:
    case GroupState::kStable:
      return member || members_.size() < max;
  }
  std::unreachable();
}

void ClassicGroup::JoinNew(Ticket ticket, JoinCall& call, GroupTime now) {
  if (call.instance) {
    if (statics_.contains(*call.instance) && !KRONIKA_PLANTED("member-kept-twice"))
      return ReplaceStatic(ticket, call, now);
  } else if (call.id_required) {
    const std::int64_t deadline = now.steady_ms + call.session_timeout_ms;
    pending_[call.new_member] = deadline;
    queue_.Arm(deadline);
    return queue_.RefuseJoin(ticket, call.new_member, KafkaError::kMemberIdRequired);
  }
  call.member = call.new_member;
  AddMember(ticket, call, now);
}

void ClassicGroup::JoinKnown(Ticket ticket, JoinCall& call, GroupTime now) {
  if (pending_.contains(call.member)) {
    // Only a dynamic member has such an id.
    if (call.instance) return queue_.RefuseJoin(ticket, call.member, KafkaError::kUnknownMemberId);
    pending_.erase(call.member);
    return AddMember(ticket, call, now);
  }
  const KafkaError error = CheckMember({queue_.name(), generation_, call.member, call.instance});
  if (error != KafkaError::kNone) return queue_.RefuseJoin(ticket, call.member, error);
  GroupMember& member = *Find(call.member);
  const bool same = OffersTheSame(*this, member, call);
  const bool leads = leader_ == call.member;
  if (state_ == GroupState::kCompleting ? same : state_ == GroupState::kStable && same && !leads) {
    member.Renew(now);
    return queue_.Answer({ticket, CurrentAnswer(call.member)});
  }
  // Asked once more before it was answered: the first request is nobody's any more.
  if (member.joining) queue_.RefuseJoin(*member.joining, call.member, KafkaError::kUnknownMemberId);
  UpdateMember(member, call);
  member.joining = ticket;
  Rebalance(now);
}

JoinAnswer ClassicGroup::CurrentAnswer(const std::string& id) const {
  JoinAnswer out{.member = id,
                 .generation = generation_,
                 .protocol_type = protocol_type_,
                 .protocol = protocol_,
                 .leader = leader_.value_or("")};
  if (leader_ != id) return out;
  for (const auto& [other, member] : members_) {
    out.members.push_back(
        {other, member.stored.instance, MetadataFor(member, protocol_.value_or(""))});
  }
  return out;
}

void ClassicGroup::AddMember(Ticket ticket, JoinCall& call, GroupTime now) {
  if (members_.empty()) {
    protocol_type_ = call.protocol_type;
    leader_.reset();
  }
  if (!leader_) leader_ = call.member;
  if (call.instance) statics_[*call.instance] = call.member;
  GroupMember& member = members_[call.member];
  member.stored = ToStored(call);
  member.protocols = std::move(call.protocols);
  member.synced = true;
  member.session_deadline_ms = now.steady_ms + context_.options.new_member_timeout_ms;
  member.joining = ticket;
  if (state_ == GroupState::kPreparing && first_delay_) joined_in_delay_ = true;
  queue_.Arm(member.session_deadline_ms);
  Rebalance(now);
}

// The same instance under a new id: the old id is fenced. In a stable group whose protocol stays,
// the others notice nothing (KIP-345).
void ClassicGroup::ReplaceStatic(Ticket ticket, JoinCall& call, GroupTime now) {
  const std::string old = statics_[*call.instance];
  GroupMember next = members_[old];
  call.member = call.new_member;
  UpdateMember(next, call);
  next.Renew(now);
  if (state_ == GroupState::kStable && Find(old)->written) {
    ClassicMembers after = members_;
    after[old] = next;
    const StoredGroup* stored = context_.applied.FindGroup(queue_.name());
    if (stored && SelectProtocol(after) == protocol_) {
      InFlight flight{
          .kind = InFlight::Kind::kReplacement, .next = *stored, .removed = {old}, .join = call};
      std::erase_if(flight.next.members, [&](const auto& member) { return member.id == old; });
      next.stored.subscription = MetadataFor(next, *protocol_);
      flight.next.members.push_back(next.stored);
      if (flight.next.leader == old) flight.next.leader = call.member;
      flight.answers.push_back({ticket, JoinAnswer{.member = call.member}});
      return Propose(std::move(flight));
    }
  }
  if (next.joining) queue_.RefuseJoin(*next.joining, old, KafkaError::kFencedInstanceId);
  if (next.syncing)
    queue_.Answer({*next.syncing, SyncAnswer{.error = KafkaError::kFencedInstanceId}});
  next.joining = ticket;
  next.syncing.reset();
  next.written = false;
  const std::int64_t deadline = next.session_deadline_ms;
  members_.erase(old);
  members_[call.member] = std::move(next);
  statics_[*call.instance] = call.member;
  if (leader_ == old) leader_ = call.member;
  queue_.Arm(deadline);
  Rebalance(now);
}

void ClassicGroup::Replaced(InFlight& done, GroupTime now) {
  const JoinCall& call = *done.join;
  const std::string& old = done.removed.front();
  const bool led = leader_ == old;
  auto node = members_.extract(old);
  GroupMember& member = members_[call.member];
  member.stored.assignment = node ? node.mapped().stored.assignment : "";
  UpdateMember(member, call);
  member.synced = member.written = true;
  member.Renew(now);
  statics_[*call.instance] = call.member;
  if (led) leader_ = call.member;
  queue_.Arm(member.session_deadline_ms);
  JoinAnswer& answer = done.answers.front().what.emplace<JoinAnswer>(CurrentAnswer(call.member));
  if (!led) return;
  if (call.may_skip_assignment) {
    answer.skip_assignment = true;
  } else {
    // An older client must not begin to assign: it is told that somebody else leads.
    answer.leader = old;
    answer.members.clear();
  }
}

void ClassicGroup::Rebalance(GroupTime now) {
  if (state_ == GroupState::kPreparing) return MaybeComplete(now);
  Prepare(now);
}

void ClassicGroup::Prepare(GroupTime now) {
  const bool first = state_ == GroupState::kEmpty;
  if (state_ == GroupState::kCompleting) FailSyncs(KafkaError::kRebalanceInProgress);
  state_ = GroupState::kPreparing;
  first_delay_ = first;
  joined_in_delay_ = false;
  if (first) {
    const std::int64_t delay = context_.options.initial_rebalance_delay_ms;
    join_deadline_ms_ = now.steady_ms + delay;
    delay_left_ms_ = std::max<std::int64_t>(RebalanceTimeoutMs() - delay, 0);
    if (delay == 0) return Complete(now);
  } else {
    join_deadline_ms_ = now.steady_ms + RebalanceTimeoutMs();
  }
  queue_.Arm(join_deadline_ms_);
  MaybeComplete(now);
}

void ClassicGroup::MaybeComplete(GroupTime now) {
  if (state_ != GroupState::kPreparing || first_delay_ || queue_.busy()) return;
  if (JoiningCount(members_) == members_.size() && pending_.empty()) Complete(now);
}

void ClassicGroup::OnJoinDeadline(GroupTime now) {
  if (state_ != GroupState::kPreparing) return;
  if (now.steady_ms < join_deadline_ms_) return MaybeComplete(now);
  if (first_delay_ && joined_in_delay_ && delay_left_ms_ > 0) {
    const std::int64_t delay =
        std::min<std::int64_t>(context_.options.initial_rebalance_delay_ms, delay_left_ms_);
    joined_in_delay_ = false;
    delay_left_ms_ -= delay;
    join_deadline_ms_ = now.steady_ms + delay;
    return;
  }
  Complete(now);
}

// Members that did not join are left out. Static ones stay as long as their session lasts.
void ClassicGroup::Complete(GroupTime now) {
  ClassicMembers left_out;
  for (auto at = members_.begin(); at != members_.end();) {
    const auto member = at++;
    if (member->second.joining || member->second.stored.instance) continue;
    left_out.insert(members_.extract(member));
  }
  if (!members_.empty() && JoiningCount(members_) == 0) {
    members_.merge(left_out);
    join_deadline_ms_ = now.steady_ms + RebalanceTimeoutMs();
    return queue_.Arm(join_deadline_ms_);
  }
  left_out_ = std::move(left_out);
  InFlight flight{.kind = InFlight::Kind::kGeneration,
                  .next = {.protocol_type = protocol_type_,
                           .generation = generation_ + 1,
                           .state_timestamp_ms = now.wall_ms}};
  if (KRONIKA_PLANTED("generation-reused") && generation_ > 0) flight.next.generation = generation_;
  if (!members_.empty()) {
    const GroupMember* leader = leader_ ? Find(*leader_) : nullptr;
    if (!leader || !leader->joining) {
      leader_ = std::ranges::find_if(members_, [](const auto& item) {
                  return item.second.joining.has_value();
                })->first;
    }
    flight.next.protocol = SelectProtocol(members_);
    flight.next.leader = leader_;
    flight.next.state_timestamp_ms = StoredGroup::kUnfinished;
    for (const auto& [id, member] : members_) {
      StoredMember& to = flight.next.members.emplace_back(member.stored);
      to.subscription = MetadataFor(member, *flight.next.protocol);
      to.assignment.clear();
    }
  }
  Propose(std::move(flight));
}

// The generation is written: now its members may hear of it.
void ClassicGroup::BeginGeneration(InFlight& done, GroupTime now) {
  ++context_.counters.generations;
  left_out_.clear();
  generation_ = done.next.generation;
  protocol_ = done.next.protocol;
  leader_ = done.next.leader;
  first_delay_ = false;
  if (members_.empty()) {
    state_ = GroupState::kEmpty;
    return;
  }
  state_ = GroupState::kCompleting;
  sync_deadline_ms_ = now.steady_ms + RebalanceTimeoutMs();
  queue_.Arm(sync_deadline_ms_);
  for (auto& [id, member] : members_) {
    member.written = true;
    member.synced = false;
    member.stored.assignment.clear();
    member.Renew(now);
    queue_.Arm(member.session_deadline_ms);
    if (auto ticket = std::exchange(member.joining, std::nullopt))
      done.answers.push_back({*ticket, CurrentAnswer(id), true});
  }
}

}  // namespace kronika::broker
