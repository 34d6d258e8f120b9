// SimEnvironment: what every simulated cluster of one seed stands on: its random numbers, its
// scheduler, its log, the network between its brokers, and its report.
//
// One thread. The seed's first draws seed the network, the clients if there are any, and the
// scheduler: another order is another run.
#pragma once

#include <cstdint>
#include <string>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "raft/fake/fake_transport.h"
#include "tests/sim/seeds/run_seeds.h"
#include "tests/sim/seeds/sim_log.h"

namespace kronika::sim {

class SimEnvironment {
 public:
  // Of faults and checks; the network, the clients and the scheduler have their own.
  Rng& rng() { return rng_; }
  SimScheduler& scheduler() { return scheduler_; }
  raft::SimNetwork& network() { return network_; }
  Log& log() { return log_; }

  void Violation(const std::string& what) {
    if (!Failed() && !what.empty()) log_.Info("a violation is found");
    report_.Violation(what);
  }
  bool Failed() const { return !report_.violation.empty(); }
  void Count(const std::string& name, std::uint64_t times = 1) { report_.counts[name] += times; }

 protected:
  SimEnvironment(std::uint64_t seed, SeedArguments::Log level, bool with_clients)
      : rng_(seed),
        network_rng_(rng_.Next()),
        clients_rng_(with_clients ? rng_.Next() : 0),
        scheduler_rng_(rng_.Next()),
        log_(scheduler_, level) {}

  SeededRng rng_;
  SeededRng network_rng_;
  SeededRng clients_rng_;
  SeededRng scheduler_rng_;
  SimScheduler scheduler_{scheduler_rng_};
  SimLog log_;
  raft::SimNetwork network_{scheduler_, network_rng_};
  SeedReport report_;
};

}  // namespace kronika::sim
