// StateRequest: what an operator asks for with `kronika broker drain`, `undrain` and
// `decommission`. A plain value.
#pragma once

#include <cstdint>

#include "base/ids.h"
#include "metadata/controller/broker_states.h"

namespace kronika::broker {

struct StateRequest {
  BrokerId broker = kNoBroker;
  metadata::StateChange change = metadata::StateChange::kDrain;
  std::uint32_t offline_accepted = 0;  // partitions that may have no majority while it is off
  bool operator==(const StateRequest&) const = default;
};

}  // namespace kronika::broker
