// How much memory this process may use, and how the budget reaches the broker and its metrics.
//
// Main thread; reads files.
#pragma once

#include <cstdint>
#include "cmd/daemon/process/control_groups.h"
#include "config/memory_budget.h"

namespace kronika::broker {
struct BrokerConfig;
namespace admin {
class MetricsText;
}
}  // namespace kronika::broker

namespace kronika::cmd {

// In bytes: the machine's memory, and no more than the limit of its container or systemd unit.
std::uint64_t UsableMemory();
// The lowest limit of the process's control group and its ancestors, in version 1 or 2, where
// `memory.high` counts as well as `memory.max`; UINT64_MAX without one.
std::uint64_t ControlGroupMemory(const ControlFileReader& read);

// Sets the sizes of caches and buffers in `out`.
broker::BrokerConfig WithinBudget(const config::MemoryBudget& budget,
                                  const config::Options& options, broker::BrokerConfig out);
// How much the schema registry may store.
std::size_t SchemaBytesWithin(const config::MemoryBudget& budget);
void CollectMemoryBudget(broker::admin::MetricsText& out, const config::MemoryBudget& budget);

}  // namespace kronika::cmd
