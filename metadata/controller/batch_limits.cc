// See batch_limits.h.
#include "metadata/controller/batch_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kronika::metadata {
namespace {

// Programs that know this metadata version mind their followers' journals.
constexpr std::uint32_t kVersionOfBatchLimits = 6;

}  // namespace

std::optional<Refusal> CheckBatchBytes(const ControllerView& view, std::uint64_t bytes,
                                       std::span<const BrokerId> brokers) {
  for (const BrokerId leader : brokers) {
    const auto version = view.known_versions.find(leader);
    const auto own = view.batch_bytes_max.find(leader);
    if (version == view.known_versions.end() || version->second >= kVersionOfBatchLimits ||
        own == view.batch_bytes_max.end())
      continue;
    for (const BrokerId follower : brokers) {
      const auto most = view.batch_bytes_max.find(follower);
      if (most == view.batch_bytes_max.end() || most->second >= std::min(bytes, own->second))
        continue;
      return Refusal{.code = RefusalCode::kInvalidConfig,
                     .text = fmt::format(
                         "Invalid value {} for configuration max.message.bytes: the journal of "
                         "broker {} accepts at most {} bytes, and broker {} runs an earlier "
                         "release that would send it larger batches: upgrade broker {} first",
                         bytes, follower.value, most->second, leader.value, leader.value)};
    }
  }
  return std::nullopt;
}

std::optional<Refusal> CheckBatchBytes(const ControllerView& view,
                                       std::span<const ConfigValue> configs,
                                       const std::vector<std::vector<BrokerId>>& replicas) {
  const auto set = std::ranges::find(configs, "max.message.bytes", &ConfigValue::name);
  if (set == configs.end()) return std::nullopt;
  std::set<BrokerId> distinct;
  for (const auto& each : replicas) distinct.insert(each.begin(), each.end());
  const std::vector<BrokerId> brokers(distinct.begin(), distinct.end());
  return CheckBatchBytes(view, static_cast<std::uint64_t>(ConfigAsInt(set->value)), brokers);
}

}  // namespace kronika::metadata
