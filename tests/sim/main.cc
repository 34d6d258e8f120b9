// kronika-sim: whole clusters in one thread, from one seed; two runs of a seed are equal.
#include <cstdio>

#include "tests/sim/seeds/subcommands.h"

namespace kronika::sim {
namespace {

struct Subcommand {
  const char* name;
  const char* help;
  int (*run)(const std::vector<std::string>&);
};

constexpr Subcommand kSubcommands[] = {
    {"core", "one Raft group of cores: network, disks and crashes, no journal or transport",
     RunCore},
    {"cluster", "three brokers with journals, stores, transport, clients and faults", RunCluster},
    {"transactions", "the same cluster with transactions and the consumer groups of KIP-848",
     RunTransactions},
    {"queues", "the same cluster with transactions and share groups", RunQueues},
    {"tiering", "the same cluster with tiered topics, and a bucket that fails", RunTiering},
    {"balance", "the same cluster, which grows, repairs and balances itself", RunBalance},
    {"mixed", "the same cluster with any of these features, and configs that change", RunMixed},
    {"bystander", "a healthy client beside a sick shard, network loop or disk", RunBystander},
    {"operator", "brokers in the hands of somebody who mistypes and repeats", RunOperator},
    {"recovery", "majorities are lost and recovered while old members return", RunRecovery},
};

int Main(const std::vector<std::string>& arguments) {
  for (const Subcommand& subcommand : kSubcommands) {
    if (!arguments.empty() && arguments[0] == subcommand.name) {
      return subcommand.run({arguments.begin() + 1, arguments.end()});
    }
  }
  std::puts(
      "usage: kronika-sim SUBCOMMAND --seeds A..B | --seed N [--bug NAME] [--log short|full]");
  for (const Subcommand& subcommand : kSubcommands) {
    std::printf("  %-14s%s\n", subcommand.name, subcommand.help);
  }
  return 2;
}

}  // namespace
}  // namespace kronika::sim

int main(int argc, char** argv) {
  return kronika::sim::Main({argv + 1, argv + argc});
}
