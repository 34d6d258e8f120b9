// Replicas at rest, which their driver need not tick: what is asked of them, and how they age.
#include <algorithm>

#include "raft/core/node_impl.h"

namespace kronika::raft {
namespace {

// Of election timeouts: a minute. Whoever is missed for so long is in sync nowhere.
constexpr int kGivenUpAfter = 60;

}  // namespace

// It has everything, says that it knows so, and answered one of the last two beats; or nobody waits
// for it any more.
bool Node::Impl::WantsNothing(const Progress& peer) const {
  if (now_ticks - peer.last_answer_tick >= kGivenUpAfter * options.election_timeout_ticks)
    return true;
  return peer.state == ProgressState::kReplicate && peer.match == log.last() &&
         peer.committed == log.last() && !peer.wanted && peer.paused_ticks == 0 &&
         now_ticks - peer.last_answer_tick <= 2 * options.heartbeat_ticks;
}

bool Node::AtRest() const {
  const Impl& node = *impl_;
  const Index last = node.log.last();
  if (node.log.applied() != last || node.writes.durable_index() != last || !node.held.empty() ||
      node.writes.Pending(node.log, node.hard_state))
    return false;
  if (node.role == Role::kFollower) {
    return node.leader.valid() && !node.leader_silent && node.refused_pauses == 0 &&
           !node.campaign_when_applied;
  }
  if (!node.HasAppliedOwnTerm() || !node.leading->confirmed || node.leading->transfer_to ||
      node.leading->reads.HasArrived() || node.leading->reads.HasOpenRound() ||
      node.membership.joint())
    return false;
  return std::ranges::all_of(node.leading->peers,
                             [&](const auto& peer) { return node.WantsNothing(peer.second); });
}

// Silence counts as it does for a replica that is ticked: TickLeader, TickElection.
void Node::Pass(std::int64_t ticks, const std::function<std::int64_t(BrokerId)>& silence) {
  Impl& node = *impl_;
  node.now_ticks += ticks;
  if (!node.leading) {
    const std::int64_t elapsed = node.elapsed_ticks + ticks;
    node.elapsed_ticks = static_cast<int>(std::min(elapsed, silence(node.leader.broker)));
    return;
  }
  node.leading->own_ticks += static_cast<std::uint64_t>(ticks);
  for (auto& [id, peer] : node.leading->peers) {
    peer.last_answer_tick = std::max(peer.last_answer_tick, node.now_ticks - silence(id.broker));
    const std::int64_t heard = peer.last_answer_tick + node.options.election_timeout_ticks - 1;
    peer.NoteCaughtUp(node.log.last(), std::min(node.now_ticks, heard));
  }
}

void Node::Miss(BrokerId broker, int ticks) {
  Impl& node = *impl_;
  if (!node.leading) {
    // The wait for voters of a better rank is not shortened: that would split the votes.
    const int most =
        node.timeout_ticks - node.election_rank * (node.options.election_timeout_ticks / 2);
    if (node.leader.broker == broker && node.elapsed_ticks < most)
      node.elapsed_ticks = std::min(node.elapsed_ticks + ticks, most);
    return;
  }
  for (auto& [id, peer] : node.leading->peers) {
    if (id.broker != broker) continue;
    peer.last_answer_tick -= ticks;
    peer.caught_up_tick -= ticks;
    peer.mark_tick -= ticks;
  }
}

}  // namespace kronika::raft
