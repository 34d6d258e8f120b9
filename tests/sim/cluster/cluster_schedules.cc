// Fault classes that need an order: what a leader acknowledged too early is only missed when the
// right ones are lost.
//
//   leader ──▶ next        has what the leader has
//          ──▶ behind      gets it late, or not at all
//
// One thread. They know roles and disks, and nothing of the code that they are aimed at.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kUsualCall = microseconds(200);
constexpr Duration kUsualSync = microseconds(150);
constexpr Duration kNever = seconds(10);  // a lane is reset sooner
constexpr Duration kBetweenVoters = milliseconds(20);
constexpr Duration kBehindTheWish = milliseconds(250);

raft::Group* LedBy(SimBroker& broker, GroupId group) {
  raft::Group* found = broker.FindGroup(group);
  return found && found->status().role == raft::Role::kLeader ? found : nullptr;
}

struct Roles {
  GroupId group;
  SimBroker* leader = nullptr;
  SimBroker* next = nullptr;
  SimBroker* behind = nullptr;
};

// Of one partition that has three replicas and a leader; none: nobody serves one.
std::optional<Roles> HealAndPickRoles(SimCluster& cluster) {
  cluster.HealFaults();
  cluster.RunFor(seconds(1));
  std::vector<Roles> found;
  for (SimBroker* broker : cluster.Responsive()) {
    broker->ForEachGroup([&](raft::Group& group) {
      const auto& status = group.status();
      if (group.id() != kMetadataGroup && status.serving && status.membership.voters.size() == 3)
        found.push_back({.group = group.id(), .leader = broker});
    });
  }
  if (found.empty()) return std::nullopt;
  Roles out = found[cluster.rng().Below(found.size())];
  std::vector<SimBroker*> others;
  const auto voters = out.leader->FindGroup(out.group)->status().membership.voters;
  for (auto& broker : cluster.brokers()) {
    const bool votes =
        std::ranges::find(voters, broker->id(), &raft::ReplicaId::broker) != voters.end();
    if (broker.get() != out.leader && votes) others.push_back(broker.get());
  }
  const std::size_t next = cluster.rng().Below(others.size());
  out.next = others[next];
  out.behind = others[(next + 1) % others.size()];
  return out;
}

// Who of the two asks for votes first, once its wish is with `third`; what it sends to that one
// from then on comes later. Null: nobody asks. The two are slow to answer each other, so that the
// wish is there before its sender leads.
SimBroker* AwaitWishForVote(SimCluster& cluster, GroupId group, SimBroker& one, SimBroker& other,
                            SimBroker& third) {
  cluster.network().Delay(one.id(), other.id(), kBetweenVoters);
  cluster.network().Delay(other.id(), one.id(), kBetweenVoters);
  const auto asks = [group](SimBroker& broker) {
    raft::Group* found = broker.FindGroup(group);
    return found && found->status().role == raft::Role::kCandidate;
  };
  if (!cluster.RunUntilTrue([&] { return asks(one) || asks(other); }, milliseconds(2500)))
    return nullptr;
  SimBroker& asking = asks(one) ? one : other;
  cluster.RunFor(milliseconds(5));
  cluster.network().Delay(asking.id(), third.id(), kBehindTheWish);
  return &asking;
}

// What it says of the ends of logs and of committed offsets, without a wire in between: nothing
// that is older than what somebody was told before (SAFETY C1).
void AskDirectly(SimCluster& cluster, SimBroker& broker) {
  if (!broker.running()) return;
  for (const LogId& log : cluster.load().Logs()) {
    auto* replica = broker.FindReplica(log.topic, log.partition);
    if (!replica) continue;
    replica->FindOffset({.kind = broker::OffsetQuery::Kind::kLatest},
                        [&cluster, id = broker.id(),
                         floor = cluster.oracle().End(log)](const broker::OffsetAnswer& answer) {
                          if (answer.error != broker::KafkaError::kNone) return;
                          cluster.Count("ends told directly");
                          if (answer.offset < floor)
                            cluster.Violation(fmt::format(
                                "broker {} says that a log ends at {}, and something lies at {}",
                                id.value, answer.offset, floor - 1));
                        });
  }
  cluster.load().AskGroups(broker.broker().group_coordinator());
}

// Clients are told that their connections to the other two are gone.
void LeaveClientsOnly(SimCluster& cluster, SimBroker& broker) {
  for (auto& other : cluster.brokers()) {
    if (other.get() == &broker) continue;
    cluster.wires().Break(other->id(), 1);
    cluster.wires().Cut(other->id());
  }
}

}  // namespace

// One disk of two is slow, the third broker lacks the newest: the power of the slow one goes, and
// the other of the two is away for a while. What was acknowledged was on the other's disk, then, or
// on both; a leader or a follower that counts what it did not sync has lost it.
bool LosePowerWithOneBehind(SimCluster& cluster, SimBroker&) {
  const auto roles = HealAndPickRoles(cluster);
  if (!roles) return false;
  SimBroker& slow = cluster.rng().Chance(0.5) ? *roles->leader : *roles->next;
  SimBroker& sound = &slow == roles->leader ? *roles->next : *roles->leader;
  cluster.network().Delay(roles->leader->id(), roles->behind->id(), kNever);
  const std::uint64_t sync_ms = 100 + cluster.rng().Below(400);
  slow.disk().SetDelays(milliseconds(1), milliseconds(sync_ms));
  cluster.RunFor(milliseconds(sync_ms / 2 + cluster.rng().Below(2 * sync_ms)));
  cluster.LosePower(slow);
  sound.Kill();
  cluster.network().HealAll();
  slow.disk().SetDelays(kUsualCall, kUsualSync);
  slow.Start();
  cluster.RunFor(seconds(2) + milliseconds(cluster.rng().Below(1500)));
  sound.Start();
  return true;
}

// A follower stands still while entries of its leader come in, and behind them the wish of the next
// leader for a vote, which brings a newer term; the old leader loses its copy of the entries. The
// follower's disk is slow, and while it writes that term entries of the newer leader take the place
// of the old ones: until they are synced, too, nobody may count them, although something up to
// their index and the term are durable (SAFETY A2). The others die in the order in which it would
// be missed.
bool OverwriteInFlight(SimCluster& cluster, SimBroker&) {
  const auto roles = HealAndPickRoles(cluster);
  if (!roles) return false;
  SimBroker &leader = *roles->leader, &next = *roles->next, &behind = *roles->behind;
  const auto sync = kBehindTheWish + milliseconds(150 + cluster.rng().Below(900));
  cluster.network().Delay(leader.id(), behind.id(), kNever);
  leader.disk().SetDelays(milliseconds(1), sync);
  // The old entries are on the follower's disk, or in one write with the news.
  const auto entries = milliseconds(20 + cluster.rng().Below(200));
  if (cluster.rng().Chance(0.5)) cluster.RunFor(entries);
  next.Pause();
  cluster.RunFor(entries);
  cluster.LosePower(leader);
  cluster.network().HealAll();
  leader.disk().SetDelays(kUsualCall, kUsualSync);
  next.disk().SetDelays(milliseconds(1), sync);
  leader.Start();
  SimBroker* newer = AwaitWishForVote(cluster, roles->group, leader, behind, next);
  const auto led = [&] { return newer && LedBy(*newer, roles->group); };
  if (!newer || !cluster.RunUntilTrue(led, milliseconds(500))) {
    cluster.HealFaults();
    return false;
  }
  SimBroker& helper = newer == &behind ? leader : behind;
  helper.Kill();
  next.Resume();
  cluster.network().HealAll();
  cluster.RunFor(sync + milliseconds(20 + cluster.rng().Below(600)));
  cluster.LosePower(next);
  newer->Kill();
  next.disk().SetDelays(kUsualCall, kUsualSync);
  next.Start();
  helper.Start();
  cluster.RunFor(seconds(2) + milliseconds(cluster.rng().Below(1500)));
  newer->Start();
  return true;
}

// A leader does not know yet that others lead what it led: it stood still, or nobody reaches it.
// Clients go on elsewhere meanwhile, and it is asked.
bool AskTheDeposed(SimCluster& cluster, SimBroker&) {
  const auto roles = HealAndPickRoles(cluster);
  if (!roles) return false;
  SimBroker& deposed = *roles->leader;
  const bool stands_still = cluster.rng().Chance(0.25);
  cluster.Isolate(deposed);
  cluster.wires().Break(deposed.id(), 1);
  if (stands_still) {
    cluster.wires().Cut(deposed.id());
    deposed.Pause();
    cluster.RunFor(milliseconds(1500 + cluster.rng().Below(1500)));
    deposed.Resume();
  } else {
    cluster.network().ResetAll(deposed.id());
  }
  for (int times = 0; times < 60; ++times) {
    AskDirectly(cluster, deposed);
    cluster.RunFor(milliseconds(20));
    // Behind a silent cut clients would wait until it has stepped down.
    cluster.wires().Break(deposed.id(), 1);
  }
  return true;
}

// A leader appends what it cannot replicate, another one leads for a moment in which no client
// reaches it, and the first leads again: of what it had appended nothing is left (SAFETY C3).
bool LeadAgain(SimCluster& cluster, SimBroker&) {
  const auto roles = HealAndPickRoles(cluster);
  if (!roles) return false;
  SimBroker& leader = *roles->leader;
  const auto leads = [&](SimBroker& broker) {
    raft::Group* group = LedBy(broker, roles->group);
    return group && group->status().serving;
  };
  LeaveClientsOnly(cluster, leader);
  cluster.Isolate(leader);
  cluster.RunFor(milliseconds(50 + cluster.rng().Below(150)));
  cluster.wires().Break(leader.id(), 1);
  cluster.wires().Cut(leader.id());
  cluster.network().ResetAll(leader.id());
  if (!cluster.RunUntilTrue([&] { return leads(*roles->next) || leads(*roles->behind); },
                            milliseconds(2500)))
    return false;
  SimBroker& newer = leads(*roles->next) ? *roles->next : *roles->behind;
  SimBroker& third = &newer == roles->next ? *roles->behind : *roles->next;
  cluster.network().HealAll();
  cluster.RunFor(milliseconds(300 + cluster.rng().Below(500)));
  newer.Kill();
  third.Pause();  // it votes, and does not run itself
  const auto runs = [&] {
    raft::Group* group = leader.FindGroup(roles->group);
    return group && group->status().role != raft::Role::kFollower;
  };
  cluster.RunUntilTrue(runs, milliseconds(2500));
  third.Resume();
  const bool again = cluster.RunUntilTrue([&] { return leads(leader); }, milliseconds(2500));
  cluster.wires().HealAll();
  cluster.RunFor(milliseconds(500));
  return again;
}

}  // namespace kronika::sim
