// What the subcommands share: reports, and the hunt for planted bugs.
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <iterator>

#include "base/planted.h"
#include "tests/sim/seeds/run_seeds.h"

namespace kronika::sim {
namespace {

struct RunTotal : SeedReport {
  // For each feature and each later one, whether some seed had both.
  std::map<std::string, std::map<std::string, bool>> pairs;
};

void AddPairs(const std::map<std::string, bool>& features, RunTotal& total) {
  for (auto first = features.begin(); first != features.end(); ++first) {
    for (auto second = std::next(first); second != features.end(); ++second)
      total.pairs[first->first][second->first] |= first->second && second->second;
  }
}

// Returns whether there are any.
bool PrintMissingPairs(const RunTotal& total) {
  bool any = false;
  for (const auto& [feature, others] : total.pairs) {
    std::string missing;
    for (const auto& [other, combined] : others) {
      if (!combined) missing += (missing.empty() ? "" : ", ") + other;
    }
    if (missing.empty()) continue;
    std::printf("never combined with %s: %s\n", feature.c_str(), missing.c_str());
    any = true;
  }
  if (!any && !total.pairs.empty()) std::puts("every pair of features was combined");
  return any;
}

bool RunOne(std::uint64_t seed, const SeedArguments& arguments, const RunSeed& run,
            RunTotal& total) {
  const SeedReport report = run(seed, arguments.log);
  total.events += report.events;
  total.hash = total.hash * 31 + report.hash;
  for (const auto& [name, count] : report.counts) total.counts[name] += count;
  total.required.insert(report.required.begin(), report.required.end());
  AddPairs(report.features, total);
  if (report.violation.empty()) return true;
  std::printf("seed %llu: VIOLATION %s\n", static_cast<unsigned long long>(seed),
              report.violation.c_str());
  return false;
}

#if KRONIKA_TEST_BUILD
// A planted bug may end in a CHECK, so each seed has a process of its own.
int HuntBug(const SeedArguments& arguments, const RunSeed& run) {
  planted::Enable(arguments.bug);
  for (std::uint64_t seed = arguments.first; seed <= arguments.last; ++seed) {
    std::fflush(stdout);
    const pid_t child = fork();
    if (child == 0) {
      RunTotal total;
      const bool clean = RunOne(seed, arguments, run, total);
      std::fflush(stdout);
      _exit(clean ? 0 : 1);
    }
    int status = 0;
    waitpid(child, &status, 0);
    if (status == 0) continue;
    std::printf("%s: found by seed %llu\n", arguments.bug.c_str(),
                static_cast<unsigned long long>(seed));
    return 1;
  }
  std::printf("%s: NOT FOUND by seeds %llu..%llu\n", arguments.bug.c_str(),
              static_cast<unsigned long long>(arguments.first),
              static_cast<unsigned long long>(arguments.last));
  return 0;
}
#endif

}  // namespace

int RunSeeds(const std::vector<std::string>& arguments, const RunSeed& run) {
  SeedArguments seeds;
  if (!ParseSeedArguments(arguments, seeds)) return 2;
  if (!seeds.bug.empty()) {
#if KRONIKA_TEST_BUILD
    return HuntBug(seeds, run);
#else
    std::puts("this build has no planted bugs");
    return 2;
#endif
  }
  RunTotal total;
  std::uint64_t failed = 0;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    failed += RunOne(seed, seeds, run, total) ? 0 : 1;
  }
  std::printf("%llu seeds, %llu events, hash %016llx, %llu violations\n",
              static_cast<unsigned long long>(seeds.last - seeds.first + 1),
              static_cast<unsigned long long>(total.events),
              static_cast<unsigned long long>(total.hash), static_cast<unsigned long long>(failed));
  for (const auto& [name, count] : total.counts) {
    std::printf("  %-22s %llu\n", name.c_str(), static_cast<unsigned long long>(count));
  }
  if (PrintMissingPairs(total) && seeds.last - seeds.first + 1 >= kAllPairsSeeds) ++failed;
  if (seeds.last - seeds.first + 1 < kFullRunSeeds) return failed == 0 ? 0 : 1;
  for (const auto& name : total.required) {
    if (total.counts[name] > 0) continue;
    std::printf("never happened: %s\n", name.c_str());
    ++failed;
  }
  return failed == 0 ? 0 : 1;
}

}  // namespace kronika::sim
