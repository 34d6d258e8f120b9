// See shard_count.h.
#include "cmd/daemon/shard_count.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <bit>
#include <filesystem>
#include <utility>

#include "base/check.h"
#include "cmd/daemon/memory.h"
#include "cmd/daemon/process/cores.h"
#include "config/memory_budget.h"
#include "raft/wire/links.h"
#include "wal/journal/journal_files.h"

namespace kronika::cmd {
namespace {

// With fewer cores, the further syncs and frames cost more than the threads gain.
constexpr std::uint32_t kShardedCoresMin = 8;
// Each brings a network thread, and every network thread talks to every shard.
constexpr std::uint64_t kChosenShardsMax = 16;
// Four times what a shard's uncommitted entries and buffers may take, as a quarter is reserved.
constexpr std::uint64_t kBudgetPerShard = 512 << 20;
constexpr std::uint64_t kDiskPerJournalByte = 20;
constexpr std::uint64_t kDescriptorsPerShard = 2048;

Result<std::uint64_t> FreeBytesNear(const std::string& directory) {
  std::error_code error;
  auto path = std::filesystem::absolute(directory, error);
  while (path.has_relative_path() && !std::filesystem::exists(path, error))
    path = path.parent_path();
  const auto space = std::filesystem::space(path, error);
  if (!error) return space.available;
  return Fail(ErrorCode::kIo,
              fmt::format("the free space in {} is not known: {}", path.string(), error.message()));
}

}  // namespace

HostResources MeasureHost(const config::Options& options) {
  rlimit descriptors = {};
  const int failed = ::getrlimit(RLIMIT_NOFILE, &descriptors);
  KRONIKA_CHECK(failed == 0, "it fails only for invalid arguments");
  const std::string& journal_dir = options.journal_device.dir;
  const auto free_bytes = FreeBytesNear(journal_dir.empty() ? options.data_dir : journal_dir);
  return {.cores = options.reserved_cores > 0 ? std::min(options.reserved_cores, UsableCores())
                                              : UsableCores(),
          .memory_budget_bytes = config::DivideMemory(options, UsableMemory()).total,
          .journal_disk_free_bytes = free_bytes.value_or(0),
          .descriptors = descriptors.rlim_max,
          .disk_problem = free_bytes ? "" : free_bytes.error().text};
}

std::uint32_t ExpectedShards(const config::Options& options) {
  const std::string& journal_dir = options.journal_device.dir;
  const std::filesystem::path root = journal_dir.empty() ? options.data_dir : journal_dir;
  std::optional<std::uint32_t> present;
  std::error_code error;  // the start reports it later
  for (std::filesystem::directory_iterator at(root / wal::JournalOptions().folder, error), end;
       at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    const auto folder = wal::ParseJournalFolderName(name);
    if (folder ? folder->shard <= raft::kSlots : wal::ParseJournalFileName(name).has_value())
      present = std::max(present.value_or(0), folder ? folder->shard : 0);
  }
  if (present || options.shards) return std::max(present.value_or(0), options.shards.value_or(0));
  return ChooseShards(options, MeasureHost(options)).shards;
}

ShardChoice ChooseShards(const config::Options& options, const HostResources& host) {
  if (options.peer_transport != config::PeerTransport::kSockets)
    return {0, "peer_transport is not 'sockets'"};
  if (!host.disk_problem.empty()) return {0, host.disk_problem};
  const std::uint64_t journal_bytes = options.journal_files * options.journal_file_bytes;
  // A device of the journals' own may be filled by them.
  const std::uint64_t disk_per_shard =
      journal_bytes * (options.journal_device.dir.empty() ? kDiskPerJournalByte : 2);
  const std::pair<std::uint64_t, std::string> limits[] = {
      {host.cores < kShardedCoresMin ? 0
                                     : std::min<std::uint64_t>(host.cores / 2, kChosenShardsMax),
       fmt::format("it may use {} cores", host.cores)},
      {host.memory_budget_bytes / kBudgetPerShard,
       fmt::format("its memory budget is {} MiB", host.memory_budget_bytes >> 20)},
      {host.journal_disk_free_bytes / disk_per_shard,
       fmt::format("the journal's disk has {} MiB free", host.journal_disk_free_bytes >> 20)},
      {host.descriptors / kDescriptorsPerShard,
       fmt::format("its open file limit is {}", host.descriptors)}};
  const auto& [most, reason] =
      *std::ranges::min_element(limits, {}, [](const auto& limit) { return limit.first; });
  return {most < 2 ? 0 : static_cast<std::uint32_t>(std::bit_floor(most)), reason};
}

}  // namespace kronika::cmd
