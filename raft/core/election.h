// Election: one replica as candidate and as voter, with its election timer and the lease that it
// grants to its leader (Raft §5.2, §5.4.1, thesis §9.6; SAFETY B8).
//
// Called by the replica's one owner. A vote and a vote request leave only when the hard state that
// justifies them is durable (SAFETY A2).
#pragma once

#include <map>

#include "raft/core/node_state.h"
#include "raft/core/quorum.h"

namespace kronika::raft {

// The changes that an election causes and that concern the other roles, too.
class Transitions {
 public:
  virtual void SetTerm(Term term) = 0;
  virtual void BecomeFollower(Term term, ReplicaId new_leader) = 0;
  virtual void BecomeLeader(bool by_transfer) = 0;

 protected:
  ~Transitions() = default;
};

class Election {
 public:
  Election(NodeState& state, Transitions& owner) : state_(state), owner_(owner) { ResetTimer(); }

  void Tick();
  // Both count ticks that were left out, as Node::Pass and Node::Miss do.
  void Pass(std::int64_t ticks, std::int64_t leader_silence);
  void Miss(int ticks);
  bool AtRest() const;
  void SetRank(int rank);
  // Whether the leader was heard within an election timeout, so that its lease holds here.
  bool HearsLeader() const;
  void OnLeaderHeard();
  void OnLeaderSilent();
  void ResetLease();

  bool CanCampaign() const;
  // Does nothing if this replica leads or may not campaign.
  void MaybePreVote();
  void Campaign(bool transfer);
  // Starts the campaign that a kTimeoutNow had to put off.
  void OnApplied();
  void CancelDeferredCampaign() { campaign_when_applied_ = false; }
  // Ends a campaign that is under way.
  void Abandon();
  void StandAside(bool holds);
  void OnNewTerm();
  void OnBecameFollower();

  void HandlePreVote(const Message& message, bool leader_alive);
  void HandleVote(const Message& message);
  void HandleVoteAnswer(const Message& message);
  void HandleTimeoutNow(const Message& message);
  // Answers a request for a vote or a pre-vote with "no" and this replica's term.
  void Reject(const Message& request, bool leader_alive = false);
  // Sends what waited for the hard state, if that is durable now.
  void ReleaseHeld();

 private:
  int half_timeout() const { return state_.options.election_timeout_ticks / 2; }
  void ResetTimer();
  void SendVoteRequests(MessageType type, Term at, bool transfer);
  Message MakeVoteMessage(MessageType type, ReplicaId to, Term term) const;
  void SendWhenDurable(Message message);
  void CountVotesNow();

  NodeState& state_;
  Transitions& owner_;
  std::map<ReplicaId, Vote> votes_;  // while a candidate of either kind
  std::vector<Message> held_;
  int elapsed_ticks_ = 0;  // since the last message of a leader, a vote given, or a campaign
  int timeout_ticks_ = 0;
  int rank_ = 0;
  int refused_pauses_ = 0;              // pre-votes in a row that "leader alive" refused
  bool refused_as_alive_ = false;       // in this pre-vote
  bool leader_silent_ = false;          // no lease for a leader whose stream closed, or after a gap
  bool campaign_when_applied_ = false;  // the leader of this term said "now"
  bool handed_over_ = false;            // to this replica, by the last leader that it followed
  bool stands_aside_ = false;
};

}  // namespace kronika::raft
