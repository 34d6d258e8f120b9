// See presence.h.
#include "broker/balance/presence.h"

#include <utility>

#include "base/contains.h"

namespace kronika::broker {

bool Presence::Observe(const metadata::Image& image, const std::vector<BrokerId>& live,
                       Instant now) {
  std::map<BrokerId, Seen> next;
  for (const BrokerId id : metadata::BalancedBrokers(image)) {
    const metadata::Broker& broker = *image.FindBroker(id);
    Seen& seen = next[id] = {broker.boot_epoch, broker.state, std::nullopt};
    if (Contains(live, id)) continue;
    const auto before = brokers_.find(id);
    const bool same = before != brokers_.end() && before->second.state == seen.state;
    seen.away_since = same ? before->second.away_since.value_or(now) : now;
  }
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
}

}  // namespace kronika::broker
