// See log_store.h.
#include "raft/group/log_store.h"

#include <utility>

#include "raft/core/membership.h"

namespace kronika::raft {

// What Log::Append and Node::OnApplied would make of these entries.
LogStart StartBehind(LogStart start, const Backlog& backlog) {
  start.terms.Add({start.index, start.term});
  for (const Entry& entry : backlog.outline) {
    if (entry.index <= start.index) continue;
    if (std::exchange(start.term, entry.term) != entry.term) start.terms.Add(StartOfTerm(entry));
    if (entry.type != EntryType::kConfig) continue;
    auto next = DecodeMembership(entry.payload.bytes());
    if (next && TakesEffect(start.membership, *next)) start.membership = std::move(*next);
  }
  start.index = backlog.last;
  return start;
}

}  // namespace kronika::raft
