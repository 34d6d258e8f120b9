#include "raft/core/election.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "raft/core/membership.h"

namespace kronika::raft {

void Election::ResetTimer() {
  const Options& options = state_.options;
  const auto jitter = static_cast<std::uint64_t>(options.election_jitter_ticks_max) + 1;
  elapsed_ticks_ = 0;
  timeout_ticks_ = static_cast<int>(state_.rng.Below(jitter));
  if (refused_pauses_ > 0) {
    timeout_ticks_ += half_timeout() << std::min(refused_pauses_ - 1, options.pause_doublings_max);
  } else {
    timeout_ticks_ += options.election_timeout_ticks + rank_ * half_timeout();
  }
}

void Election::Tick() {
  if (++elapsed_ticks_ < timeout_ticks_) return;
  if (CanCampaign()) return MaybePreVote();
  // The timer starts anew, the leader's lease does not: whoever may campaign asks for this vote.
  leader_silent_ = true;
  ResetTimer();
}

void Election::Pass(std::int64_t ticks, std::int64_t leader_silence) {
  elapsed_ticks_ = static_cast<int>(std::min(elapsed_ticks_ + ticks, leader_silence));
}

void Election::Miss(int ticks) {
  // The wait for voters of a better rank is not shortened: that would split the votes.
  const int most = timeout_ticks_ - rank_ * half_timeout();
  if (elapsed_ticks_ < most) elapsed_ticks_ = std::min(elapsed_ticks_ + ticks, most);
}

bool Election::AtRest() const {
  if (!held_.empty()) return false;
  if (state_.role != Role::kFollower) return state_.role == Role::kLeader;
  return state_.leader.valid() && !leader_silent_ && refused_pauses_ == 0 &&
         !campaign_when_applied_;
}

void Election::SetRank(int rank) {
  if (refused_pauses_ == 0) timeout_ticks_ += (rank - rank_) * half_timeout();
  rank_ = rank;
}

bool Election::HearsLeader() const {
  return state_.leader.valid() && !leader_silent_ &&
         elapsed_ticks_ < state_.options.election_timeout_ticks;
}

void Election::OnLeaderHeard() {
  elapsed_ticks_ = 0;
  leader_silent_ = false;
  if (std::exchange(refused_pauses_, 0) != 0) ResetTimer();
}

void Election::OnLeaderSilent() {
  leader_silent_ = true;
  if (rank_ == 0) return MaybePreVote();
  elapsed_ticks_ = std::max(elapsed_ticks_, state_.options.election_timeout_ticks);
}

void Election::ResetLease() {
  elapsed_ticks_ = 0;
  leader_silent_ = true;
}

// Nobody campaigns with a committed configuration that it has not applied: it could win by a
// majority that no longer decides (SAFETY A13).
bool Election::CanCampaign() const {
  if (!state_.membership.IsVoter(state_.self) || state_.term() + 1 >= kTermEnd) return false;
  if (stands_aside_) return false;
  return !state_.log.ConfigIn(state_.log.applied(), state_.log.commit()).has_value();
}

// The leader hands over. A configuration that is committed and not applied comes first.
void Election::HandleTimeoutNow(const Message& message) {
  if (state_.role != Role::kFollower || message.from != state_.leader) return;
  handed_over_ = true;
  if (CanCampaign()) return Campaign(true);
  const Log& log = state_.log;
  campaign_when_applied_ = log.ConfigIn(log.applied(), log.commit()).has_value();
}

void Election::OnApplied() {
  if (campaign_when_applied_ && state_.role == Role::kFollower && CanCampaign()) Campaign(true);
}

void Election::MaybePreVote() {
  if (state_.role == Role::kLeader || !CanCampaign()) return;
  if (KRONIKA_PLANTED("no-pre-vote")) return Campaign(false);
  state_.role = Role::kPreCandidate;
  state_.leader = {};
  refused_as_alive_ = false;
  votes_ = {{state_.self, Vote::kGranted}};
  ResetTimer();
  SendVoteRequests(MessageType::kPreVote, state_.term() + 1, false);
  CountVotesNow();
}

void Election::Campaign(bool transfer) {
  const ReplicaId self = state_.self;
  const Term term = state_.term() + 1;
  owner_.SetTerm(term);
  state_.hard_state.vote = self;
  state_.role = Role::kCandidate;
  state_.leader = {};
  votes_.clear();
  refused_pauses_ = 0;
  ResetTimer();
  // The own vote counts when it is durable; so do the others', as nobody may learn of a term that
  // this replica could use again after a crash, with an older log.
  SendVoteRequests(MessageType::kVote, term, transfer);
  SendWhenDurable({.type = MessageType::kVoteResponse, .from = self, .to = self, .term = term});
}

void Election::Abandon() {
  const bool campaigns = state_.role == Role::kPreCandidate || state_.role == Role::kCandidate;
  if (campaigns) owner_.BecomeFollower(state_.term(), {});
}

void Election::StandAside(bool holds) {
  stands_aside_ = holds;
  if (holds) Abandon();
}

void Election::OnNewTerm() {
  campaign_when_applied_ = false;
  std::erase_if(held_, [&](const Message& message) { return message.term < state_.term(); });
}

void Election::OnBecameFollower() {
  handed_over_ = false;
  votes_.clear();
  ResetTimer();
}

void Election::SendVoteRequests(MessageType type, Term at, bool transfer) {
  for (const ReplicaId& id : AllVoters(state_.membership)) {
    if (id == state_.self) continue;
    Message request = MakeVoteMessage(type, id, at);
    request.log_index = state_.log.last();
    request.log_term = state_.log.last_term();
    request.transfer = transfer;
    if (type == MessageType::kPreVote) {
      state_.Send(std::move(request));
    } else {
      SendWhenDurable(std::move(request));
    }
  }
}

Message Election::MakeVoteMessage(MessageType type, ReplicaId to, Term term) const {
  const Log& log = state_.log;
  const Term committed = log.TermAt(log.commit()).value_or(Term{});
  return {.type = type,
          .to = to,
          .term = term,
          .hint_index = log.commit(),
          .hint_term = committed,
          .log_identity = log.terms().IdentityOf(committed)};
}

void Election::SendWhenDurable(Message message) {
  held_.push_back(std::move(message));
  ReleaseHeld();
}

// Messages that promise something leave only when the promise survives a crash (SAFETY A2).
void Election::ReleaseHeld() {
  const bool durable = state_.writes.durable_state() == state_.hard_state;
  if (!durable && !KRONIKA_PLANTED("vote-before-sync")) return;
  std::vector<Message> free = std::exchange(held_, {});
  for (Message& message : free) {
    if (message.to == state_.self) {
      HandleVoteAnswer(message);
    } else {
      state_.Send(std::move(message));
    }
  }
}

void Election::Reject(const Message& request, bool leader_alive) {
  const bool pre = request.type == MessageType::kPreVote;
  const MessageType type = pre ? MessageType::kPreVoteResponse : MessageType::kVoteResponse;
  Message answer = MakeVoteMessage(type, request.from, state_.term());
  answer.reject = true;
  answer.busy = leader_alive;
  state_.Send(std::move(answer));
}

void Election::HandlePreVote(const Message& message, bool leader_alive) {
  if (leader_alive || message.term <= state_.term() ||
      !state_.log.IsUpToDate(message.log_index, message.log_term)) {
    return Reject(message, leader_alive);
  }
  state_.Send(MakeVoteMessage(MessageType::kPreVoteResponse, message.from, message.term));
}

void Election::HandleVote(const Message& message) {
  ReplicaId& vote = state_.hard_state.vote;
  const bool free = vote == message.from || (!vote.valid() && !state_.leader.valid());
  if (!free || !state_.log.IsUpToDate(message.log_index, message.log_term)) return Reject(message);
  vote = message.from;
  ResetTimer();
  SendWhenDurable(MakeVoteMessage(MessageType::kVoteResponse, message.from, state_.term()));
}

void Election::HandleVoteAnswer(const Message& message) {
  const bool pre = message.type == MessageType::kPreVoteResponse;
  if (state_.role != (pre ? Role::kPreCandidate : Role::kCandidate)) return;
  // A granted pre-vote names the term that was asked for; it does not exist yet.
  if (pre && !message.reject && message.term != state_.term() + 1) return;
  if (pre && message.reject && message.busy && !refused_as_alive_) {
    refused_as_alive_ = true;
    ++refused_pauses_;
    ResetTimer();
  }
  votes_.emplace(message.from, message.reject ? Vote::kRefused : Vote::kGranted);
  CountVotesNow();
}

void Election::CountVotesNow() {
  const VoteOutcome outcome = CountVotes(state_.membership, [&](ReplicaId id) {
    const auto at = votes_.find(id);
    return at == votes_.end() ? Vote::kMissing : at->second;
  });
  if (outcome == VoteOutcome::kPending) return;
  // A configuration that was found committed meanwhile asks for another count.
  if (outcome == VoteOutcome::kLost || !CanCampaign()) return Abandon();
  if (state_.role == Role::kPreCandidate) return Campaign(false);
  votes_.clear();
  owner_.BecomeLeader(handed_over_);
}

}  // namespace kronika::raft
