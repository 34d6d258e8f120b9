// How many shards suit a host: the count of a new data directory, and the advice of `config check`.
//
// Main thread, before the broker starts.
#pragma once

#include <cstdint>
#include <string>

#include "config/options.h"

namespace kronika::cmd {

struct HostResources {
  std::uint32_t cores = 0;
  std::uint64_t memory_budget_bytes = 0;
  std::uint64_t journal_disk_free_bytes = 0;
  std::uint64_t descriptors = 0;
  std::string disk_problem = {};  // why its free space is not known
};

struct ShardChoice {
  std::uint32_t shards = 0;
  std::string reason;  // what limits it
};

// Reads files. A directory that is missing counts with the disk of its nearest parent.
HostResources MeasureHost(const config::Options& options);
// Reads files. The most that this start will run: a change of the number may be refused.
std::uint32_t ExpectedShards(const config::Options& options);
// Pure.
ShardChoice ChooseShards(const config::Options& options, const HostResources& host);

}  // namespace kronika::cmd
