// Divides a broker's memory budget among its large parts (docs/decisions/0060). Pure.
//
// 1. A part whose own key is set has that size, and the others share what is left.
// 2. They shrink in proportion, down to a minimum, and never grow beyond their usual sizes.
// 3. A quarter is reserved for replication in flight, checkpoints and snapshots.
#pragma once

#include <cstdint>
#include <string>

#include "config/options.h"

namespace kronika::config {

// In bytes.
struct MemoryBudget {
  std::uint64_t total = 0;
  std::uint64_t fetches = 0;
  std::uint64_t requests = 0;
  std::uint64_t tail_cache = 0;
  std::uint64_t follower_cache = 0;  // applied entries, for followers that lag a little
  std::uint64_t share_reads = 0;
  std::uint64_t compaction = 0;
  std::uint64_t storage_cache = 0;  // this and the next are 0 without a bucket
  std::uint64_t uploads = 0;
  std::uint64_t reserved = 0;
  std::string warning = {};  // empty: the parts fit into the budget, and that into the memory
};

// `usable_bytes` is the limit of the container, or the memory of the machine.
MemoryBudget DivideMemory(const Options& options, std::uint64_t usable_bytes);
// `options.broker_defaults`, with the configs that the budget has lowered.
metadata::ConfigMap BrokerDefaultsWithin(const MemoryBudget& budget, const Options& options);

}  // namespace kronika::config
