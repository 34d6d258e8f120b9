// See several_disks.h.
#include "tests/sim/mixed/several_disks.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "broker/node/repair_parts.h"
#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/mixed/health_check.h"

namespace kronika::sim {
namespace {

using broker::DataDirId;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t kCrashesInMovesMax = 80;

struct PlacedReplica {
  SimBroker* broker = nullptr;
  GroupId group;
  DataDirId dir = broker::kFirstDataDir;
};

// Those with records, of the brokers that have several directories.
std::vector<PlacedReplica> ReplicasWithRecords(SimCluster& cluster) {
  std::vector<PlacedReplica> out;
  for (SimBroker* each : cluster.Responsive()) {
    if (each->further_disks().size() == 0) continue;
    each->ForEachGroup([&](const raft::Group& group) {
      broker::Replica* replica = each->FindReplica(group.id());
      if (replica != nullptr && replica->log().is_open() && replica->log().segment_count() > 0)
        out.push_back({each, group.id(), replica->Place().dir});
    });
  }
  return out;
}

std::optional<PlacedReplica> DrawReplica(SimCluster& cluster, bool in_further_dir) {
  std::vector<PlacedReplica> all = ReplicasWithRecords(cluster);
  std::erase_if(all, [&](const auto& each) { return in_further_dir && each.dir == 0; });
  return all.empty() ? std::nullopt : std::optional(all[cluster.rng().Below(all.size())]);
}

DataDirId DrawOtherDir(Rng& rng, SimBroker& broker, DataDirId present) {
  const std::size_t further = broker.further_disks().size();
  return static_cast<DataDirId>((present + 1 + rng.Below(further)) % (further + 1));
}

std::uint64_t CompletedMoves(const SimBroker& broker) {
  std::uint64_t sum = 0;
  for (broker::Shard* shard : broker.shards()) {
    if (const auto* dirs = shard->replicas().dirs()) sum += dirs->moves().counters().completed;
  }
  return sum;
}

std::size_t CountOffline(const SimBroker& broker) {
  std::size_t sum = 0;
  for (broker::Shard* shard : broker.shards()) sum += shard->replicas().fences().offline().size();
  return sum;
}

void MoveAtTimes(MixedCluster& mixed) {
  SimCluster& cluster = mixed.cluster;
  mixed.load.world().After(20, 500, [&mixed] { MoveAtTimes(mixed); });
  const auto chosen = cluster.load().mover().rests() ? std::nullopt : DrawReplica(cluster, false);
  if (!chosen) return;
  SimBroker& broker = *chosen->broker;
  if (CompletedMoves(broker) > 0) cluster.Count("moves between disks seen");
  const auto move_to = [&cluster, &broker, group = chosen->group](DataDirId target) {
    cluster.scheduler().Intervene([&] {
      broker::Replica* replica = broker.paused() ? nullptr : broker.FindReplica(group);
      if (replica != nullptr) replica->MoveTo(target);
    });
  };
  move_to(DrawOtherDir(cluster.rng(), broker, chosen->dir));
  if (cluster.rng().Chance(0.2))
    broker.loop().RunAfter(microseconds(cluster.rng().Below(8000)),
                           std::bind_front(move_to, chosen->dir));
}

std::uint64_t CountCalls(const FakeDisk& disk) {
  return disk.counters().writes + disk.counters().syncs + disk.counters().directory_syncs;
}

// Returns whether the move was over before so many calls of its target.
bool MoveAndCrash(MixedCluster& mixed, const PlacedReplica& moved, std::uint64_t calls) {
  SimCluster& cluster = mixed.cluster;
  SimBroker& victim = *moved.broker;
  broker::Replica* replica = victim.FindReplica(moved.group);
  if (replica == nullptr) return true;
  const DataDirId target = DrawOtherDir(cluster.rng(), victim, replica->Place().dir);
  const FakeDisk& disk = *victim.disks()[target];
  const std::uint64_t calls_before = CountCalls(disk);
  if (replica->MoveTo(target) != broker::KafkaError::kNone) return true;
  const auto is_over = [&] {
    const broker::Replica* now = victim.FindReplica(moved.group);
    return now == nullptr || !now->Place().move;
  };
  cluster.RunUntilTrue([&] { return is_over() || CountCalls(disk) >= calls_before + calls; },
                       seconds(5));
  const bool was_over = is_over();
  // Into the renaming, the record or the removal that follows.
  cluster.RunFor(microseconds(cluster.rng().Below(600)));
  cluster.rng().Chance(0.8) ? cluster.LosePower(victim) : victim.Kill();
  victim.Start();
  mixed.Expect("a move that a crash has cut short ends, and leaves its replica sound", seconds(30),
               [&] { return victim.ready() && is_over() && victim.fenced().empty(); });
  if (victim.running() && victim.broker().repair_parts().replicas.begun() > 0)
    cluster.Violation("a crash in a move has damaged a replica");
  return was_over;
}

bool ExpectAllBack(MixedCluster& mixed) {
  mixed.cluster.HealFaults();
  return mixed.Expect("disks that are mounted again are taken back", seconds(40), [&] {
    return std::ranges::all_of(mixed.cluster.brokers(), [](const auto& each) {
      return each->ready() && each->fenced().empty();
    });
  });
}

}  // namespace

void StartMovesBetweenDisks(MixedCluster& mixed) {
  MoveAtTimes(mixed);
}

bool CrashAtEveryWriteOfMove(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    const std::optional<PlacedReplica> moved = DrawReplica(mixed.cluster, false);
    if (!moved) return false;
    mixed.cluster.log().Info("broker {} crashes in moves of group {}", moved->broker->id().value,
                             moved->group.value);
    for (std::uint64_t calls = 0; calls < kCrashesInMovesMax && !mixed.cluster.Failed(); ++calls) {
      mixed.cluster.Count("crashes in moves between disks");
      if (MoveAndCrash(mixed, *moved, calls)) break;
    }
    return true;
  });
}

bool FailFurtherDisk(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    const std::optional<PlacedReplica> hit = DrawReplica(cluster, true);
    if (!hit) return false;
    SimBroker& victim = *hit->broker;
    cluster.log().Info("disk {} of broker {} fails", hit->dir, victim.id().value);
    using enum DiskFault::Call;
    for (const DiskFault::Call call : {kRead, kWrite, kSync, kSyncDir, kName, kOpen})
      victim.disks()[hit->dir]->Inject({.call = call, .persistent = true});
    // The first write or read shows it, which an idle disk may not get for long.
    victim.FindReplica(hit->group)->MoveTo(broker::kFirstDataDir);
    const std::string named = fmt::format("/disk{} is offline", hit->dir);
    if (!mixed.Expect("a broker goes on without a failed disk, and names it", seconds(30), [&] {
          return victim.ready() && HasHealthWarning(cluster, "data_dir_offline", named);
        }))
      return false;
    cluster.RunFor(milliseconds(cluster.rng().Below(3000)));
    const bool rebuilds = cluster.scenario().balances &&
                          victim.broker().Image()->balance_mode != metadata::BalanceMode::kOff;
    if (rebuilds && cluster.rng().Chance(0.7) &&
        cluster.RunUntilTrue([&] { return victim.running() && CountOffline(victim) == 0; },
                             seconds(10)))
      cluster.Count("replicas of a failed disk rebuilt");
    return ExpectAllBack(mixed);
  });
}

bool UnmountDiskEverywhere(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    cluster.log().Info("all brokers start without their second disk");
    for (const auto& each : cluster.brokers()) {
      if (each->further_disks().size() == 0) continue;
      cluster.LosePower(*each);
      each->further_disks().Unmount(1, "its disk is not mounted");
      each->Start();
    }
    cluster.RunFor(milliseconds(2000 + cluster.rng().Below(6000)));
    const bool any = std::ranges::any_of(cluster.brokers(),
                                         [](const auto& each) { return CountOffline(*each) > 0; });
    return ExpectAllBack(mixed) && any;
  });
}

bool FillFurtherDisk(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    const std::optional<PlacedReplica> hit = DrawReplica(cluster, true);
    if (!hit || hit->broker->broker().Image()->balance_mode != metadata::BalanceMode::kFull)
      return false;
    SimBroker& victim = *hit->broker;
    cluster.log().Info("disk {} of broker {} is nearly full", hit->dir, victim.id().value);
    FakeDisk& disk = *victim.disks()[hit->dir];
    disk.SetCapacity(disk.used_bytes() + (kSimDiskReserve / 4));
    const auto is_low = [&] { return victim.running() && victim.broker().disk().low(); };
    const bool was_low = cluster.RunUntilTrue(is_low, seconds(3));
    mixed.Expect("a broker moves the replicas off a full disk", seconds(70),
                 [&] { return victim.ready() && !is_low(); });
    cluster.HealFaults();
    return was_low;
  });
}

}  // namespace kronika::sim
