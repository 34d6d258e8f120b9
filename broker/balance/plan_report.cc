// See plan_report.h.
#include "broker/balance/plan_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace kronika::broker {
namespace {

constexpr std::size_t kMovesListedMax = 100;  // of those under way, and of those planned

std::uint64_t BytesOf(const std::vector<metadata::PlannedMove>& moves) {
  std::uint64_t out = 0;
  for (const metadata::PlannedMove& move : moves) out += move.bytes;
  return out;
}

void AddMoves(const metadata::Image& image, const char* state,
              std::span<const metadata::PlannedMove> moves, api::BalancePlan& out) {
  for (const auto& move : moves.first(std::min(moves.size(), kMovesListedMax))) {
    const metadata::PartitionRef place = image.FindGroup(move.group);
    out.moves.push_back({place.topic->name, place.partition->number, move.from, move.to, move.bytes,
                         std::string(NameOf(move.reason)), state});
  }
}

std::vector<api::BrokerLoad> BrokerLoadsOf(const metadata::BalanceFacts& facts) {
  std::map<BrokerId, api::BrokerLoad> loads;
  facts.image->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    if (topic->hidden) return;
    for (const auto& partition : topic->partitions) {
      const auto bytes = facts.bytes.find(partition->group);
      ++loads[partition->members.voters.front().broker].preferred_leaders;
      for (const raft::ReplicaId learner : partition->members.learners)
        ++loads[learner.broker].learners;
      for (const raft::ReplicaId voter : partition->members.voters) {
        ++loads[voter.broker].replicas;
        if (bytes != facts.bytes.end()) loads[voter.broker].bytes += bytes->second;
      }
    }
  });
  std::vector<api::BrokerLoad> out;
  for (const BrokerId id : metadata::BalancedBrokers(*facts.image)) {
    api::BrokerLoad& load = out.emplace_back(loads[id]);
    load.broker = id;
    const auto disk = facts.disks.find(id);
    if (disk != facts.disks.end() && disk->second.total_bytes >= 100)
      load.disk_percent = disk->second.used_bytes / (disk->second.total_bytes / 100);
  }
  return out;
}

std::string ObstacleText(const metadata::Image& image, const std::string& why,
                         const std::vector<GroupId>& groups) {
  if (groups.empty()) return why;
  const metadata::PartitionRef first = image.FindGroup(groups.front());
  return fmt::format("{} ({}-{}{})", why, first.topic->name, first.partition->number,
                     groups.size() > 1 ? fmt::format(" and {} more", groups.size() - 1) : "");
}

}  // namespace

std::vector<BalanceWarning> WarningsOf(const metadata::BalanceFacts& facts,
                                       const metadata::BalancePlan& plan) {
  constexpr int kOfOneKindMax = 5;
  std::vector<BalanceWarning> out;
  if (facts.image->balance_mode == metadata::BalanceMode::kOff) return out;
  for (const auto& [why, kind] : plan.warnings) {
    if (std::ranges::count(out, kind, &BalanceWarning::kind) >= kOfOneKindMax) continue;
    out.push_back({kind, ObstacleText(*facts.image, why, plan.obstacles.at(why)) +
                             "; see `kronika cluster balance`"});
  }
  return out;
}

api::BalancePlan ReportOf(const metadata::BalanceFacts& facts, const metadata::BalancePlan& plan,
                          const CopyProgress& progress) {
  const metadata::Image& image = *facts.image;
  std::uint64_t left = BytesOf(plan.under_way);
  if (progress.bytes_left > 0) left = std::min(left, progress.bytes_left);
  left += BytesOf(plan.moves);
  api::BalancePlan out{.mode = std::string(NameOf(image.balance_mode)),
                       .moving = plan.under_way.size(),
                       .planned = plan.moves.size(),
                       .pinned = plan.pinned.size(),
                       .bytes_left = left,
                       .brokers = BrokerLoadsOf(facts)};
  if (!plan.pinned.empty()) out.pinned_topic = image.FindGroup(plan.pinned.front()).topic->name;
  if (!plan.under_way.empty() && progress.bytes_per_second > 0)
    out.seconds_left = left / progress.bytes_per_second + 1;
  if (!plan.waits.empty()) out.waits = plan.waits;
  AddMoves(image, "moving", plan.under_way, out);
  AddMoves(image, "planned", plan.moves, out);
  for (const auto& [why, groups] : plan.obstacles)
    out.obstacles.push_back(ObstacleText(image, why, groups));
  return out;
}

}  // namespace kronika::broker
