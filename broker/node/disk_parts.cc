// See disk_parts.h.
#include "broker/node/disk_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/plural.h"

namespace kronika::broker {
namespace {

OfflineReplicas FirstOffline(const OfflineReplicas& all, GroupId from) {
  OfflineReplicas out;
  for (auto at = all.lower_bound(from); at != all.end() && out.size() < OfflineRepairs::kPerCheck;
       ++at)
    out.insert(out.end(), *at);
  return out;
}

void AskForOffline(const Sharded<Shard>& shards, GroupId from, Callback<OfflineReplicas> done) {
  shards.AskAll<OfflineReplicas>(
      [from](Shard& shard, Callback<OfflineReplicas> answer) {
        answer(FirstOffline(shard.replicas().fences().offline(), from));
      },
      [done = std::move(done)](std::vector<Result<OfflineReplicas>> answers) mutable {
        OfflineReplicas all;
        for (Result<OfflineReplicas>& answer : answers) {
          if (answer) all.merge(*answer);
        }
        done(FirstOffline(all, GroupId()));
      });
}

MoveCounters SumOfMoves(const Shards& shards) {
  MoveCounters sum;
  for (const ShardStatus& status : shards.statuses()) {
    sum.wanted += status.moves.wanted;
    sum.stalled += status.moves.stalled;
    sum.completed += status.moves.completed;
    sum.given_up += status.moves.given_up;
  }
  return sum;
}

}  // namespace

DiskParts::DiskParts(Environment environment) : environment_(std::move(environment)) {
  const RepairEnvironment& cluster = environment_.repairs;
  const DataDirSpecs& specs = environment_.dirs.specs();
  const Shards& shards = environment_.shards;
  const auto has_moves = [&shards] {
    const MoveCounters moves = SumOfMoves(shards);
    return moves.wanted > moves.stalled;
  };
  if (std::ranges::count_if(specs, &DataDirSpec::is_online) > 1) {
    balancer_.emplace(
        DiskBalancer::Environment{environment_.balancing, cluster.log, environment_.dirs,
                                  shards.all().To<Replicas>(std::mem_fn(&Shard::replicas)),
                                  cluster.image, has_moves, cluster.self, environment_.settings});
  }
  const std::vector<std::size_t> replicas = environment_.dirs.CountReplicas();
  for (DataDirId dir = 0; dir < specs.size() && !repairs_; ++dir) {
    if (specs[dir].is_online() || replicas[dir] == 0) continue;
    repairs_.emplace(OfflineRepairs::Environment{
        cluster, std::bind_front(AskForOffline, std::cref(shards.all())),
        [this] { return UsableForNewReplicas(); }, *environment_.dirs.placements(),
        environment_.settings});
  }
  for (const std::string& line : DescribeOffline()) cluster.log.Error("{}", line);
}

std::vector<DataDirReport> DiskParts::Report() const {
  return environment_.dirs.Report(*environment_.repairs.image(), environment_.repairs.self);
}

std::map<DataDirId, std::uint64_t> DiskParts::UsableForNewReplicas() const {
  std::set<DataDirId> file_systems;
  std::map<DataDirId, std::uint64_t> out;
  for (const DataDirReport& each : Report()) {
    if (each.usable_bytes > 0 && !each.is_cordoned && file_systems.insert(each.file_system).second)
      out[each.id] = static_cast<std::uint64_t>(each.usable_bytes);
  }
  return out;
}

std::vector<std::string> DiskParts::DescribeOffline() const {
  std::vector<std::string> out;
  for (const DataDirReport& each : Report()) {
    if (each.is_online) continue;
    std::string& line = out.emplace_back(
        fmt::format("broker {}'s data directory {} is offline: {}", environment_.repairs.self.value,
                    each.path, environment_.dirs.specs()[each.id].offline_because));
    if (each.replicas == 0 || !repairs_) continue;
    line += fmt::format(". It has {}; {}", Plural(each.replicas, "replica"),
                        repairs_->DescribeOutlook(each.id));
  }
  return out;
}

// With one directory, the broker's own fitness says it.
std::vector<std::string> DiskParts::DescribeLow() const {
  std::vector<std::string> out;
  for (const DataDirReport& each : Report()) {
    if (environment_.dirs.placements() == nullptr || each.usable_bytes != 0) continue;
    if (!CountsForBroker(each.id, each.replicas)) continue;
    out.push_back(fmt::format(
        "broker {}'s data directory {} is short of room; free or add disk space there, or move "
        "replicas to another directory, as the balance mode full does",
        environment_.repairs.self.value, each.path));
  }
  return out;
}

std::vector<std::string> DiskParts::DescribeWaitingSnapshots() const {
  std::vector<std::string> out;
  for (const DataDirReport& each : Report()) {
    const std::uint64_t bytes = environment_.dirs.states()[each.id].snapshot_room().WaitingBytes();
    if (bytes == 0) continue;
    out.push_back(fmt::format(
        "a replica on broker {} cannot catch up, because {} has no room for its snapshot of {} "
        "MiB; free or add disk space there, or move replicas elsewhere",
        environment_.repairs.self.value, each.path, (bytes >> 20) + 1));
  }
  return out;
}

void DiskParts::Collect(admin::MetricsText& out) const {
  using admin::MetricType;
  const DataDirs& dirs = environment_.dirs;
  std::vector<DataDirReport> reports = Report();
  if (dirs.placements() == nullptr)
    reports.front().replicas = environment_.shards.Sum(&ShardStatus::replicas);
  const auto gauge = [&](const char* name, const char* help, const auto& value_of) {
    out.Family({name, MetricType::kGauge, help});
    for (const DataDirReport& each : reports) {
      const auto& space = dirs.states()[each.id].space();
      out.Sample({{"path", each.path}},
                 static_cast<double>(value_of(each, space.value_or(SpaceInfo()))));
    }
  };
  gauge("kronika_data_dir_online", "1 while a data directory is online.",
        [](const DataDirReport& each, const SpaceInfo&) { return each.is_online; });
  gauge("kronika_data_dir_replicas", "Replicas in a data directory.",
        [](const DataDirReport& each, const SpaceInfo&) { return each.replicas; });
  gauge("kronika_data_dir_total_bytes", "Size of a data directory's disk; 0 while it is offline.",
        [](const DataDirReport&, const SpaceInfo& space) { return space.total_bytes; });
  gauge("kronika_data_dir_free_bytes", "Disk space available in a data directory.",
        [](const DataDirReport&, const SpaceInfo& space) { return space.free_bytes; });
  gauge("kronika_data_dir_low", "1 while a data directory has less room than its reserve.",
        [&](const DataDirReport& each, const SpaceInfo&) { return dirs.states()[each.id].low(); });
  const MoveCounters moves = SumOfMoves(environment_.shards);
  out.Gauge("kronika_data_dir_moves_pending", moves.wanted,
            "Moves of replicas between data directories that are under way or waiting.");
  out.Family({"kronika_data_dir_moves_total", MetricType::kCounter,
              "Moves of replicas between data directories that have ended, by outcome."});
  out.Sample({{"outcome", "completed"}}, static_cast<double>(moves.completed));
  out.Sample({{"outcome", "given_up"}}, static_cast<double>(moves.given_up));
}

std::shared_ptr<Placements> PlacementsFor(const DataDirSpecs& specs) {
  return specs.size() > 1 ? std::make_shared<Placements>(specs) : nullptr;
}

}  // namespace kronika::broker
