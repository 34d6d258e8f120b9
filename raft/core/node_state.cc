#include "raft/core/node_state.h"

#include <algorithm>

namespace kronika::raft {

NodeState::NodeState(ReplicaId self_id, Options node_options, Recovered recovered, Rng& node_rng)
    : self(self_id),
      options(node_options),
      rng(node_rng),
      log(recovered.start.index, recovered.start.term, std::move(recovered.entries),
          std::move(recovered.start.terms)),
      hard_state(recovered.hard_state),
      writes(recovered.hard_state, log.last()),
      membership(std::move(recovered.start.membership)) {
  // A term in the log without its hard state: the entries were installed. The higher one is the
  // truth.
  hard_state.term = std::max(hard_state.term, log.last_term());
  log.CommitTo(std::clamp(hard_state.commit, log.start(), log.last()));
}

void NodeState::Send(Message message) {
  message.from = self;
  if (!IsElection(message.type)) message.term = hard_state.term;
  out.messages.push_back(std::move(message));
}

void NodeState::SetMembership(Membership next) {
  if (next != membership) ++membership_version;
  membership = std::move(next);
}

void NodeState::SetCommit(Index index) {
  if (index <= log.commit()) return;
  log.CommitTo(index);
  if (const auto config = log.LastConfigTo(index); config > hard_state.commit) {
    hard_state.commit = *config;
  }
}

}  // namespace kronika::raft
