// ActiveProducer: what a replica knows of one idempotent producer, as clients are told. A value.
#pragma once

#include <cstdint>

namespace kronika::broker {

struct ActiveProducer {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::int32_t last_sequence = -1;
  std::int64_t last_timestamp_ms = -1;  // the largest of its last batch or marker
  std::int32_t coordinator_epoch = -1;
  std::int64_t transaction_first_offset = -1;  // of an open one
};

}  // namespace kronika::broker
