// ReplacementRequest: what an operator asks for with `kronika broker replace`. A plain value.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace kronika::broker {

struct ReplacementRequest {
  BrokerId broker = kNoBroker;
  Uuid directory;                     // that takes the place of the broker's present one
  std::uint32_t losses_accepted = 0;  // partitions that may end with the present one
  bool operator==(const ReplacementRequest&) const = default;
};

}  // namespace kronika::broker
