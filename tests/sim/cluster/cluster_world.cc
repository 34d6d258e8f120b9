#include "tests/sim/cluster/cluster_world.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/scrub/shard/scrub_parts.h"
#include "metadata/image/migration.h"
#include "raft/snapshot/install_sender.h"
#include "tests/sim/queues/queue_load.h"
#include "wal/remote/download_cache.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A damaged segment below the log's start is not repaired, but removed. An install keeps it, and
// one whose receiver was removed at its last chunk ends only by the sender's patience. The finding
// ends with the next attempt to repair, 30 s later at most.
std::string CheckOnceKnownDamageIsGone(SimCluster& cluster) {
  const auto knows_of_damage = [](const auto& each) {
    return each->running() && std::ranges::any_of(each->shards(), [](broker::Shard* shard) {
             return shard->scrub() != nullptr && shard->scrub()->repairs.damaged_replicas() > 0;
           });
  };
  cluster.RunUntilTrue([&] { return std::ranges::none_of(cluster.brokers(), knows_of_damage); },
                       raft::kInstallPatience + seconds(35));
  return RunCheck(cluster);
}

// An old cluster migrates right after its founding. Brokers that lose their power in between start
// from a log of the old version, or from one that ends with an uncommitted migration.
void InterruptMigration(SimCluster& cluster) {
  const auto has_old_version = [](const auto& each) {
    return each->running() && metadata::NeedsMigration(*each->broker().Image());
  };
  for (int round = 0; round < 3; ++round) {
    const auto is_due = [&] { return std::ranges::any_of(cluster.brokers(), has_old_version); };
    if (!cluster.RunUntilTrue(is_due, seconds(10))) return;
    cluster.RunFor(milliseconds(cluster.rng().Below(4)));
    for (const auto& each : cluster.brokers()) {
      if (cluster.rng().Chance(0.25)) continue;
      cluster.LosePower(*each);
      each->Start();
    }
    cluster.Count("migration interrupted");
  }
}

}  // namespace

ClusterWorld::ClusterWorld(const Scenario& scenario, SeedArguments::Log log)
    : cluster_(scenario, log) {
  if (!scenario.tiers) return;
  tier_check_.emplace(cluster_);
  tier_faults_.emplace(cluster_, *tier_check_);
}

SeedReport ClusterWorld::Run() {
  if (Start()) {
    for (std::uint64_t left = DrawRounds(); left > 0 && !cluster_.Failed(); --left)
      RunRound([this] { faults_.InjectNext(); });
    EndFaults();
    SettleAndCheck();
  }
  SeedReport report = cluster_.TakeReport();
  report.required = tier_faults_ ? TierFaults::RequiredCounts() : faults_.RequiredCounts();
  return report;
}

bool ClusterWorld::Start() {
  if (!StartAndCreateTopics()) return false;
  cluster_.load().Start();
  if (cluster_.queues()) cluster_.queues()->Start();
  if (tier_faults_) tier_faults_->Start();
  return true;
}

void ClusterWorld::SettleAndCheck() {
  Settle();
  CheckRunning();
  if (!cluster_.Failed()) check_.CheckEverything();
  const std::string found = cluster_.Failed() ? "" : CheckOnceKnownDamageIsGone(cluster_);
  if (!found.empty()) cluster_.Violation("the last check finds:" + found);
  CheckRunning();
  if (tier_check_) tier_check_->CheckCounts();
}

void ClusterWorld::StopClientsAndOracles() {
  cluster_.load().world().loop.Pause();
  tier_faults_.reset();
  tier_check_.reset();
}

bool ClusterWorld::StartAndCreateTopics() {
  for (auto& broker : cluster_.brokers()) broker->Start();
  if (cluster_.scenario().founding_version < metadata::kOldestServedVersion)
    InterruptMigration(cluster_);
  const auto ready = [this] { return std::ranges::all_of(cluster_.brokers(), &SimBroker::ready); };
  if (!cluster_.RunUntilTrue(ready, seconds(20))) {
    cluster_.Violation("the cluster did not start within 20 s:" + cluster_.DescribeBrokers());
    return false;
  }
  cluster_.load().CreateTopics();
  if (cluster_.RunUntilTrue([this] { return cluster_.load().created(); }, seconds(20))) return true;
  cluster_.Violation("the topics were not created within 20 s:" + cluster_.DescribeBrokers());
  return false;
}

std::uint64_t ClusterWorld::DrawRounds() {
  if (cluster_.scenario().tiers) return 3 + cluster_.rng().Below(3);
  return 4 + cluster_.rng().Below(cluster_.load().transactions() ? 4 : 8);
}

void ClusterWorld::RunRound(const std::function<void()>& inject_fault) {
  cluster_.RunFor(milliseconds(200 + cluster_.rng().Below(1500)));
  CheckRunning();
  if (tier_faults_) tier_faults_->InjectNext();
  inject_fault();
  if (cluster_.scenario().jumps_clocks && cluster_.rng().Chance(0.5))
    JumpClock(cluster_, cluster_.AnyBroker());
  cluster_.RunFor(milliseconds(100 + cluster_.rng().Below(4000)));
  CheckRunning();
  if (cluster_.rng().Chance(0.8)) cluster_.HealFaults();
  expansion_.Pursue();
  decommission_.Pursue();
  balancing_.Pursue();
  if (cluster_.Failed() || !expansion_.Grown() || decommission_.begun() ||
      !cluster_.rng().Chance(0.1))
    return;
  cluster_.load().mover().Rest();
  replacement_.LoseDisk();
  cluster_.load().mover().Resume();
}

void ClusterWorld::CheckRunning() {
  for (auto& broker : cluster_.brokers()) {
    if (broker->running()) CheckPeers(*broker);
    corruption_.CheckScrubber(*broker);
    if (!broker->ended()) continue;
    const bool is_out = decommission_.Removes(*broker);
    const std::string& reason = broker->end_reason();
    // Nobody but the broker itself removes a file that it has open.
    const bool injected = reason.contains("I/O") && !reason.contains("removed or replaced");
    const bool planned = injected || (is_out && reason.contains("was decommissioned"));
    if (!planned)
      cluster_.Violation(
          fmt::format("broker {} ended: {}", broker->id().value, broker->end_reason()));
  }
}

// What is counted here is logged as an error: somebody must act (SAFETY B13, D-11).
void ClusterWorld::CheckPeers(SimBroker& broker) {
  for (broker::Shard* shard : broker.shards()) {
    for (const auto& peer : shard->groups().peers().All()) {
      if (peer.counters.undecodable == 0 && peer.counters.misdirected == 0) continue;
      cluster_.Violation(fmt::format(
          "broker {} had {} undecodable frames and {} misdirected messages of {}",
          broker.id().value, peer.counters.undecodable, peer.counters.misdirected, peer.id.value));
    }
  }
}

void ClusterWorld::EndFaults() {
  if (cluster_.Failed()) return;
  cluster_.HealFaults();
  cluster_.RunFor(seconds(1));
  cluster_.HealFaults();  // whoever ended of a late fault
  if (tier_faults_) tier_faults_->Finish();
  drainer_.Undrain();
  expansion_.Finish();
  decommission_.Finish();
}

void ClusterWorld::Settle() {
  if (cluster_.Failed()) return;
  cluster_.load().Finish();
  if (cluster_.queues()) cluster_.queues()->Finish();
  balancing_.Finish();
  const auto at_rest = [this] { return cluster_.Failed() || check_.Converged(); };
  // Twice: what an acks=1 producer gave up waiting for may still arrive after the first time.
  if (cluster_.RunUntilTrue(at_rest, check_.Patience())) {
    // A download that the store's last fault took fails at its deadline, and that failure is kept.
    const Duration until_reads_succeed =
        BucketFaults{}.deadline + wal::DownloadCache::kFailureStays;
    cluster_.RunFor(tier_check_ ? until_reads_succeed : seconds(3));
    if (tier_check_) tier_check_->AwaitRest();
    if (cluster_.RunUntilTrue(at_rest, check_.Patience())) return;
  }
  cluster_.Violation("no convergence within 60 s of the last fault" + cluster_.DescribeBrokers() +
                     check_.QueuesUnrest() +
                     (cluster_.queues() ? cluster_.queues()->Describe() : ""));
}

int RunCluster(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(CompleteByNumber({.seed = seed}), log).Run();
  });
}

int RunBalance(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(CompleteByNumber({.seed = seed, .balances = true}), log).Run();
  });
}

int RunTransactions(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(CompleteByNumber({.seed = seed, .workload = Workload::kTransactions}), log)
        .Run();
  });
}

int RunTiering(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    const Workload workload = seed % 3 == 2 ? Workload::kTransactions : Workload::kPlain;
    return ClusterWorld(CompleteByNumber({.seed = seed, .workload = workload, .tiers = true}), log)
        .Run();
  });
}

int RunQueues(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(CompleteByNumber({.seed = seed, .workload = Workload::kQueues}), log).Run();
  });
}

}  // namespace kronika::sim
