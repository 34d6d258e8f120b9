// A replica that goes on without its group's majority, on an operator's word (SAFETY B14).
//
// The change is made of ordinary configuration entries, joint step included, so whoever copies this
// log later arrives at the same members. Only their commitment is not Raft's.
#include "base/check.h"
#include "raft/core/membership.h"
#include "raft/core/node_impl.h"

namespace kronika::raft {

void Node::Retreat() {
  impl_->BecomeFollower(impl_->hard_state.term, {});
  impl_->election.CancelDeferredCampaign();
}

std::vector<Entry> Node::Unapplied() const {
  return impl_->log.Range(impl_->log.applied() + 1, impl_->log.last(), SIZE_MAX);
}

void Node::GoOnAlone(Term term, std::uint64_t number, std::int64_t append_time_ms) {
  Impl& node = *impl_;
  Membership last = node.membership;
  for (const Entry& entry : Unapplied()) {
    if (entry.type != EntryType::kConfig) continue;
    const auto next = DecodeMembership(entry.payload.bytes());
    if (next && TakesEffect(last, *next)) last = *next;
  }
  KRONIKA_CHECK(term > node.hard_state.term && number > last.metadata_index);
  node.BecomeFollower(term, {});
  const auto append = [&](Membership next) {
    last = std::move(next);
    node.log.Append({.index = node.log.last() + 1,
                     .term = term,
                     .type = EntryType::kConfig,
                     .append_time_ms = append_time_ms,
                     .payload = Slice::CopyOf(EncodeMembership(last))});
  };
  if (last.joint()) append(LeaveJoint(last));
  append(BeginChange(last, {.voters = {node.self}, .metadata_index = number}));
  if (last.joint()) append(LeaveJoint(last));
  node.SetCommit(node.log.last());
}

}  // namespace kronika::raft
