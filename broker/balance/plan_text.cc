// See plan_text.h.
#include "broker/balance/plan_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace kronika::broker {
namespace {

constexpr std::size_t kMovesListedMax = 100;  // of those under way, and of those planned

std::string IdsOf(const std::vector<BrokerId>& brokers) {
  std::string out;
  for (const BrokerId id : brokers) out += fmt::format("{}{}", out.empty() ? "" : ",", id.value);
  return out;
}

std::uint64_t BytesOf(const std::vector<metadata::PlannedMove>& moves) {
  std::uint64_t out = 0;
  for (const metadata::PlannedMove& move : moves) out += move.bytes;
  return out;
}

std::string MoveLines(const metadata::Image& image, std::string_view state,
                      std::span<const metadata::PlannedMove> moves) {
  std::string out;
  for (const auto& move : moves.first(std::min(moves.size(), kMovesListedMax))) {
    const metadata::PartitionRef place = image.FindGroup(move.group);
    out += fmt::format("move {} {} {} {} {} {} {}\n", place.topic->name, place.partition->number,
                       IdsOf(move.from), IdsOf(move.to), move.bytes, NameOf(move.reason), state);
  }
  return out;
}

std::string BrokerLines(const metadata::BalanceFacts& facts) {
  struct Load {
    std::uint64_t replicas = 0, learners = 0, leaders = 0, bytes = 0;
  };
  std::map<BrokerId, Load> loads;
  facts.image->topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    if (topic->hidden) return;
    for (const auto& partition : topic->partitions) {
      const auto bytes = facts.bytes.find(partition->group);
      ++loads[partition->members.voters.front().broker].leaders;
      for (const raft::ReplicaId learner : partition->members.learners)
        ++loads[learner.broker].learners;
      for (const raft::ReplicaId voter : partition->members.voters) {
        ++loads[voter.broker].replicas;
        if (bytes != facts.bytes.end()) loads[voter.broker].bytes += bytes->second;
      }
    }
  });
  std::string out;
  for (const BrokerId id : metadata::BalancedBrokers(*facts.image)) {
    const auto disk = facts.disks.find(id);
    const bool known = disk != facts.disks.end() && disk->second.total_bytes >= 100;
    const Load& load = loads[id];
    out += fmt::format(
        "broker {} {} {} {} {} {}\n", id.value, load.replicas, load.learners, load.leaders,
        load.bytes,
        known ? std::to_string(disk->second.used_bytes / (disk->second.total_bytes / 100)) : "-");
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

std::string ObstacleLines(const metadata::Image& image, const metadata::BalancePlan& plan) {
  std::string out;
  for (const auto& [why, groups] : plan.obstacles)
    out += fmt::format("obstacle {}\n", ObstacleText(image, why, groups));
  return out;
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

std::string PlanText(const metadata::BalanceFacts& facts, const metadata::BalancePlan& plan,
                     const CopyProgress& progress) {
  const metadata::Image& image = *facts.image;
  std::uint64_t left = BytesOf(plan.under_way);
  if (progress.bytes_left > 0) left = std::min(left, progress.bytes_left);
  left += BytesOf(plan.moves);
  std::string out = fmt::format("mode {}\nmoving {}\nplanned {}\npinned {}\nbytes_left {}\n",
                                NameOf(image.balance_mode), plan.under_way.size(),
                                plan.moves.size(), plan.pinned.size(), left);
  if (!plan.pinned.empty())
    out += fmt::format("pinned_topic {}\n", image.FindGroup(plan.pinned.front()).topic->name);
  if (!plan.under_way.empty() && progress.bytes_per_second > 0)
    out += fmt::format("seconds_left {}\n", left / progress.bytes_per_second + 1);
  if (!plan.waits.empty()) out += fmt::format("waits {}\n", plan.waits);
  return out + BrokerLines(facts) + MoveLines(image, "moving", plan.under_way) +
         MoveLines(image, "planned", plan.moves) + ObstacleLines(image, plan);
}

}  // namespace kronika::broker
