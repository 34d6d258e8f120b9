// See memory.h.
#include "cmd/daemon/memory.h"

#include <unistd.h>

#include <algorithm>

#include "base/text/parse_number.h"
#include "broker/model/metrics.h"
#include "broker/node/broker.h"

namespace kronika::cmd {

std::uint64_t UsableMemory() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(machine, ControlGroupMemory(ReadControlFile));
}

std::uint64_t ControlGroupMemory(const ControlFileReader& read) {
  std::uint64_t out = UINT64_MAX;
  const auto lower_to = [&](const std::string& path) {
    const std::string text = read(path);
    out = std::min(out, ParseWhole<std::uint64_t>(text.substr(0, text.find('\n'))).value_or(out));
  };
  for (const auto& [directory, is_unified] : ListControlGroups(read, "memory")) {
    lower_to(directory + (is_unified ? "/memory.max" : "/memory.limit_in_bytes"));
    // Above this one the kernel throttles the process instead of killing it.
    if (is_unified) lower_to(directory + "/memory.high");
  }
  return out;
}

void CollectMemoryBudget(broker::admin::MetricsText& out, const config::MemoryBudget& budget) {
  out.Family({"kronika_memory_budget_bytes", broker::admin::MetricType::kGauge,
              "Memory budget of each component, as assigned at startup."});
  const std::pair<std::string_view, std::uint64_t> parts[] = {
      {"fetches", budget.fetches},
      {"requests", budget.requests},
      {"tail_cache", budget.tail_cache},
      {"follower_cache", budget.follower_cache},
      {"share_reads", budget.share_reads},
      {"compaction", budget.compaction},
      {"storage_cache", budget.storage_cache},
      {"uploads", budget.uploads},
      {"reserved", budget.reserved}};
  for (const auto& [name, bytes] : parts) out.Sample({{"part", name}}, static_cast<double>(bytes));
}

std::size_t SchemaBytesWithin(const config::MemoryBudget& budget) {
  return std::clamp<std::uint64_t>(budget.reserved / 4, 16 << 20, 256 << 20);
}

broker::BrokerConfig WithinBudget(const config::MemoryBudget& budget,
                                  const config::Options& options, broker::BrokerConfig out) {
  out.broker_defaults = config::BrokerDefaultsWithin(budget, options);
  out.fetch_memory_bytes = budget.fetches;
  out.tail_cache_bytes = budget.tail_cache;
  out.groups.raft.tail_bytes_max = budget.follower_cache / 256;  // see GroupManager::TailBytes()
  out.share_read_bytes = budget.share_reads;
  out.storage_cache_bytes = budget.storage_cache;
  out.upload_bytes = budget.uploads;
  out.uncommitted_memory_bytes = budget.reserved / 2;
  out.mirror_memory_bytes = std::clamp<std::uint64_t>(budget.reserved / 4, 8 << 20, 128 << 20);
  out.telemetry_memory_bytes = std::clamp<std::uint64_t>(budget.reserved / 8, 4 << 20, 128 << 20);
  out.group_memory_bytes = std::max<std::uint64_t>(budget.total / 4, 256 << 20);
  // Clients are not served during a replay, so it takes what their parts leave unused.
  out.journal.replay_memory_bytes = budget.total / 3;
  out.journal.checkpoint_entries = budget.total / 2 / wal::JournalOptions::kReplayedEntryBytes;
  out.memory_warning = budget.warning;
  return out;
}

}  // namespace kronika::cmd
