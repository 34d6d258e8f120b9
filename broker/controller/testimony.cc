#include "broker/controller/testimony.h"

#include <algorithm>

namespace kronika::broker {
namespace {

// Why a directory that asks cannot join; older brokers know only the first one.
constexpr std::uint8_t kStale = 1;
constexpr std::uint8_t kReplaced = 2;

// Everybody counts as active when a leader begins; who answers it has a match.
bool HasMajority(const std::vector<raft::ReplicaId>& voters, const raft::NodeStatus& leader,
                 std::span<const BrokerId> absent) {
  const auto answers = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
    const auto found = std::ranges::find(leader.replicas, voter, &raft::ReplicaStatus::id);
    return std::ranges::find(absent, voter.broker) == absent.end() &&
           found != leader.replicas.end() && found->active && found->match != Index{};
  });
  return static_cast<std::size_t>(answers) > voters.size() / 2;
}

}  // namespace

bool KeepsMajority(const raft::NodeStatus& leader, std::span<const BrokerId> absent) {
  if (!leader.serving) return false;
  const raft::Membership& members = leader.membership;
  return HasMajority(members.voters, leader, absent) &&
         (!members.joint() || HasMajority(members.outgoing, leader, absent));
}

std::vector<GroupId> LedWithout(raft::GroupManager& groups, std::span<const BrokerId> absent) {
  std::vector<GroupId> out;
  groups.ForEach([&](raft::Group& group) {
    if (group.status().serving && KeepsMajority(group.node().status(), absent))
      out.push_back(group.id());
  });
  return out;
}

Testimony Testify(raft::GroupManager& groups, const JoinRequests& joins, BrokerId about,
                  Instant now) {
  Testimony out{.joins = joins.Fresh(now), .led_without = LedWithout(groups, {&about, 1})};
  for (const auto& peer : groups.peers().All()) {
    if (peer.id == about) out.heard_ms = peer.last_beat_ms;
  }
  return out;
}

void Fields(PayloadWriter& out, const JoinRequest& join) {
  out(join.broker, join.directory,
      static_cast<std::uint8_t>((join.stale ? kStale : 0) | (join.replaced ? kReplaced : 0)));
}

void Fields(PayloadReader& in, JoinRequest& join) {
  std::uint8_t why_not = 0;
  in(join.broker, join.directory, why_not);
  join.stale = (why_not & kStale) != 0;
  join.replaced = (why_not & kReplaced) != 0;
}

}  // namespace kronika::broker
