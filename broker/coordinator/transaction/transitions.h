// The protocol's rules: what a call makes of a transactional id's state.
//
//   Empty, Complete* ─add─▶ Ongoing ─end, timeout, new producer─▶ Prepare* ─markers─▶ Complete*
//
// Pure functions. They are given no state that is decided(): calls wait until it is complete.
// Source: KIP-98, KIP-360, KIP-890. Decision 0031 lists where they differ from Kafka's coordinator.
#pragma once

#include <optional>

#include "broker/coordinator/transaction/calls.h"

namespace kronika::broker {

// No producer is given a higher epoch, so that one is left to fence it.
inline constexpr std::int16_t kLastProducerEpoch = INT16_MAX - 1;
// Of one transaction's partitions in its record. A batch may hold them twice.
inline constexpr std::size_t kTransactionBytesMax = 256 << 10;

struct TransitionInputs {
  std::int64_t wall_ms = 0;
  std::int64_t fresh_producer_id = -1;  // -1: none is at hand
  bool room_for_id = true;
  bool room_for_partitions = true;
};

struct Transition {
  std::optional<StoredTransaction> next = {};
  // None: the call is to be made again, when `next` is complete or a fresh producer id is at hand.
  std::optional<TransactionAnswer> answer = {};
  bool needs_producer_id = false;
};

Transition Decide(const StoredTransaction& now, const TransactionCall& call,
                  const TransitionInputs& inputs);
// Aborts an ongoing transaction against its producer's will, and raises the epoch.
Transition Fence(const StoredTransaction& now, const TransitionInputs& inputs);
// What a decided transaction becomes after its last marker.
StoredTransaction Completed(const StoredTransaction& decided, std::int64_t wall_ms);
// Whether the call is the one that ended this complete transaction.
bool Repeats(const EndTransactionCall& call, const StoredTransaction& complete);

// Whether the last transaction ended at a mirror's source, and whether a promotion aborted it.
bool EndedAtSource(const StoredTransaction& now);
bool FencedByPromotion(const StoredTransaction& now);
// Whether a promotion copied the id between two transactions, and it was not used here since. Also
// true of some ids that an earlier release initialized; their producer ids are this cluster's own.
bool IsAsCopied(const StoredTransaction& now);

}  // namespace kronika::broker
