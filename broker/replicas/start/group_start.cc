// See group_start.h.
#include "broker/replicas/start/group_start.h"

#include <utility>

namespace kronika::broker {
namespace {

StartsFrom ChooseLife(const raft::ReplicaRecord* stored, const raft::RecoveredGroup* journal) {
  const bool begun_here = journal && journal->created;
  if (!stored) return begun_here ? StartsFrom::kJournal : StartsFrom::kNothing;
  if (!begun_here) return StartsFrom::kStore;
  const raft::Created& created = *journal->created;
  const auto begun = std::pair(created.generation, created.self.incarnation);
  const auto kept = std::pair(stored->generation, stored->self.incarnation);
  if (begun < kept) return StartsFrom::kContradiction;
  return begun > kept ? StartsFrom::kJournal : StartsFrom::kStore;
}

}  // namespace

GroupStart StartOf(GroupId group, const raft::ReplicaRecord* stored,
                   raft::RecoveredGroup* journal) {
  GroupStart out{.from = ChooseLife(stored, journal), .spec = {.id = group}};
  raft::Recovered& recovered = out.spec.recovered;
  switch (out.from) {
    case StartsFrom::kNothing:
    case StartsFrom::kContradiction:
      return out;
    case StartsFrom::kStore:
      out.spec.generation = stored->generation;
      out.spec.self = stored->self;
      recovered = {stored->hard_state, stored->start, {}};
      break;
    case StartsFrom::kJournal:
      out.spec.generation = journal->created->generation;
      out.spec.self = journal->created->self;
      recovered.hard_state.term = journal->created->floor;
      recovered.start.membership = journal->created->membership;
      out.spec.logged_creation = journal->created;
      break;
  }
  if (!journal) return out;
  if (journal->hard_state) recovered.hard_state = *journal->hard_state;
  if (journal->installed && journal->installed->start.index > recovered.start.index) {
    recovered.start = journal->installed->start;
    out.spec.logged_install = recovered.start.index;
    out.install = std::move(journal->installed);
  }
  if (journal->backlog && journal->backlog->last > recovered.start.index)
    out.backlog = std::move(journal->backlog);
  recovered.entries = std::move(journal->entries);
  std::erase_if(recovered.entries,
                [&](const raft::Entry& entry) { return entry.index <= recovered.start.index; });
  return out;
}

}  // namespace kronika::broker
