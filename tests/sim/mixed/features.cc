// See features.h.
#include "tests/sim/mixed/features.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <string_view>

#include "metadata/image/migration.h"

namespace kronika::sim {

namespace {

struct FeatureSpec {
  Feature feature;
  const char* name;
  double chance;
  std::array<std::string_view, 4> evidence;  // counts, of which one is enough
  std::optional<Feature> needs = {};         // an earlier one
};

constexpr FeatureSpec kFeatureSpecs[] = {
    {Feature::kTransactions, "transactions", 0.2, {"commits, second version"}},
    {Feature::kQueues, "queues", 0.35, {"acknowledgement NONE"}},
    {Feature::kBucket, "bucket", 0.6, {"uploads"}},
    {Feature::kBalancer,
     "balancer",
     0.35,
     {"moves for repair", "moves for replicas", "moves for leaders", "moves for surplus"}},
    {Feature::kCompaction, "compaction", 0.4, {"keyed batches"}},
    {Feature::kRetention, "retention", 0.3, {"segments expired", "expired records audited"}},
    {Feature::kTrims, "trims", 0.3, {"log starts moved"}},
    {Feature::kUndelete, "undelete", 0.3, {"topics undeleted"}},
    {Feature::kResizing, "resizing", 0.35, {"broker added", "broker decommissioned"}},
    {Feature::kUpgrade, "upgrade", 0.25, {"metadata version raised"}},
    {Feature::kConfigChanges, "config changes", 0.7, {"configs changed"}},
    {Feature::kFlippedBit, "flipped bit", 0.25, {"flipped bit"}},
    {Feature::kMetadataLag, "metadata lag", 0.5, {"metadata lags"}},
    {Feature::kSlowDisk, "slow disk", 0.15, {"disk stays slow"}},
    {Feature::kHangingDisk, "hanging disk", 0.15, {"disk hangs"}},
    {Feature::kClockAcrossRestart,
     "clock across a restart",
     0.3,
     {"start with a wrong clock", "all clocks jump across a restart"}},
    {Feature::kBrokerWithoutBucket,
     "broker without the bucket",
     0.3,
     {"broker without the bucket"},
     Feature::kBucket},
    {Feature::kLostObject,
     "lost object",
     0.35,
     {"object of local records lost", "only copy of records lost"},
     Feature::kBucket},
    {Feature::kOlderDisks, "older disks", 0.25, {"older disks put back"}},
    {Feature::kRecovery, "recovery", 0.25, {"recoveries"}},
    {Feature::kMirror, "mirror", 0.35, {"mirrored records compared"}},
    {Feature::kConditionalAppends, "conditional appends", 0.4, {"conditional appends audited"}},
    {Feature::kStreamsGroup, "streams group", 0.4, {"standby tasks checked"}},
    {Feature::kTelemetry, "telemetry", 0.3, {"telemetry pushes"}},
    {Feature::kTokens, "delegation tokens", 0.5, {"tokens revoked"}},
    {Feature::kFailingDisk,
     "failing disk",
     0.9,
     {"sync lacks room", "disk refuses calls", "part of a disk hangs", "store loses a batch"}},
    {Feature::kSwitches, "planned switches", 0.7, {"switches taken back"}},
    {Feature::kSeveralDisks, "several disks", 0.75, {"moves between disks seen"}},
    {Feature::kProtection, "protected topic", 0.7, {"mistakes refused for a protected topic"}}};
static_assert(std::size(kFeatureSpecs) == std::to_underlying(Feature::kCount));

}  // namespace

Features::Features(std::uint64_t seed) : scenario_{.seed = seed} {
  SeededRng rng(~seed);  // the cluster draws from the seed itself
  for (const FeatureSpec& spec : kFeatureSpecs) {
    drawn_[std::to_underlying(spec.feature)] =
        rng.Chance(spec.chance) && (!spec.needs || Has(*spec.needs));
    // Later features are drawn after the scenario, so that a new one changes no earlier draw.
    if (spec.feature == Feature::kRecovery) MakeScenario(rng);
  }
  // The other seeds that CMakeLists.txt names are multiples of 3, and must keep their histories.
  if (seed % 3 == 0) drawn_.reset(std::to_underlying(Feature::kConditionalAppends));
  if (seed % 3 == 0 || seed == 7) drawn_.reset(std::to_underlying(Feature::kStreamsGroup));
  // Of the named seeds, only 32 and 41 leave 2.
  if (seed % 3 != 2) drawn_.reset(std::to_underlying(Feature::kTelemetry));
  if (seed % 3 != 2) drawn_.reset(std::to_underlying(Feature::kTokens));
  if (seed % 3 != 2) drawn_.reset(std::to_underlying(Feature::kFailingDisk));
  if (seed % 3 != 2 || seed == 32 || seed == 41)
    drawn_.reset(std::to_underlying(Feature::kSwitches));
  if (seed % 3 == 0 || seed == 7 || seed == 32 || seed == 41)
    drawn_.reset(std::to_underlying(Feature::kSeveralDisks));
  if (seed % 3 == 0 ||
      std::ranges::contains(std::array<std::uint64_t, 7>{4, 5, 7, 16, 32, 41, 50}, seed))
    drawn_.reset(std::to_underlying(Feature::kProtection));
  scenario_.has_several_disks = Has(Feature::kSeveralDisks);
}

void Features::MakeScenario(Rng& rng) {
  if (Has(Feature::kTransactions)) scenario_.workload = Workload::kTransactions;
  if (Has(Feature::kQueues)) scenario_.workload = Workload::kQueues;
  scenario_.balances = Has(Feature::kBalancer);
  scenario_.tiers = Has(Feature::kBucket);
  scenario_.keyed = Has(Feature::kCompaction);
  scenario_.trims = Has(Feature::kTrims);
  scenario_.has_little_memory = scenario_.seed % 5 == 3;
  scenario_.expires = Has(Feature::kRetention);
  scenario_.undeletes = Has(Feature::kUndelete);
  const bool grows = rng.Chance(0.5);
  if (Has(Feature::kResizing) && grows) scenario_.newcomers = 2;
  if (Has(Feature::kResizing) && !grows) ++scenario_.founders;
  if (Has(Feature::kUpgrade))
    scenario_.founding_version =
        rng.Chance(0.5) ? metadata::kVersionOfTiering : metadata::kOldestServedVersion;
  if (!Has(Feature::kUpgrade) && scenario_.seed % 13 < 4) scenario_.first_id = 0;
}

std::string Features::Describe() const {
  std::string out = scenario_.first_id == 0 ? "ids from 0" : "";
  for (const FeatureSpec& spec : kFeatureSpecs) {
    if (Has(spec.feature)) out.append(out.empty() ? "" : ", ").append(spec.name);
  }
  return out;
}

std::map<std::string, bool> Features::InEffect(const std::map<std::string, std::uint64_t>& counts) {
  const auto happened = [&](std::string_view name) {
    const auto found = counts.find(std::string(name));
    return found != counts.end() && found->second > 0;
  };
  std::map<std::string, bool> out;
  for (const FeatureSpec& spec : kFeatureSpecs)
    out[spec.name] = std::ranges::any_of(spec.evidence, happened);
  return out;
}

}  // namespace kronika::sim
