#include "raft/core/quorum.h"

#include <algorithm>

#include "base/planted.h"

namespace kronika::raft {
namespace {

using Half = std::vector<ReplicaId>;

std::size_t Majority(const Half& half) {
  if (KRONIKA_PLANTED("half-is-a-majority")) return std::max<std::size_t>(1, half.size() / 2);
  return half.size() / 2 + 1;
}

Index HalfIndex(const Half& half, const std::function<Index(ReplicaId)>& match) {
  std::vector<Index> indexes;
  indexes.reserve(half.size());
  for (const ReplicaId& id : half) indexes.push_back(match(id));
  std::sort(indexes.begin(), indexes.end(), std::greater<>());
  return indexes[Majority(half) - 1];
}

bool HalfAgrees(const Half& half, const std::function<bool(ReplicaId)>& counts) {
  const auto agreeing = std::count_if(half.begin(), half.end(), counts);
  return static_cast<std::size_t>(agreeing) >= Majority(half);
}

}  // namespace

Index QuorumIndex(const Membership& membership, const std::function<Index(ReplicaId)>& match) {
  if (membership.voters.empty()) return {};
  const Index incoming = HalfIndex(membership.voters, match);
  if (!membership.joint()) return incoming;
  return std::min(incoming, HalfIndex(membership.outgoing, match));
}

bool HasQuorum(const Membership& membership, const std::function<bool(ReplicaId)>& counts) {
  if (membership.voters.empty()) return false;
  if (!HalfAgrees(membership.voters, counts)) return false;
  return !membership.joint() || HalfAgrees(membership.outgoing, counts);
}

VoteOutcome CountVotes(const Membership& membership, const std::function<Vote(ReplicaId)>& vote) {
  if (HasQuorum(membership, [&](ReplicaId id) { return vote(id) == Vote::kGranted; })) {
    return VoteOutcome::kWon;
  }
  const bool open = HasQuorum(membership, [&](ReplicaId id) { return vote(id) != Vote::kRefused; });
  return open ? VoteOutcome::kPending : VoteOutcome::kLost;
}

}  // namespace kronika::raft
