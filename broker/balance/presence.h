// Presence: since when each broker is away, and since when nothing has changed about the brokers.
//
// Pure: time is passed in. A new controller begins with a new one, so both times err on the side of
// waiting.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/loop.h"
#include "metadata/balance/plan.h"

namespace kronika::broker {

class Presence {
 public:
  // Whether a broker came, went, restarted or changed its state since the last call.
  bool Observe(const metadata::Image& image, const std::vector<BrokerId>& live, Instant now);
  // Fills in `away_ms` and `steady_ms`.
  void Tell(metadata::BalanceFacts& facts, Instant now) const;

 private:
  struct Seen {
    std::uint64_t boot_epoch = 0;
    metadata::BrokerState state = metadata::BrokerState::kServing;
    std::optional<Instant> away_since;
    bool operator==(const Seen&) const = default;
  };
  struct Absence {
    BrokerId broker;
    Duration length;
    Instant end;
  };
  std::vector<Absence> absences_;  // that have ended in the last hours
  std::map<BrokerId, Seen> brokers_;
  Instant steady_since_;
};

}  // namespace kronika::broker
