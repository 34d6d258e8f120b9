// See throttled_repairs.h.
#include "metadata/balance/throttled_repairs.h"

#include <algorithm>

#include <fmt/format.h>

#include "metadata/configs/live_configs.h"
#include "metadata/controller/moves.h"

namespace kronika::metadata {
namespace {

// Empty: the broker has no such throttle.
std::string DescribeThrottle(const Image& image, BrokerId broker, std::string_view name,
                             std::int64_t node_file) {
  const std::int64_t rate = NumberInForce(image, broker, name, node_file);
  if (rate == kLongMax) return "";
  const auto set = DynamicBrokerConfig(image, broker, name);
  std::string lift = set ? fmt::format("--reset {}", name) : fmt::format("{}={}", name, kLongMax);
  if (set && set->source == ConfigSource::kDynamicBroker)
    lift = fmt::format("--broker {} {}", broker.value, lift);
  return fmt::format(
      "a repair is throttled to {} bytes per second; `kronika config set {}` removes the throttle, "
      "and `kronika config set {}=false` exempts all repairs",
      rate, lift, kRepairThrottledConfig);
}

}  // namespace

void WarnOfThrottledRepairs(Layout& layout) {
  const BalanceFacts& facts = layout.facts();
  const Image& image = *facts.image;
  std::map<BrokerId, std::string> sending, receiving;  // `sending` lacks those that exempt repairs
  for (const auto& [id, disk] : facts.disks) {
    receiving[id] =
        DescribeThrottle(image, id, kReceivingRate, facts.settings.move_bytes_received_per_second);
    if (SettingsInForce(image, id, facts.settings).balance_repair_throttled)
      sending[id] =
          DescribeThrottle(image, id, kSendingRate, facts.settings.move_bytes_sent_per_second);
  }
  for (const Layout::Item& item : layout.items()) {
    const GroupMembers& members = item.partition->members;
    if (item.bytes == 0 || !IsUnderRepair(members)) continue;
    std::set<std::string> lines;
    for (const raft::ReplicaId to : members.wish->voters) {
      if (std::ranges::contains(members.voters, to)) continue;
      for (const raft::ReplicaId from : members.voters) {  // any of them may lead
        if (from.broker != to.broker && sending.contains(from.broker))
          lines.insert({sending[from.broker], receiving[to.broker]});
      }
    }
    lines.erase("");
    for (const std::string& line : lines) layout.Warn(ObstacleKind::kThrottledRepair, line, item);
  }
}

}  // namespace kronika::metadata
