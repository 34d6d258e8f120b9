// See memory_budget.h.
#include "config/memory_budget.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "metadata/configs/broker_configs.h"

namespace kronika::config {
namespace {

constexpr auto kRequestsConfig = "queued.max.request.bytes";
constexpr auto kCompactionConfig = "log.cleaner.dedupe.buffer.size";
constexpr std::uint64_t kReservedBytesMin = 64 << 20;
// Fetches alone grow further, once all parts have their usual sizes.
constexpr std::uint64_t kFetchesBytesMax = 1 << 30;

struct BudgetPart {
  std::uint64_t MemoryBudget::* bytes = nullptr;
  std::uint64_t usual_mib = 256;
  std::uint64_t min_mib = 16;
  std::uint64_t set_bytes = 0;  // by its own key
};

std::vector<BudgetPart> BudgetPartsOf(const Options& options) {
  const auto settings = metadata::ResolveBrokerSettings(options.broker_defaults);
  const auto if_set = [&](const char* name, auto bytes) {
    return options.broker_defaults.contains(name) ? static_cast<std::uint64_t>(bytes) : 0;
  };
  std::vector<BudgetPart> out = {
      {.bytes = &MemoryBudget::fetches, .usual_mib = 512, .min_mib = 32},
      {.bytes = &MemoryBudget::requests,
       .set_bytes = if_set(kRequestsConfig, settings.request_memory_bytes_max)},
      {.bytes = &MemoryBudget::tail_cache, .set_bytes = options.tail_cache_bytes},
      {.bytes = &MemoryBudget::follower_cache},
      {.bytes = &MemoryBudget::share_reads},
      {.bytes = &MemoryBudget::compaction,
       .usual_mib = 128,
       .min_mib = 8,
       .set_bytes = if_set(kCompactionConfig, settings.cleaner_map_bytes)}};
  if (!options.storage.configured()) return out;
  out.push_back({.bytes = &MemoryBudget::storage_cache,
                 .min_mib = 32,
                 .set_bytes = options.storage_cache_bytes});
  out.push_back({.bytes = &MemoryBudget::uploads, .min_mib = 64});  // one extent
  return out;
}

}  // namespace

MemoryBudget DivideMemory(const Options& options, std::uint64_t usable_bytes) {
  MemoryBudget out{.total = options.memory_budget_bytes};
  if (out.total == 0) out.total = usable_bytes / 4 * 3;
  const std::uint64_t for_parts =
      out.total - std::min(out.total, std::max(out.total / 4, kReservedBytesMin));
  const std::vector<BudgetPart> parts = BudgetPartsOf(options);
  std::uint64_t left = for_parts, wanted_mib = 0, sum = 0;
  for (const BudgetPart& part : parts) {
    left -= std::min(left, part.set_bytes);
    if (part.set_bytes == 0) wanted_mib += part.usual_mib;
  }
  for (const BudgetPart& part : parts) {
    const std::uint64_t mib =
        (left >> 20) * part.usual_mib / std::max<std::uint64_t>(wanted_mib, 1);
    out.*part.bytes =
        part.set_bytes > 0 ? part.set_bytes : std::clamp(mib, part.min_mib, part.usual_mib) << 20;
    sum += out.*part.bytes;
  }
  const std::uint64_t spare =
      std::min(for_parts - std::min(for_parts, sum), kFetchesBytesMax - out.fetches);
  out.fetches += spare;
  sum += spare;
  out.reserved = out.total - std::min(out.total, sum);
  if (out.total > usable_bytes) {
    out.warning = fmt::format(
        "memory_budget_bytes is {} MiB, but the container or machine has {} MiB; lower the budget",
        out.total >> 20, usable_bytes >> 20);
  } else if (out.reserved < kReservedBytesMin) {
    out.warning = fmt::format(
        "caches and buffers may take {} MiB, but the memory budget is {} MiB; raise "
        "memory_budget_bytes or the memory limit, or lower the sizes in the node configuration "
        "file",
        (sum + kReservedBytesMin) >> 20, out.total >> 20);
  }
  return out;
}

metadata::ConfigMap BrokerDefaultsWithin(const MemoryBudget& budget, const Options& options) {
  metadata::ConfigMap out = options.broker_defaults;
  const auto settings = metadata::ResolveBrokerSettings(out);
  if (std::cmp_less(budget.requests, settings.request_memory_bytes_max))
    out[kRequestsConfig] = std::to_string(budget.requests);
  if (std::cmp_less(budget.compaction, settings.cleaner_map_bytes))
    out[kCompactionConfig] = std::to_string(budget.compaction);
  return out;
}

}  // namespace kronika::config
