#include "broker/controller/testimony.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

// Why a directory that asks cannot join.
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

void LedWithout(const Sharded<raft::GroupManager>& shards, std::vector<BrokerId> absent,
                Callback<std::vector<GroupId>> done) {
  using Groups = std::vector<GroupId>;
  shards.AskAll<Groups>(
      [absent = std::move(absent)](raft::GroupManager& groups, Callback<Groups> answer) {
        Groups led;
        groups.ForEach([&](raft::Group& group) {
          if (group.status().serving && KeepsMajority(group.node().status(), absent))
            led.push_back(group.id());
        });
        answer(std::move(led));
      },
      [done = std::move(done)](const std::vector<Result<Groups>>& lists) mutable {
        done(MergeGroups(lists));
      });
}

void Testify(const Sharded<raft::GroupManager>& shards, const raft::PeerTable& peers,
             std::vector<JoinRequest> joins, BrokerId about, Callback<Testimony> done) {
  Testimony out{.joins = std::move(joins)};
  for (const auto& peer : peers.All()) {
    if (peer.id == about) out.heard_ms = peer.last_beat_ms;
  }
  auto complete = [out = std::move(out),
                   done = std::move(done)](Result<std::vector<GroupId>> led) mutable {
    if (!led) return done(std::unexpected(std::move(led).error()));
    out.led_without = std::move(*led);
    done(std::move(out));
  };
  LedWithout(shards, {about}, std::move(complete));
}

Result<std::vector<GroupId>> MergeGroups(const std::vector<Result<std::vector<GroupId>>>& lists) {
  std::vector<GroupId> out;
  for (const auto& list : lists) {
    if (!list) return std::unexpected(list.error());
    std::vector<GroupId> merged(out.size() + list->size());
    std::ranges::merge(out, *list, merged.begin());
    out = std::move(merged);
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
