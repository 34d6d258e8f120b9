// kronika-sim cluster and transactions: seeds of three whole brokers.
#include "cmd/kronika_sim/cluster/cluster_world.h"
#include "cmd/kronika_sim/seeds/run_seeds.h"

namespace kronika::sim {

int RunCluster(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(seed, log, Workload::kPlain).Run();
  });
}

int RunTransactions(const std::vector<std::string>& arguments) {
  return RunSeeds(arguments, [](std::uint64_t seed, SeedArguments::Log log) {
    return ClusterWorld(seed, log, Workload::kTransactions).Run();
  });
}

}  // namespace kronika::sim
