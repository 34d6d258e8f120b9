// Whether what another replica says is of this log's history (SAFETY A17). Only proofs count: of a
// term without an identity, or one that is too old to be remembered, nothing is concluded.
#include <algorithm>

#include "raft/core/follower.h"

namespace kronika::raft {
namespace {

std::optional<Index> OtherIdentity(const Log& log, Term term, TermIdentity identity) {
  if (identity == kNoIdentity) return std::nullopt;
  const auto here = log.terms().Find(term);
  if (!here || !IdentitiesDiffer(here->identity, identity)) return std::nullopt;
  return here->first;
}

// The sender's entry is a leader's, or committed: either way it has to be the committed one here.
std::optional<Index> OtherTerm(const Log& log, Index index, Term term) {
  if (index > log.commit()) return std::nullopt;
  std::optional<Term> here = log.TermAt(index);
  if (const auto start = here ? std::nullopt : log.terms().At(index)) here = start->term;
  return here.value_or(term) == term ? std::nullopt : std::optional(index);
}

std::optional<Index> OtherEntry(const Log& log, const TermStart& entry) {
  if (const auto at = OtherIdentity(log, entry.term, entry.identity)) return at;
  return OtherTerm(log, entry.first, entry.term);
}

std::optional<Index> OtherEntries(const Log& log, const Message& append) {
  if (const auto at = OtherEntry(log, {append.log_index, append.log_term, append.log_identity}))
    return at;
  for (const Entry& entry : append.entries) {
    if (const auto at = OtherEntry(log, StartOfTerm(entry))) return at;
  }
  return std::nullopt;
}

}  // namespace

// Its leader was deposed, and this replica has heard of that only through a commit.
bool Follower::IsOutdated(const Message& append) const {
  return append.term < commit_told_in_ && OtherEntries(state_.log, append).has_value();
}

std::optional<Index> Follower::DivergenceFrom(const Message& message) const {
  const Log& log = state_.log;
  if (message.to != state_.self) return std::nullopt;
  if (IsElection(message.type))
    return OtherEntry(log, {message.hint_index, message.hint_term, message.log_identity});
  // A deposed leader may well have entries that were never committed.
  if (!IsOfLeader(message.type) || message.term < state_.term()) return std::nullopt;
  if (const auto at = OtherIdentity(log, message.term, message.identity)) return at;
  if (message.term == state_.term() && IdentitiesDiffer(followed_, message.identity))
    return log.last() + 1;
  if (message.type != MessageType::kAppend || IsOutdated(message)) return std::nullopt;
  return OtherEntries(log, message);
}

std::optional<Index> Follower::DivergenceFrom(const LogStart& start) const {
  const Log& log = state_.log;
  const Index committed = std::min(log.commit(), start.index);
  if (const auto at = FirstDifference(log.terms(), start.terms, committed)) return at;
  // Terms never fall within a log.
  if (start.index > log.commit() && log.TermAt(log.commit()) > start.term) return log.commit();
  return OtherTerm(log, start.index, start.term);
}

}  // namespace kronika::raft
