#include "raft/core/follower.h"

#include <algorithm>

#include "base/check.h"
#include "base/planted.h"

namespace kronika::raft {

// Entries follow `append.log_index` without a gap, their terms never fall and none is newer than
// the sender's.
bool Follower::Accepts(const Message& append) const {
  Index index = append.log_index;
  Term term = append.log_term;
  for (const Entry& entry : append.entries) {
    ++index;
    if (entry.index != index || entry.term < term) return false;
    term = entry.term;
  }
  return term <= append.term && !IsOutdated(append);
}

// How far this log equals the leader's and is durable here under this term (SAFETY A2).
Index Follower::Acknowledgeable() const {
  if (KRONIKA_PLANTED("ack-before-sync")) return matched_;
  if (state_.writes.durable_state().term != state_.term()) return {};
  return std::min(matched_, state_.writes.durable_index());
}

void Follower::SendMatch(MessageType type, std::uint64_t read_context) {
  state_.Send({.type = type,
               .to = state_.leader,
               .log_index = Acknowledgeable(),
               .commit = state_.log.commit(),
               .hint_index = matched_,
               .read_context = read_context});
}

void Follower::SendAcknowledgement() {
  if (!state_.leader.valid()) return;
  acknowledged_ = std::max(acknowledged_, Acknowledgeable());
  SendMatch(MessageType::kAppendResponse);
}

void Follower::RejectAppend(const Message& message) {
  const Index hint = state_.log.LastNotAbove(message.log_index, message.log_term);
  state_.Send({.type = MessageType::kAppendResponse,
               .to = message.from,
               .log_index = message.log_index,
               .hint_index = hint,
               .hint_term = state_.log.TermAt(hint).value_or(Term{}),
               .reject = true});
}

// A commit index above what is known to match would commit another leader's leftovers (SAFETY
// D-12).
void Follower::FollowCommit(Index commit) {
  const bool clamp = !KRONIKA_PLANTED("commit-not-clamped");
  state_.SetCommit(std::min(commit, clamp ? matched_ : state_.log.last()));
}

void Follower::HandleAppend(Message&& message, bool refuse) {
  Log& log = state_.log;
  followed_ = message.identity;
  if (refuse) {
    state_.SetCommit(std::min(message.commit, matched_));
    return state_.Send({.type = MessageType::kAppendResponse,
                        .to = message.from,
                        .log_index = message.log_index,
                        .reject = true,
                        .busy = true});
  }
  // What is committed here is in every later leader's log (§5.4.3).
  const bool known = message.log_index <= log.commit();
  KRONIKA_CHECK(
      !known || log.TermAt(message.log_index).value_or(message.log_term) == message.log_term,
      kCommittedEntryDiffers);
  if (!known && !log.Matches(message.log_index, message.log_term) &&
      !KRONIKA_PLANTED("append-without-match")) {
    return RejectAppend(message);
  }
  if (message.log_index > log.last()) return RejectAppend(message);
  const Index end = message.log_index + message.entries.size();
  const Log::Taken taken = log.TakeFromLeader(std::move(message.entries));
  if (taken.cut) state_.writes.OnCut(*taken.cut);
  matched_ = std::max(matched_, end);
  FollowCommit(message.commit);
  if (!taken.appended) SendAcknowledgement();
}

void Follower::HandleHeartbeat(const Message& message) {
  followed_ = message.identity;
  FollowCommit(message.commit);
  acknowledged_ = std::max(acknowledged_, Acknowledgeable());
  SendMatch(MessageType::kHeartbeatResponse, message.read_context);
}

// That (index, term) is committed is a fact of any time and sender; where this log has the same
// entry it has the same log before it (§5.3). Without this the new voters of a configuration whose
// last entry only the old ones know to be committed could never be elected: the old ones have
// longer logs and no vote to ask for.
void Follower::LearnCommit(const Message& message) {
  if (KRONIKA_PLANTED("votes-carry-no-commit") || message.hint_index <= state_.log.commit()) return;
  if (!state_.log.Matches(message.hint_index, message.hint_term)) return;
  state_.SetCommit(message.hint_index);
  // A request names a term that has had no leader yet; a refusal makes its term this replica's.
  if (message.term > commit_told_in_) commit_told_in_ = message.term - 1;
}

void Follower::OnWritten() {
  if (Acknowledgeable() > acknowledged_) SendAcknowledgement();
}

void Follower::OnInstalled(LogStart start) {
  Log& log = state_.log;
  const bool matches = log.Matches(start.index, start.term);
  KRONIKA_CHECK(matches || start.index > log.commit(), "an install contradicts a committed entry");
  const bool kept = log.Install(start.index, start.term, std::move(start.terms));
  state_.writes.OnInstalled(start.index, kept);
  state_.SetMembership(std::move(start.membership));
  // The installed state is committed, so it is part of the current leader's log, too.
  matched_ = kept ? std::max(matched_, start.index) : start.index;
  if (state_.leader.valid() && state_.role == Role::kFollower) SendMatch(MessageType::kInstallDone);
}

void Follower::OnNewTerm() {
  matched_ = {};
  acknowledged_ = {};
  followed_ = kNoIdentity;
}

}  // namespace kronika::raft
