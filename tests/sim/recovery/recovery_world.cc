// kronika-sim recovery: a cluster that loses its majority and is recovered, from one seed.
//
//   records, moves, cuts and crashes ─▶ a disaster ─▶ dry run ─▶ hold ─▶ begin ─▶ replacements
//   ─▶ all replicas level ─▶ check ─▶ in some seeds once more
//
// One thread. Survivors crash and old members return between any two steps of the recovery, and
// after it. What is checked is in recovery_oracle.h.
#include <algorithm>

#include "tests/sim/recovery/recovery_check.h"
#include "tests/sim/recovery/recovery_disasters.h"
#include "tests/sim/recovery/recovery_steps.h"

namespace kronika::sim {

using std::chrono::seconds;

namespace {

SeedReport RunRecoverySeed(std::uint64_t seed, SeedArguments::Log log) {
  RecoveryCluster cluster(seed, log);
  for (auto& broker : cluster.members()) broker->Start();
  if (!cluster.Await([&] { return Well(cluster.members()); }, seconds(20)))
    cluster.Violation("the cluster did not start");
  for (std::int16_t replicas = 1;
       replicas <= std::min<std::ptrdiff_t>(std::ssize(cluster.members()), 4); ++replicas)
    cluster.CreateTopic(replicas == 3 ? 3 : 1, replicas);
  for (std::uint64_t rounds = 1 + cluster.rng().Below(2); rounds > 0 && !cluster.Failed();
       --rounds) {
    cluster.Pass(seconds(2));
    CauseDisaster(cluster);
    if (!cluster.Failed()) RecoveryProcedure(cluster).Recover();
    if (!cluster.Failed()) CheckRecovered(cluster);
  }
  SeedReport report = cluster.TakeReport();
  report.required = {"brokers lost",
                     "replicas damaged",
                     "copies restored",
                     "copies ran",
                     "partition whole",
                     "partition in doubt",
                     "partition lost",
                     "metadata whole",
                     "metadata in doubt",
                     "survivors doubted",
                     "plan got worse",
                     "crash while beginning",
                     "old member returned",
                     "old member yields",
                     "copy of a running broker let in",
                     "copy of a stopped broker let in"};
  return report;
}

}  // namespace

int RunRecovery(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, RunRecoverySeed);
}

}  // namespace kronika::sim
