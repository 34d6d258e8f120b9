// Running a subcommand's seeds: reports added up, or a planted bug hunted, one process a seed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/sim/seeds/subcommands.h"

namespace kronika::sim {

inline constexpr std::uint64_t kFullRunSeeds = 100;
// A run of so many seeds has to combine every pair of features.
inline constexpr std::uint64_t kAllPairsSeeds = 500;

struct SeedReport {
  std::string violation;   // empty: none
  std::uint64_t hash = 0;  // over (time, kind, replica, payload) of every event
  std::uint64_t events = 0;
  std::map<std::string, std::uint64_t> counts;  // of faults and of what happened
  std::set<std::string> required;  // counts that a run of kFullRunSeeds has to have above 0
  // Where seeds draw their features: all of them, and whether each took effect in this seed.
  std::map<std::string, bool> features;

  // The first one is kept.
  void Violation(const std::string& what) {
    if (violation.empty()) violation = what;
  }
};

using RunSeed = std::function<SeedReport(std::uint64_t seed, SeedArguments::Log log)>;

// Exit codes as in subcommands.h.
int RunSeeds(const std::vector<std::string>& arguments, const RunSeed& run);

}  // namespace kronika::sim
