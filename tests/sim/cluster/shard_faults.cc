// Faults of a broker with further shards: one of its loops stands still while the others run, or
// it starts with another number of shards. The list of all such faults is here, too.
//
// One thread. Source: SAFETY B5.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A loop that stands still for longer has lost its leaderships.
constexpr Duration kLeaderChangeMax = seconds(5);
// The main loop counts whole periods.
constexpr Duration kUntilSilent =
    broker::LoopSilence::kUnheardMax + 3 * broker::Shards::kExchangePeriod;

// The voters of each group, as the image has them.
using LedGroups = std::map<GroupId, std::vector<raft::ReplicaId>>;

// Those that depend on `loop`, and have a majority without this broker. Clients reach every shard
// through the main loop.
LedGroups FindGroupsLedBy(SimBroker& victim, broker::ShardId loop) {
  LedGroups out;
  const metadata::ImagePtr image = victim.broker().Image();
  for (broker::Shard* shard : victim.shards()) {
    if (loop != broker::kMainShard && shard->id() != loop) continue;
    shard->groups().ForEach([&](raft::Group& group) {
      const auto* members = image->FindMembers(group.id());
      if (group.status().role == raft::Role::kLeader && members && members->voters.size() >= 3)
        out[group.id()] = members->voters;
    });
  }
  return out;
}

// Removes those that another broker leads, and those that were deleted or are being reassigned.
void RemoveSettledGroups(SimCluster& cluster, const SimBroker& victim, LedGroups& groups) {
  for (const auto& other : cluster.brokers()) {
    if (other.get() == &victim || !other->running()) continue;
    const metadata::ImagePtr image = other->broker().Image();
    std::erase_if(groups, [&](const auto& led) {
      const raft::Group* group = other->FindGroup(led.first);
      if (group && group->status().role == raft::Role::kLeader) {
        cluster.Count("leaders replaced during a pause");
        return true;
      }
      const auto* members = image->FindMembers(led.first);
      return !members || members->wish || members->voters != led.second;
    });
  }
}

void CheckSilence(SimCluster& cluster, SimBroker& victim, broker::ShardId shard) {
  const auto is_silent = [&] {
    return victim.broker().shards().SilenceOf(shard) > Duration::zero();
  };
  if (!is_silent())
    return cluster.Violation(fmt::format("broker {} does not report its paused shard {} as silent",
                                         victim.id().value, shard));
  cluster.Count("shards reported silent");
  victim.Resume();
  if (!cluster.RunUntilTrue([&] { return !victim.running() || !is_silent(); }, seconds(2)))
    cluster.Violation(fmt::format("broker {} still reports its resumed shard {} as silent",
                                  victim.id().value, shard));
}

// Each of `led` has to get another leader, if the pause is long enough.
void PauseLoop(SimCluster& cluster, SimBroker& victim, broker::ShardId loop, LedGroups led) {
  const milliseconds length(cluster.rng().Chance(0.5) ? 5001 + cluster.rng().Below(3000)
                                                      : cluster.rng().Below(5000));
  const Instant end = cluster.scheduler().Now() + length;
  cluster.log().Info("loop {} of broker {} is paused for {} ms", loop, victim.id().value,
                     length.count());
  victim.LoopOf(loop).Pause();
  while (cluster.scheduler().Now() < end) {
    cluster.RunFor(std::min<Duration>(milliseconds(50), end - cluster.scheduler().Now()));
    RemoveSettledGroups(cluster, victim, led);
  }
  if (length > kLeaderChangeMax && !led.empty() &&
      std::ranges::all_of(cluster.brokers(), &SimBroker::running)) {
    cluster.Violation(fmt::format(
        "group {} has no other leader after loop {} of broker {} was paused for {} ms:{}",
        led.begin()->first.value, loop, victim.id().value, length.count(),
        DescribeGroups(cluster.brokers())));
  }
  if (loop != broker::kMainShard && length > kUntilSilent && loop <= CountFurtherShards(victim))
    CheckSilence(cluster, victim, loop);
  victim.Resume();
}

// Mostly in a sound cluster. Beside other faults, nobody may be able to take over.
bool PauseDrawnLoop(SimCluster& cluster, SimBroker& victim,
                    const std::function<broker::ShardId()>& draw) {
  if (CountFurtherShards(victim) == 0 || victim.paused()) return false;
  if (cluster.rng().Chance(0.3)) {
    PauseLoop(cluster, victim, draw(), {});
    return true;
  }
  return WhileSoundWithShards(cluster, victim, [&] {
    const broker::ShardId loop = draw();
    // A joiner may lead before the operator hears that it was let in.
    PauseLoop(cluster, victim, loop,
              cluster.joiner() ? LedGroups() : FindGroupsLedBy(victim, loop));
    return true;
  });
}

bool PauseShard(SimCluster& cluster, SimBroker& victim) {
  return PauseDrawnLoop(cluster, victim,
                        [&] { return 1 + cluster.rng().Below(CountFurtherShards(victim)); });
}

// No group depends on it. The main loop serves its clients when they connect again.
bool PauseNetworkLoop(SimCluster& cluster, SimBroker& victim) {
  return PauseDrawnLoop(cluster, victim, [&] {
    return 1 + CountFurtherShards(victim) + cluster.rng().Below(CountFurtherShards(victim));
  });
}

bool PauseMainLoop(SimCluster& cluster, SimBroker& victim) {
  return PauseDrawnLoop(cluster, victim, [] { return broker::kMainShard; });
}

bool AwaitStart(SimCluster& cluster, const SimBroker& victim, Duration limit) {
  cluster.RunUntilTrue([&] { return victim.running() || victim.ended(); }, limit);
  return victim.running();
}

// The time that a change takes depends much on the two counts.
void InterruptStart(SimCluster& cluster, SimBroker& victim, const broker::JournalSet& before) {
  const std::uint64_t most = cluster.rng().Chance(0.5) ? 15'000 : 60'000;
  const bool has_started = AwaitStart(cluster, victim, microseconds(cluster.rng().Below(most)));
  if (victim.ended()) return;  // the world judges why
  if (has_started) {
    cluster.Count("crash behind a start with another count");
  } else {
    cluster.Count(victim.journal_set() == before ? "crash before a new journal set is named"
                                                 : "crash after a new journal set is named");
  }
  cluster.rng().Chance(0.3) ? victim.Kill() : cluster.LosePower(victim);
  victim.Start();
}

// False: the victim does not run afterwards.
bool RestartWithOtherCount(SimCluster& cluster, SimBroker& victim) {
  const broker::JournalSet before = victim.journal_set();
  const auto wanted =
      static_cast<std::uint32_t>((before.shards + 2 + 2 * cluster.rng().Below(2)) % 6);
  if (!cluster.Stop(victim) || victim.ended()) return false;
  victim.SetShards(wanted);
  victim.Start();
  if (cluster.rng().Chance(0.5)) InterruptStart(cluster, victim, before);
  const bool runs = AwaitStart(cluster, victim, seconds(20));
  victim.SetShards(std::nullopt);
  if (!runs) return false;
  const std::size_t now = CountFurtherShards(victim);
  if (now != wanted && now != before.shards)
    cluster.Violation(fmt::format("broker {} has {} shards after a change from {} to {}",
                                  victim.id().value, now, before.shards, wanted));
  cluster.Count(now == wanted ? "shard counts changed" : "shard counts kept");
  return true;
}

// A second change may begin at 0.
bool ChangeShardCount(SimCluster& cluster, SimBroker& victim) {
  if (CountFurtherShards(victim) == 0 || !RestartWithOtherCount(cluster, victim)) return false;
  if (cluster.rng().Chance(0.5)) {
    cluster.RunFor(milliseconds(cluster.rng().Below(3000)));
    RestartWithOtherCount(cluster, victim);
  }
  return true;
}

}  // namespace

bool WhileSoundWithShards(SimCluster& cluster, SimBroker& victim,
                          const std::function<bool()>& fault) {
  if (CountFurtherShards(victim) == 0) return false;
  cluster.HealFaults();
  cluster.load().mover().Rest();
  // The healing may have restarted the victim, with another count.
  const bool happened =
      cluster.RunUntilTrue([&] { return cluster.SoundAndAtRest(); }, seconds(8)) &&
      CountFurtherShards(victim) > 0 && fault();
  cluster.load().mover().Resume();
  return happened;
}

std::vector<Fault> ShardFaults(const Scenario& scenario) {
  if (!HasShards(scenario.seed)) return {};
  return {{"pause of a shard", PauseShard},
          {"pause of the main loop", PauseMainLoop},
          {"pause of a network loop", PauseNetworkLoop},
          {"start with another shard count", ChangeShardCount},
          {"stale shard journal", RestoreShardJournal},
          {"topic created during a shard's pause", CreateTopicDuringShardPause},
          {"batch refused before its topic exists", ProduceBeforeTopicExists},
          {"topic deleted before the shards' checkpoints", DeleteTopicBeforeShardCheckpoints}};
}

}  // namespace kronika::sim
