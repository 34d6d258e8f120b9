// ErrorCounts: how often each error code stood in the answers of each API. On one loop.
// The broker chooses the codes, so clients cannot make the map grow beyond them.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "proto/kafka/api_info.h"
#include "proto/kafka/errors.h"

namespace kronika::broker {

using ErrorCounts = std::map<std::pair<kafka::ApiKey, kafka::KafkaError>, std::uint64_t>;

}  // namespace kronika::broker
