// See emptying_plan.h.
#include "cmd/kronika/disks/emptying_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "base/text/normal_path.h"
#include "base/text/split.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {
namespace {

using client::DataDir;
using client::DataDirs;
using Shares = std::map<std::string, EmptyingPlan::Share>;

// Each replica weighs this much more than its records, so that empty ones are spread too.
constexpr double kReplicaWeightBytes = 1 << 20;
// For a broker that does not report its free space.
constexpr std::int64_t kAssumedRoomBytes = std::int64_t{1} << 60;

Shares EmptyShares(const DataDirs& dirs, const DataDir& source) {
  Shares out;
  for (const DataDir& dir : dirs) {
    if (dir.path == source.path || !dir.is_online || dir.is_cordoned || dir.is_low()) continue;
    const std::int64_t usable = dir.usable_bytes < 0 ? kAssumedRoomBytes : dir.usable_bytes;
    out[dir.path].room_bytes =
        std::max<std::int64_t>(1, usable - ContentsOf(dirs, dir).bytes_to_receive);
  }
  return out;
}

// The target that would have used the least of its room; end(): the replica fits into none.
Shares::iterator ChooseShare(Shares& shares, std::int64_t bytes) {
  auto best = shares.end();
  double least = 0;
  for (auto each = shares.begin(); each != shares.end(); ++each) {
    const EmptyingPlan::Share& share = each->second;
    if (share.bytes + bytes > share.room_bytes) continue;
    const double weight = static_cast<double>(share.bytes + bytes) +
                          static_cast<double>(share.replicas + 1) * kReplicaWeightBytes;
    const double used = weight / static_cast<double>(share.room_bytes);
    if (best != shares.end() && used >= least) continue;
    best = each;
    least = used;
  }
  return best;
}

std::string RoundedBytes(std::int64_t bytes) {
  return WithUnit(std::to_string(bytes));
}

Error NoTargetError(const DataDirs& dirs, const DataDir& source) {
  if (dirs.size() == 1) {
    return {ErrorCode::kUnavailable,
            "this is the broker's only data directory; add another, or move its replicas to other "
            "brokers with `kronika broker decommission`",
            source.path};
  }
  std::vector<std::string> others;
  for (const DataDir& dir : dirs) {
    if (dir.path == source.path) continue;
    const char* state = !dir.is_online ? "offline" : dir.is_low() ? "low on space" : "cordoned";
    others.push_back(fmt::format("{} is {}", dir.path, state));
  }
  return {ErrorCode::kUnavailable,
          fmt::format("no other directory can take its replicas: {}", fmt::join(others, ", ")),
          source.path};
}

Error NoRoomError(const Shares& shares, const DataDir& source, std::int64_t needed,
                  const client::PartitionName& partition) {
  std::int64_t room = 0;
  for (const auto& [path, share] : shares) room += share.room_bytes;
  const std::string cause =
      needed > room
          ? fmt::format("its replicas need {}, and the other directories have room for {}",
                        RoundedBytes(needed), RoundedBytes(room))
          : fmt::format("no other directory has room left for {}-{} ({})", partition.first,
                        partition.second, RoundedBytes(source.replicas.at(partition)));
  return {ErrorCode::kUnavailable,
          cause +
              "; free space, add a directory, or move partitions to other brokers with "
              "`kronika partition move`",
          source.path};
}

}  // namespace

DirContents ContentsOf(const DataDirs& dirs, const DataDir& dir) {
  DirContents out{.replicas = std::ssize(dir.replicas)};
  for (const auto& [name, bytes] : dir.replicas) {
    out.bytes += bytes;
    const DataDir* future = client::FindFutureDir(dirs, name);
    if (!future) continue;
    ++out.leaving;
    out.bytes_copied += std::min(bytes, future->incoming.at(name));
  }
  for (const auto& [name, copied] : dir.incoming) {
    if (const DataDir* current = client::FindCurrentDir(dirs, name))
      out.bytes_to_receive += std::max<std::int64_t>(0, current->replicas.at(name) - copied);
  }
  return out;
}

Result<const DataDir*> FindDirByPath(const DataDirs& dirs, std::string_view path) {
  std::vector<std::string_view> paths;
  for (const DataDir& dir : dirs) {
    if (IsSamePath(dir.path, path)) return &dir;
    paths.push_back(dir.path);
  }
  return Fail(ErrorCode::kNotFound,
              fmt::format("the broker has no data directory '{}'{}; it has {}", path,
                          path.starts_with('/') ? "" : " (the path must be absolute)",
                          fmt::join(paths, ", ")));
}

Result<EmptyingPlan> PlanEmptying(const DataDirs& dirs, const DataDir& source) {
  EmptyingPlan plan{.moves = {}, .cancellations = {}, .shares = EmptyShares(dirs, source)};
  for (const auto& [name, copied] : source.incoming) {
    if (const DataDir* current = client::FindCurrentDir(dirs, name))
      plan.cancellations[name] = current->path;
  }
  // The largest come first, while there is most choice.
  std::multimap<std::int64_t, const client::PartitionName*, std::greater<>> staying;
  std::int64_t needed = 0;
  for (const auto& [name, bytes] : source.replicas) {
    if (client::FindFutureDir(dirs, name)) continue;
    staying.emplace(bytes, &name);
    needed += bytes;
  }
  // Cordoning the only directory would cordon the broker, even if there is nothing to move.
  if (dirs.size() == 1 || (plan.shares.empty() && !staying.empty()))
    return std::unexpected(NoTargetError(dirs, source));
  for (const auto& [bytes, name] : staying) {
    const auto chosen = ChooseShare(plan.shares, bytes);
    if (chosen == plan.shares.end())
      return std::unexpected(NoRoomError(plan.shares, source, needed, *name));
    ++chosen->second.replicas;
    chosen->second.bytes += bytes;
    plan.moves[*name] = chosen->first;
  }
  return plan;
}

std::string ChangeCordons(const DataDirs& dirs, std::string_view value, std::string_view path,
                          bool cordoned) {
  std::vector<std::string_view> out;
  for (const DataDir& dir : dirs) {
    bool listed = value.empty() ? dir.is_cordoned : value == "*";
    for (const std::string_view each : SplitAt(value, ','))
      listed = listed || IsSamePath(each, dir.path);
    if (dir.path == path ? cordoned : listed) out.push_back(dir.path);
  }
  return fmt::format("{}", fmt::join(out, ","));
}

}  // namespace kronika::cmd
