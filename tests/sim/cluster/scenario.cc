// See scenario.h.
#include "tests/sim/cluster/scenario.h"

namespace kronika::sim {

Scenario CompleteByNumber(Scenario out) {
  const std::uint64_t seed = out.seed;
  const bool plain = out.workload == Workload::kPlain;
  out.keyed = plain && seed % 5 < 2;
  out.trims = seed % 5 == 4 || (out.tiers && seed % 5 == 1);
  out.jumps_clocks = seed % 5 == 3;
  out.expires = plain && (out.jumps_clocks || (out.tiers && seed % 5 == 2));
  out.adds_partitions = plain && !out.tiers && seed % 5 == 2;
  out.undeletes = plain && seed % 13 >= 11;
  out.has_long_catalogs = out.tiers && seed % 29 == 6;

  // With a bucket half as many clusters change their size, which keeps the seeds cheap.
  const bool may_resize = !out.tiers || seed % 8 < 4;
  if (may_resize && seed % 4 < (out.balances ? 3 : 1)) out.newcomers = 2;
  if (may_resize && seed % 4 == 3) ++out.founders;
  return out;
}

}  // namespace kronika::sim
