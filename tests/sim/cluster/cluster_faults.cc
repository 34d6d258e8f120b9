// The fault classes of a simulated cluster that hit processes, disks, links and clocks.
#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kUsualStoreDelay = std::chrono::microseconds(300);
constexpr std::int64_t kHourMs = 3600 * 1000;

bool IsInCheckpoint(const SimBroker& broker, broker::ShardId shard) {
  return broker.running() && shard <= CountFurtherShards(broker) &&
         broker.shards()[shard]->checkpointer().running();
}

// One of the shards that begin a checkpoint first. None: no shard does within 4 s.
std::optional<broker::ShardId> AwaitCheckpoint(SimCluster& cluster, const SimBroker& victim) {
  std::vector<broker::ShardId> found;
  const auto in_some_shard = [&] {
    if (!victim.running()) return false;
    for (broker::Shard* shard : victim.shards()) {
      if (shard->checkpointer().running()) found.push_back(shard->id());
    }
    return !found.empty();
  };
  if (!cluster.RunUntilTrue(in_some_shard, seconds(4))) return std::nullopt;
  return found[found.size() > 1 ? cluster.rng().Below(found.size()) : 0];
}

}  // namespace

std::optional<std::string> DrawJournalFolder(SimCluster& cluster, const SimBroker& victim) {
  const std::size_t further = CountFurtherShards(victim);
  if (further == 0) return std::nullopt;
  return JournalFolderOf(victim, cluster.rng().Below(further + 1));
}

bool KillOne(SimCluster&, SimBroker& victim) {
  victim.Kill();
  return true;
}

// One broker of each seed moves, and finds the others; if all did at once nobody would know
// anybody.
bool ComeBackElsewhere(SimCluster& cluster, SimBroker&) {
  SimBroker& mover = cluster.BrokerOf(cluster.scenario().mover());
  mover.Kill();
  mover.Move();
  return true;
}

bool KillDuringStart(SimCluster& cluster, SimBroker& victim) {
  victim.Kill();
  bool caught = false;
  for (std::uint64_t times = 1 + cluster.rng().Below(3); times > 0; --times) {
    victim.Start();
    cluster.RunFor(std::chrono::microseconds(cluster.rng().Below(4000)));
    caught = caught || !victim.running();
    cluster.rng().Chance(0.5) ? victim.Kill() : cluster.LosePower(victim);
  }
  return caught;
}

bool PowerLossOfOne(SimCluster& cluster, SimBroker& victim) {
  cluster.LosePower(victim);
  return true;
}

bool PowerLossOfTwo(SimCluster& cluster, SimBroker& victim) {
  for (auto& broker : cluster.brokers()) {
    if (broker->id() != victim.id()) cluster.LosePower(*broker);
  }
  return true;
}

bool PowerLossOfAll(SimCluster& cluster, SimBroker&) {
  for (auto& broker : cluster.brokers()) cluster.LosePower(*broker);
  return true;
}

// Syncs take longer than an answer to a client does, so that whatever is told before its sync is
// known to somebody when the power goes. One broker returns late: the others have to do without its
// disk.
bool PowerLossBehindSlowDisks(SimCluster& cluster, SimBroker& late) {
  for (auto& broker : cluster.brokers())
    broker->disk().SetDelays(milliseconds(1), milliseconds(50 + cluster.rng().Below(150)));
  cluster.RunFor(milliseconds(1000 + cluster.rng().Below(1000)));
  for (auto& broker : cluster.brokers()) {
    cluster.LosePower(*broker);
    broker->disk().SetDelays(std::chrono::microseconds(200), std::chrono::microseconds(150));
    if (broker->id() != late.id()) broker->Start();
  }
  cluster.RunFor(seconds(3));
  late.Start();
  return true;
}

// Until the others' journals no longer reach back: it returns by installs.
bool LongAbsence(SimCluster& cluster, SimBroker& victim) {
  victim.Kill();
  cluster.RunFor(seconds(4 + static_cast<std::int64_t>(cluster.rng().Below(6))));
  victim.Start();
  return true;
}

// The store's word comes before the journal's; both are looked at to say where it was hit.
bool CrashInCheckpoint(SimCluster& cluster, SimBroker& victim) {
  const auto shard = AwaitCheckpoint(cluster, victim);
  if (!shard) return false;
  const auto in_checkpoint = [&] { return IsInCheckpoint(victim, *shard); };
  if (cluster.rng().Chance(
          0.3)) {  // the moments between the two words are few: some crashes aim at them
    cluster.RunUntilTrue([&] { return !in_checkpoint() || victim.checkpoint_marked(*shard); },
                         seconds(4));
  } else {
    for (std::uint64_t events = cluster.rng().Below(120); events > 0 && in_checkpoint(); --events) {
      if (!cluster.scheduler().Step()) break;
    }
  }
  if (!in_checkpoint()) {
    cluster.Count("crash behind a checkpoint");
  } else if (victim.checkpoint_marked(*shard)) {
    cluster.Count("crash before a checkpoint's record");
  } else {
    cluster.Count("crash before a checkpoint's mark");
  }
  cluster.LosePower(victim);
  return true;
}

// The store takes its time with a checkpoint while the journal is written on: until the store has
// its word, nothing of the journal that it builds on may be written over (SAFETY A5). Every second
// time the power goes when more was written than the journal had room for at its begin.
bool PowerLossBehindSlowStore(SimCluster& cluster, SimBroker& victim) {
  const bool comes_round = cluster.rng().Chance(0.5);
  const std::uint64_t delay_ms = 500 + cluster.rng().Below(3500) + (comes_round ? 2500 : 0);
  victim.store().SetDelay(milliseconds(delay_ms));
  const auto shard = AwaitCheckpoint(cluster, victim);
  const bool caught = shard.has_value();
  if (caught && comes_round) {
    const auto journal = [&] { return victim.shards()[*shard]->journal().status(); };
    const auto begun = journal();
    cluster.RunUntilTrue(
        [&] {
          if (!IsInCheckpoint(victim, *shard)) return true;
          const std::uint64_t written = journal().bytes_written;
          return victim.checkpoint_marked(*shard) &&
                 written - begun.bytes_written > begun.bytes_free;
        },
        milliseconds(2 * delay_ms));
  } else if (caught) {
    cluster.RunFor(milliseconds(cluster.rng().Below(2 * delay_ms)));
  }
  if (caught) cluster.LosePower(victim);
  victim.store().SetDelay(kUsualStoreDelay);
  return caught;
}

bool CrashInInstall(SimCluster& cluster, SimBroker& victim) {
  victim.Kill();
  cluster.RunFor(seconds(3 + static_cast<std::int64_t>(cluster.rng().Below(4))));
  victim.Start();
  const auto staging = [&] { return victim.alive() && victim.staged_folders() > 0; };
  if (!cluster.RunUntilTrue(staging, seconds(3))) return false;
  // Else it is seldom over in time.
  const auto over = [&] { return !staging(); };
  if (cluster.rng().Chance(0.3)) cluster.RunUntilTrue(over, seconds(2));
  for (std::uint64_t events = cluster.rng().Below(400); events > 0; --events) {
    if (!cluster.scheduler().Step()) break;
  }
  cluster.Count(staging() ? "crash while an install is staged" : "crash behind an install");
  cluster.rng().Chance(0.3) ? victim.Kill() : cluster.LosePower(victim);
  return true;
}

bool PauseOne(SimCluster&, SimBroker& victim) {
  if (!victim.alive()) return false;
  victim.Pause();
  return true;
}

bool CutOneWay(SimCluster& cluster, SimBroker& victim) {
  SimBroker& other = cluster.AnyBroker();
  if (other.id() == victim.id()) return false;
  cluster.network().Cut(victim.id(), other.id());
  return true;
}

bool IsolateOne(SimCluster& cluster, SimBroker& victim) {
  cluster.Isolate(victim);
  return true;
}

bool LoseFrames(SimCluster& cluster, SimBroker&) {
  cluster.network().options.loss = 0.02;
  return true;
}

bool AlterFrames(SimCluster& cluster, SimBroker&) {
  cluster.network().options.flips = 0.02;
  return true;
}

bool SlowLinks(SimCluster& cluster, SimBroker&) {
  cluster.network().options.latency_max = milliseconds(20 + cluster.rng().Below(200));
  return true;
}

bool CutClients(SimCluster& cluster, SimBroker& victim) {
  cluster.wires().Cut(victim.id());
  return true;
}

bool BreakConnections(SimCluster& cluster, SimBroker& victim) {
  cluster.wires().Break(victim.id(), 0.7);
  return true;
}

bool FailSync(SimCluster& cluster, SimBroker& victim) {
  const std::string journal = DrawJournalFolder(cluster, victim).value_or("journal");
  victim.disk().Inject(
      {.call = DiskFault::Call::kSync, .path_part = journal, .skip = cluster.rng().Below(20)});
  return true;
}

// The log stops writing until the next start; the journal still has everything (D-7).
bool FailSegmentWrite(SimCluster& cluster, SimBroker& victim) {
  victim.disk().Inject(
      {.call = cluster.rng().Chance(0.5) ? DiskFault::Call::kSync : DiskFault::Call::kWrite,
       .path_part = "0.",
       .skip = cluster.rng().Below(4)});
  cluster.RestartAtHeal(victim.id());
  return true;
}

bool SlowDisk(SimCluster& cluster, SimBroker& victim) {
  victim.disk().SetDelays(milliseconds(5), milliseconds(20 + cluster.rng().Below(200)));
  if (!victim.running()) return false;
  bool leads = false, follows = false;
  victim.ForEachGroup([&](raft::Group& group) {
    (group.status().role == raft::Role::kLeader ? leads : follows) = true;
  });
  if (leads) cluster.Count("slow disk of a leader");
  if (follows) cluster.Count("slow disk of a follower");
  return true;
}

// By up to an hour or a day. The others are right, or become so: nobody can know the time that most
// clocks do not have.
bool JumpClock(SimCluster& cluster, SimBroker& victim) {
  if (!victim.alive()) return false;
  for (auto& broker : cluster.brokers()) {
    if (broker->alive()) broker->SetWallClockOffsetMs(0);
  }
  const std::int64_t most = cluster.rng().Chance(0.5) ? kHourMs : 24 * kHourMs;
  const auto offset =
      static_cast<std::int64_t>(cluster.rng().Below(static_cast<std::uint64_t>(2 * most)));
  victim.SetWallClockOffsetMs(offset - most);
  return true;
}

// Messages are sent again after a lane was reset, whether or not the first was taken.
bool RepeatFrames(SimCluster& cluster, SimBroker&) {
  cluster.network().options.repeat = 0.2;
  cluster.network().options.loss = 0.01;
  return true;
}

bool DelayLane(SimCluster& cluster, SimBroker&) {
  cluster.network().options.lane_delay[cluster.rng().Below(raft::kLanes)] =
      milliseconds(20 + cluster.rng().Below(400));
  return true;
}

// The others know at once and elect; who was their leader finds out by itself, and clients still
// reach it.
bool ResetAndCutOff(SimCluster& cluster, SimBroker& victim) {
  cluster.Isolate(victim);
  cluster.network().ResetAll(victim.id());
  return true;
}

}  // namespace kronika::sim
