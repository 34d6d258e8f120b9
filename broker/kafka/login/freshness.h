// Whether a broker knows users and rights well enough to let somebody in (safety rule C12).
#pragma once

#include <optional>

#include "broker/membership/freshness.h"

namespace kronika::broker {

// `age` is Broker::MetadataAge(): nothing until the image has caught up once since the start.
inline bool IsFreshEnough(std::optional<Duration> age) {
  return age.has_value() && *age < Freshness::kAgeMax;
}

}  // namespace kronika::broker
