// Faults of one broker's disk as Linux gives them, in its journal, its segments and its store. See
// mixed_faults.h.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/cluster_faults.h"
#include "tests/sim/mixed/mixed_faults.h"

namespace kronika::sim {

namespace {

using DiskCall = DiskFault::Call;

// Runs the cluster until `condition` holds or `limit` has passed. Each of the victim's shards takes
// one checkpoint after another meanwhile, so that its segments and its store have work.
bool RunWithCheckpoints(SimCluster& cluster, SimBroker& victim, Duration limit,
                        const std::function<bool()>& condition) {
  const Instant end = cluster.scheduler().Now() + limit;
  while (!condition() && !cluster.Failed() && cluster.scheduler().Now() < end) {
    for (broker::Shard* shard : victim.shards()) {
      if (victim.running() && !shard->checkpointer().running())
        shard->checkpointer().Run(broker::Checkpointer::Purpose::kRoom, [](const Status&) {});
    }
    cluster.RunFor(std::chrono::milliseconds(500));
    victim.FollowFitness();
  }
  return condition();
}

void InjectEverywhere(SimBroker& victim, const DiskFault& fault) {
  for (FakeDisk* disk : victim.disks()) disk->Inject(fault);
}

std::uint64_t CountSyncFaults(SimBroker& victim) {
  std::uint64_t sum = 0;
  for (const FakeDisk* disk : victim.disks()) sum += disk->counters().sync_faults;
  return sum;
}

// A path with "-0" should be that of a partition 0. After a change of the shard count, the main
// journal's folder has that ending too, and then each topic gets a fault of its own.
void InjectFault(SimBroker& victim, DiskFault fault) {
  if (!fault.path_part.starts_with("-0") ||
      !JournalFolderOf(victim, broker::kMainShard).contains("-0"))
    return InjectEverywhere(victim, fault);
  const metadata::ImagePtr image = victim.broker().Image();
  std::set<std::string> paths;
  image->groups.ForEach([&](GroupId group, const metadata::GroupPlace&) {
    if (const auto place = image->FindGroup(group))
      paths.insert(std::string(place.topic->FolderPrefix()) + fault.path_part);
  });
  for (const std::string& path : paths) {
    fault.path_part = path;
    InjectEverywhere(victim, fault);
  }
}

// By shard.
std::vector<std::uint64_t> CompletedCheckpoints(const SimBroker& broker) {
  std::vector<std::uint64_t> out;
  for (broker::Shard* shard : broker.shards())
    out.push_back(shard->checkpointer().counters().completed);
  return out;
}

// The disk works again, perhaps only after a power loss.
bool ExpectRecovery(MixedCluster& mixed, SimBroker& victim) {
  if (mixed.cluster.rng().Chance(0.3)) mixed.cluster.LosePower(victim);
  mixed.cluster.HealFaults();
  const bool is_fit = mixed.Expect(
      "a broker is ready and fit after its disk has recovered", std::chrono::seconds(30),
      [&] { return victim.ready() && !victim.broker().fitness().own().any(); });
  victim.FollowFitness();
  return is_fit;
}

}  // namespace

bool FailSyncForLackOfRoom(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    SimBroker& victim = *mixed.LeaderOf(kKeptTopic);
    const std::string journal = DrawJournalFolder(cluster, victim).value_or("journal/");
    const DiskFault on_disk[] = {{.call = DiskCall::kSync, .path_part = journal},
                                 {.call = DiskCall::kSync, .path_part = ".log"},
                                 {.call = DiskCall::kSync, .path_part = ".sums"},
                                 {.call = DiskCall::kSyncDir, .path_part = "-0"}};
    const std::uint64_t choice = cluster.rng().Below(std::size(on_disk) + 2);
    cluster.log().Info("sync {} of broker {} fails for lack of room", choice, victim.id().value);
    const std::uint64_t faults_before = CountSyncFaults(victim);
    if (choice < std::size(on_disk)) {
      DiskFault fault = on_disk[choice];
      fault.skip = cluster.rng().Below(3);
      fault.persistent = true;
      fault.code = ErrorCode::kNoSpace;
      InjectFault(victim, std::move(fault));
    } else {
      victim.store().FailNextSync();
    }
    const bool ended = RunWithCheckpoints(cluster, victim, std::chrono::seconds(15),
                                          [&] { return victim.ended(); });
    const bool failed = choice >= std::size(on_disk) || CountSyncFaults(victim) > faults_before;
    if (failed && !(ended && victim.end_reason().contains("injected fault")))
      cluster.Violation("a broker goes on after a failed sync, or does not name it");
    return ExpectRecovery(mixed, victim) && failed;
  });
}

bool RefuseDiskCalls(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    SimBroker& victim = *mixed.LeaderOf(kKeptTopic);
    // Sometimes for longer than any call may hang.
    const Duration length = std::chrono::seconds(cluster.rng().Chance(0.15) ? 70 : 18);
    const bool lacks_room = cluster.rng().Chance(0.8);
    const ErrorCode code = lacks_room ? ErrorCode::kNoSpace : ErrorCode::kBusy;
    const std::uint64_t choice = cluster.rng().Below(3);
    cluster.log().Info("the disk of broker {} refuses calls of kind {}: {}", victim.id().value,
                       choice, Name(code));
    if (choice == 0) {
      victim.store().Stall(cluster.scheduler().Now() + length, Error{code, "refused", "store"});
    } else {
      const DiskCall call = !lacks_room   ? DiskCall::kOpen
                            : choice == 1 ? DiskCall::kCreate  // no inodes
                                          : DiskCall::kWrite;  // a quota
      InjectFault(victim, {.call = call, .path_part = "-0/", .persistent = true, .code = code});
    }
    bool was_named = false;
    const bool gave_up = RunWithCheckpoints(cluster, victim, length, [&] {
      was_named = was_named || HasHealthWarning(cluster, "broker_unfit", "its disk is full");
      return !victim.running() || victim.broker().fitness().own().Hangs();
    });
    if (gave_up) cluster.Violation("a broker stopped serving while its calls were waiting");
    if (was_named != lacks_room && !cluster.Failed())
      cluster.Violation("health shows a full disk exactly while calls wait for room");
    return ExpectRecovery(mixed, victim);
  });
}

bool HangPartOfDisk(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    SimBroker& victim = *mixed.LeaderOf(kKeptTopic);
    const bool in_store = cluster.rng().Chance(0.5);
    cluster.log().Info("the {} of broker {} hang", in_store ? "store's writes" : "segments' syncs",
                       victim.id().value);
    const Duration length = std::chrono::seconds(72);
    const Instant end = cluster.scheduler().Now() + length;
    if (in_store) {
      victim.store().Stall(end);
    } else {
      InjectFault(victim, {.call = DiskCall::kSync, .path_part = "-0/", .hangs_until = end});
    }
    const bool is_unfit = RunWithCheckpoints(cluster, victim, length, [&] {
      const SimBroker* leader = mixed.LeaderOf(kKeptTopic);
      return !victim.ready() && leader != nullptr && leader != &victim &&
             HasHealthWarning(cluster, "broker_unfit", in_store ? "of store/" : "topics/");
    });
    if (!is_unfit && !cluster.Failed())
      cluster.Violation("a broker whose disk hangs hands over, and health names the open call");
    cluster.RunFor(end - std::min(end, cluster.scheduler().Now()));
    return ExpectRecovery(mixed, victim);
  });
}

bool LoseBatchOfStore(MixedCluster& mixed) {
  return mixed.WhileSound([&] {
    SimCluster& cluster = mixed.cluster;
    SimBroker& victim = *mixed.LeaderOf(kKeptTopic);
    cluster.log().Info("the store of broker {} loses a batch unnoticed", victim.id().value);
    victim.store().LoseNextBatch();
    // Not the sum: each shard's first one may have stored its mark already.
    const auto has_two_more = [&, before = CompletedCheckpoints(victim)] {
      return std::ranges::any_of(victim.shards(), [&](broker::Shard* shard) {
        return shard->checkpointer().counters().completed > before[shard->id()] + 1;
      });
    };
    const bool was_covered =
        RunWithCheckpoints(cluster, victim, std::chrono::seconds(15), has_two_more);
    victim.Kill();
    const FakeKvStore::Pairs whole = victim.store().pairs();
    if (was_covered) {
      victim.store().CrashLosing(0);
      victim.Start();
      mixed.Expect("a broker refuses a store that has lost a batch", std::chrono::seconds(10), [&] {
        return victim.ended() && victim.end_reason().contains("lost synced writes");
      });
      victim.Kill();
    }
    victim.store().WriteAll(whole);
    return ExpectRecovery(mixed, victim) && was_covered;
  });
}

}  // namespace kronika::sim
