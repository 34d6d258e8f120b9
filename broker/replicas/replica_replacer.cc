// See replica_replacer.h.
#include "broker/replicas/replica_replacer.h"

#include <algorithm>
#include <set>

#include "broker/controller/testimony.h"
#include "broker/rpc/operations.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {

raft::ReplicaId ReplicaReplacer::FindReplaceable(const metadata::Image& image,
                                                 GroupId group) const {
  const auto* members = image.FindMembers(group);
  if (members == nullptr) return {};
  const raft::ReplicaId own = members->ReplicaOf(environment_.self);
  const bool is_awaited = members->wish && std::ranges::contains(members->wish->voters, own) &&
                          !std::ranges::contains(members->voters, own);
  return !members->wish || is_awaited ? own : raft::ReplicaId();
}

BrokerId ReplicaReplacer::FindOtherLeader(GroupId group) const {
  const raft::LeaderState* state = environment_.leaders.Find(group);
  return state != nullptr && state->leader != environment_.self ? state->leader : kNoBroker;
}

void ReplicaReplacer::AskLeader(BrokerId leader, std::vector<GroupId> groups,
                                Callback<std::vector<Spare>> done) {
  constexpr Duration kLeaderPatience = std::chrono::seconds(2);
  auto select = [groups = std::move(groups),
                 done = std::move(done)](const Result<Testimony>& said) mutable {
    if (!said) return done(std::unexpected(said.error()));
    const std::set<GroupId> led_without(said->led_without.begin(), said->led_without.end());
    std::vector<Spare> spares;
    for (const GroupId group : groups) {
      if (led_without.contains(group)) spares.push_back(Spare(group));
    }
    done(std::move(spares));
  };
  rpc::Testify::Send(environment_.calls, leader, environment_.self, kLeaderPatience,
                     scope_.Guard(std::move(select)));
}

bool ReplicaReplacer::Replace(const Spare& spare, raft::ReplicaId own, Callback<void> done) {
  if (!environment_.gate.Check()) return false;
  const op::ReplaceReplica::Request request{spare.group(), own};
  environment_.controller.Ask(
      CallKind::kReplaceReplica, Slice::CopyOf(EncodePayload(request)),
      scope_.Now() + kControllerPatience,
      scope_.Guard([done = std::move(done)](const Result<Slice>& answer) mutable {
        done(answer ? Status() : std::unexpected(answer.error()));
      }));
  return true;
}

}  // namespace kronika::broker
