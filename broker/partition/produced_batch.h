// Whether a producer's batch may enter a topic's log: its bytes and its records, checked in Kafka's
// order.
//
// Pure. One CRC and one pass over the records; nothing is copied. What a producer sent before is
// producer_state.h's business.
#pragma once

#include <cstdint>
#include <expected>

#include "base/buffer.h"
#include "broker/partition/partition.h"
#include "metadata/configs/topic_configs.h"
#include "wal/record_batch.h"

namespace kronika::broker {

struct ProducedBatch {
  wal::BatchHeader header;   // with the largest timestamp that its records really have
  bool misnumbered = false;  // its records' offset deltas have to be assigned anew, as Kafka does
};

// `now_ms` is the wall clock that most brokers agree on.
std::expected<ProducedBatch, AppendResult> CheckProducedBatch(
    const AppendRequest& request, const metadata::TopicSettings& settings, std::int64_t now_ms);

}  // namespace kronika::broker
