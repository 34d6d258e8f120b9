#include "tests/sim/core/core_world.h"

namespace kronika::sim {

SeedReport CoreWorld::Run() {
  raft::Membership founding;
  const std::int32_t founders = group_.rng().Chance(0.7) ? 3 : 5;
  for (std::int32_t broker = 0; broker < founders; ++broker) {
    founding.voters.push_back({BrokerId{broker}, Incarnation{1}});
  }
  for (const Id& id : std::vector<Id>(founding.voters)) group_.AddReplica(id, founding);
  group_.NodeOf(founding.voters.front())->Campaign();
  group_.Settle(founding.voters.front());
  Storm();
  if (!group_.Failed()) Heal();
  if (!group_.Failed()) Calm();
  return group_.report();
}

void CoreWorld::Storm() {
  // Who stops in time, and hands over, hides what only a crash shows: the other seeds have none.
  faults_.Start(/*with_stops=*/seed_ % 2 == 0);
  group_.RunUntil(static_cast<std::int64_t>(6000 + group_.rng().Below(9000)));
}

void CoreWorld::Heal() {
  group_.Note("heal", false);
  faults_.End();
  group_.HealFaults();
  // Long enough for the longest pause of a pre-vote that was refused, and for an install to time
  // out.
  const std::int64_t end = group_.now_ms() + 60000;
  bool proposed = false;
  while (!group_.Failed() && group_.now_ms() < end) {
    group_.RunUntil(group_.now_ms() + 500);
    const Id leader = group_.AnyLeader();
    if (!proposed && leader.valid()) {
      proposed = group_.NodeOf(leader)
                     ->Propose(raft::EntryType::kData, Slice::CopyOf("healed"), group_.now_ms())
                     .has_value();
      group_.Settle(leader);
      continue;
    }
    if (proposed && Converged()) return;
  }
  if (group_.Failed()) return;
  std::string text = "the group did not converge:";
  for (auto& [id, host] : group_.hosts()) text += "\n  " + host.replica->node().status().Describe();
  group_.Fail(std::move(text));
}

bool CoreWorld::Converged() {
  const Id leader = group_.AnyLeader();
  if (!leader.valid()) return false;
  const raft::NodeStatus status = group_.NodeOf(leader)->status();
  if (!status.serving || status.applied != status.last || status.membership.joint()) return false;
  const Image image = group_.At(leader).replica->CurrentImage();
  for (const raft::ReplicaStatus& replica : status.replicas) {
    const auto at = group_.hosts().find(replica.id);
    if (at == group_.hosts().end()) return false;
    const Image other = at->second.replica->CurrentImage();
    const raft::NodeStatus there = at->second.replica->node().status();
    if (there.leader != leader || there.durable != status.last) return false;
    if (other.start.index != image.start.index) return false;
    if (other.digest != image.digest)
      group_.Fail(replica.id.Describe() + ": equal index, other state");
  }
  return group_.ReadsAnswered();
}

// A follower that is cut off from the leader alone (bridge) or from all, and a leader that is cut
// off.
void CoreWorld::Calm() {
  for (const bool of_leader : {false, true}) {
    const Id leader = group_.AnyLeader();
    if (!leader.valid() || group_.Failed()) return;
    CalmCut(leader, of_leader);
  }
}

void CoreWorld::CalmCut(Id leader, bool of_leader) {
  const raft::NodeStatus before = group_.NodeOf(leader)->status();
  std::vector<Id> voters = before.membership.voters;
  std::erase(voters, leader);
  if (voters.size() < 2) return;
  const Id one = of_leader ? leader : voters[group_.rng().Below(voters.size())];
  const bool bridge = !of_leader && group_.rng().Chance(0.5);
  group_.Note(std::string(bridge ? "bridge around " : "isolate ") + one.Describe(), false);
  for (const auto& [id, host] : group_.hosts()) {
    if (id == one || (bridge && id != leader)) continue;
    group_.Cut({one, id});
    group_.Cut({id, one});
  }
  group_.RunUntil(group_.now_ms() + group_.options().election_timeout_ticks * 50 * 5);
  if (of_leader) {
    if (group_.NodeOf(one)->status().role == raft::Role::kLeader) {
      group_.Fail(one.Describe() + ": still leads without a quorum");
    } else if (!group_.AnyLeader().valid()) {
      group_.Fail("nobody took over from a leader that was cut off");
    }
    return;
  }
  for (const raft::ReplicaStatus& replica : group_.NodeOf(leader)->status().replicas) {
    if (replica.id == one &&
        replica.ticks_since_caught_up < group_.options().election_timeout_ticks * 3) {
      group_.Fail(one.Describe() + " was cut off and still counts as caught up");
    }
  }
  group_.HealLinks();
  group_.RunUntil(group_.now_ms() + group_.options().election_timeout_ticks * 50 * 2);
  const raft::NodeStatus after = group_.NodeOf(leader)->status();
  if (after.role != raft::Role::kLeader || after.term != before.term) {
    group_.Fail(one.Describe() + " was cut off and deposed a leader that had its quorum");
  }
}

int RunCore(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return CoreWorld(seed, log).Run();
  });
}

}  // namespace kronika::sim
