// See presence.h.
#include "broker/balance/presence.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {

bool Presence::Observe(const metadata::Image& image, const std::vector<BrokerId>& live,
                       Instant now) {
  std::map<BrokerId, Seen> next;
  for (const BrokerId id : metadata::BalancedBrokers(image)) {
    const metadata::Broker& broker = *image.FindBroker(id);
    Seen& seen = next[id] = {broker.boot_epoch, broker.state, std::nullopt};
    const auto before = brokers_.find(id);
    if (std::ranges::contains(live, id)) {
      if (before != brokers_.end() && before->second.away_since)
        absences_.push_back({id, now - *before->second.away_since, now});
      continue;
    }
    const bool same = before != brokers_.end() && before->second.state == seen.state;
    seen.away_since = same ? before->second.away_since.value_or(now) : now;
  }
  std::erase_if(absences_,
                [now](const Absence& it) { return now - it.end > std::chrono::hours(6); });
  if (next == brokers_) return false;
  brokers_ = std::move(next);
  steady_since_ = now;
  return true;
}

void Presence::Tell(metadata::BalanceFacts& facts, Instant now) const {
  constexpr std::chrono::milliseconds kMs(1);
  facts.steady_ms = (now - steady_since_) / kMs;
  for (const auto& [id, seen] : brokers_) {
    if (seen.away_since) facts.away_ms[id] = (now - *seen.away_since) / kMs;
  }
  for (const Absence& each : absences_) {
    if (each.length / kMs >= facts.settings.balance_repair_after_ms)
      facts.returned.insert(each.broker);
  }
}

}  // namespace kronika::broker
