// See disk_balancer.h.
#include "broker/replicas/dirs/disk_balancer.h"

#include <algorithm>

#include "base/plural.h"
#include "base/steps.h"
#include "broker/partition/machine/replica_machine.h"
#include "broker/replicas/replicas.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

// Long enough for the room of the last moves' originals to show.
constexpr Duration kCheckPauseMin = std::chrono::seconds(3);
constexpr Duration kCheckPauseMax = std::chrono::seconds(30);
constexpr std::size_t kMovesPerShardMax = 1000;

using Candidates = std::vector<SizedReplica>;

void FindCandidates(Replicas& replicas, const Evening& plan, Callback<Candidates> done) {
  auto step = [&replicas, plan, from = GroupId(), found = Candidates(),
               done = std::move(done)]() mutable {
    for (std::size_t work = 0; work < LogWalk::kPerStep; ++work) {
      const std::optional<WalkedReplica> next = replicas.WalkFrom(from);
      if (!next) {
        SortLargestFirst(found);
        found.resize(std::min(found.size(), kMovesPerShardMax));
        done(std::move(found));
        return true;
      }
      from = GroupId{next->group.value + 1};
      // A hidden topic takes room like any other.
      ReplicaMachine& machine = *replicas.FindMachine(next->group);
      ReplicaLog& log = machine.log();
      if (!log.is_open() || log.data_dir() != plan.from || machine.replica().Place().move) continue;
      // Internal topics stay in the one directory that is never offline.
      if (plan.from == kFirstDataDir && machine.kept_state() != nullptr) continue;
      work += log.segment_count();
      if (log.bytes() <= plan.bytes) found.push_back({next->group, log.bytes()});
    }
    return false;
  };
  RunInSteps(replicas.scope(), "choosing replicas for another disk", std::move(step));
}

std::vector<DirFill> FillsOf(const DataDirs& dirs, const metadata::Image& image, BrokerId self) {
  std::vector<DirFill> out;
  for (const DataDirReport& each : dirs.Report(image, self)) {
    if (each.total_bytes < 0) continue;
    out.push_back({.dir = each.id,
                   .file_system = each.file_system,
                   .total_bytes = static_cast<std::uint64_t>(each.total_bytes),
                   .usable_bytes = static_cast<std::uint64_t>(each.usable_bytes),
                   .has_replicas = each.replicas > 0,
                   .is_cordoned = each.is_cordoned});
  }
  return out;
}

}  // namespace

void DiskBalancer::CheckLater() {
  const std::chrono::milliseconds settle(
      metadata::NumberInForce(*environment_.image(), environment_.self, "balance.settle.ms",
                              environment_.settings.balance_settle_ms));
  const Duration pause = std::min<std::chrono::milliseconds>(settle / 10, std::chrono::hours(1));
  scope_.RunAfter(std::clamp(pause, kCheckPauseMin, kCheckPauseMax), [this] { Check(); });
}

void DiskBalancer::Check() {
  const metadata::ImagePtr image = environment_.image();
  const bool is_on = image->balance_mode == metadata::BalanceMode::kFull;
  const bool has_moves = environment_.has_moves();
  if (std::exchange(had_moves_, has_moves) || has_moves || !is_on) return CheckLater();
  TryPlans(PlanEvening(FillsOf(environment_.dirs, *image, environment_.self)));
}

void DiskBalancer::TryPlans(std::vector<Evening> plans) {
  if (plans.empty()) return CheckLater();
  const Evening plan = plans.front();
  plans.erase(plans.begin());
  auto choose = [this, plan, plans](const std::vector<Result<Candidates>>& answers) {
    Candidates all;
    for (const Result<Candidates>& answer : answers) {
      if (answer) all.insert(all.end(), answer->begin(), answer->end());
    }
    const std::vector<GroupId> chosen = ChooseReplicas(std::move(all), plan);
    chosen.empty() ? TryPlans(plans) : StartMoves(plan, chosen);
  };
  environment_.shards.AskAll<Candidates>(
      [plan](Replicas& replicas, Callback<Candidates> answer) {
        FindCandidates(replicas, plan, std::move(answer));
      },
      scope_.Guard(std::move(choose)));
}

void DiskBalancer::StartMoves(const Evening& plan, const std::vector<GroupId>& groups) {
  const DataDirSpecs& specs = environment_.dirs.specs();
  environment_.log.Info("moving {} from {} to {}, which has more room",
                        Plural(groups.size(), "replica"), specs[plan.from].path,
                        specs[plan.to].path);
  environment_.shards.SendAll([groups, to = plan.to](Replicas& replicas) {
    for (const GroupId group : groups) {
      Replica* replica = replicas.FindGroup(group);
      // An operator's move comes first. One that is refused is planned again.
      if (replica != nullptr && !replica->Place().move) replica->MoveTo(to);
    }
  });
  had_moves_ = true;
  CheckLater();
}

}  // namespace kronika::broker
