// ClassicGroup: the leader's state machine of one group under the classic protocol: which members
// are joining, which wait for assignments, and until when each one has to be heard of.
//
//   Empty ──join──▶ Preparing ──all have joined, or time──▶ Completing ──assignments──▶ Stable
//     ▲                 ▲  generation + 1 is written           │                          │
//     └─last one left───┴──── join, leave, expiry ─────────────┴──────────────────────────┘
//
// Pure; owned by a Group. Soft state: it is gone with the leadership, and a new leader makes it
// anew from the applied map, with all session timers started again (safety rule C4).
// 1. A member whose time is over is removed by a record; then the others have to join again (C4).
// 2. A generation number is written before any member hears of it, so that none is used twice.
//
// Source: Kafka's classic group protocol; KIP-62, KIP-134, KIP-345, KIP-394.
#pragma once

#include "broker/coordinator/group/group_queue.h"

namespace kronika::broker {

enum class GroupState : std::uint8_t { kEmpty, kPreparing, kCompleting, kStable };
// As clients are told.
std::string_view Name(GroupState state);

struct GroupMember {
  StoredMember stored;                   // its assignment as last written
  std::vector<GroupProtocol> protocols;  // after a take-over only the one that was chosen
  std::int64_t session_deadline_ms = 0;
  std::optional<Ticket> joining;
  std::optional<Ticket> syncing;
  bool synced = false;    // of this generation, or its time to has not begun
  bool written = false;   // part of the group's last record
  bool restored = false;  // known by its record alone: what else it offers is not known

  void Renew(GroupTime now) { session_deadline_ms = now.steady_ms + stored.session_timeout_ms; }
};
using ClassicMembers = std::map<std::string, GroupMember, std::less<>>;

// The protocol that most members want most of those that all of them have; there is one.
std::string SelectProtocol(const ClassicMembers& members);
// What `member` offers for `protocol`; empty if it does not.
std::string MetadataFor(const GroupMember& member, std::string_view protocol);

// Of the groups whose members' metadata are subscriptions.
inline constexpr std::string_view kConsumerType = "consumer";

class ClassicGroup {
 public:
  // A group as its last record has it, taken over at `now_ms`.
  ClassicGroup(GroupContext& context, GroupQueue& queue, const StoredGroup& stored,
               std::int64_t now_ms);

  // Join takes only a call that Admit has let through.
  KafkaError Admit(const JoinCall& call);
  void Join(Ticket ticket, JoinCall call, GroupTime now);
  void Sync(Ticket ticket, const SyncCall& call, GroupTime now);
  void Heartbeat(Ticket ticket, const MemberRef& from, GroupTime now);
  void Leave(Ticket ticket, const LeaveCall& call, GroupTime now);
  // A member's commit also renews its session.
  KafkaError CheckCommit(const CommitCall& call, GroupTime now);

  // The outcome of any proposal of the group.
  void OnApplied(InFlight& done, GroupTime now);
  void OnRefused(const InFlight& refused, KafkaError error, GroupTime now);
  void OnDeadline(GroupTime now);
  std::int64_t EarliestDeadline() const;
  // These answer the members that wait.
  void FailJoins(KafkaError error);
  void FailSyncs(KafkaError error);

  GroupState state() const { return state_; }
  std::int32_t generation() const { return generation_; }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::optional<std::string>& protocol() const { return protocol_; }
  const ClassicMembers& members() const { return members_; }
  bool has_pending() const { return !pending_.empty(); }
  bool Empty() const { return state_ == GroupState::kEmpty && members_.empty(); }
  // Neither the map nor this leader knows anything of the group.
  bool Absent() const {
    return members_.empty() && pending_.empty() && !context_.applied.Knows(queue_.name());
  }
  // The topics that members of a consumer group subscribe to, sorted; none: they cannot be told.
  std::optional<std::vector<std::string>> SubscribedTopics() const;

 private:
  GroupMember* Find(std::string_view member) {
    const auto found = members_.find(member);
    return found == members_.end() ? nullptr : &found->second;
  }

  // classic_join.cc
  bool Accepts(const JoinCall& call) const;
  void JoinNew(Ticket ticket, JoinCall& call, GroupTime now);
  void JoinKnown(Ticket ticket, JoinCall& call, GroupTime now);
  void AddMember(Ticket ticket, JoinCall& call, GroupTime now);
  void ReplaceStatic(Ticket ticket, JoinCall& call, GroupTime now);
  void Replaced(InFlight& done, GroupTime now);
  JoinAnswer CurrentAnswer(const std::string& id) const;
  // Begins a rebalance, or goes on with the one that is under way.
  void Rebalance(GroupTime now);
  void Prepare(GroupTime now);
  void MaybeComplete(GroupTime now);
  void Complete(GroupTime now);
  void BeginGeneration(InFlight& done, GroupTime now);
  void OnJoinDeadline(GroupTime now);

  // classic_group.cc
  std::int32_t RebalanceTimeoutMs() const;
  // Whether the member may speak for itself: kNone, kUnknownMemberId, kFencedInstanceId,
  // kIllegalGeneration.
  KafkaError CheckMember(const MemberRef& from) const;
  // Writes `flight.next`.
  void Propose(InFlight flight);
  void ProposeAssignments(const SyncCall& call, GroupTime now);
  void Assigned(InFlight& done, GroupTime now);
  // Takes members out; `answers` leave when that is written, if it has to be.
  void Remove(std::vector<std::string> members, std::vector<GroupAnswer> answers, GroupTime now);
  void Removed(InFlight& done, GroupTime now);
  void Drop(const std::string& id, KafkaError error);
  void RemoveExpired(GroupTime now);

  GroupContext& context_;
  GroupQueue& queue_;
  GroupState state_;
  std::int32_t generation_;
  std::string protocol_type_;
  std::optional<std::string> protocol_;
  std::optional<std::string> leader_;
  ClassicMembers members_;
  ClassicMembers left_out_;  // of the generation that is in flight: they did not join again
  std::map<std::string, std::string, std::less<>> statics_;   // instance → member id
  std::map<std::string, std::int64_t, std::less<>> pending_;  // ids handed out, with deadlines
  // Preparing: until when members may join.
  std::int64_t join_deadline_ms_ = 0;
  bool first_delay_ = false;  // of an empty group: nobody completes it early
  bool joined_in_delay_ = false;
  std::int64_t delay_left_ms_ = 0;
  // Completing and Stable: members that did not sync by then are removed.
  std::int64_t sync_deadline_ms_ = 0;
};

}  // namespace kronika::broker
