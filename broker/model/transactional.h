// What coordinators and handlers tell a partition about transactions. Values.
//
// Source: KIP-98; KIP-890 for the confirmation and the second version of the protocol.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>

#include "broker/model/kafka_error.h"

namespace kronika::broker {

struct ProducerAndEpoch {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::strong_ordering operator<=>(const ProducerAndEpoch&) const = default;
};

// The end of a transaction, as its coordinator decided it.
struct TransactionMarker {
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t coordinator_epoch = -1;
  bool commit = false;  // false: abort
  // The coordinator raised the producer's epoch for this marker.
  bool second_version = false;

  // Whether it ends a transaction of that epoch. The highest epoch cannot be raised.
  bool Ends(std::int16_t epoch) const {
    return epoch < producer_epoch ||
           (epoch == producer_epoch && (!second_version || epoch == INT16_MAX));
  }
};

using ConfirmationDone = std::move_only_function<void(KafkaError)>;
// Asks the producer's coordinator whether this partition is part of its ongoing transaction.
// The answer comes once and within a bounded time, possibly inside the call.
using AskCoordinator = std::function<void(ProducerAndEpoch, ConfirmationDone)>;

// Tells a read_committed consumer to drop the producer's batches from `first_offset` up to its next
// abort marker.
struct AbortedFrom {
  std::int64_t producer_id = -1;
  std::int64_t first_offset = -1;
  bool operator==(const AbortedFrom&) const = default;
};

}  // namespace kronika::broker
