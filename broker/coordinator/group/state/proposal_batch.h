// The batch of __consumer_offsets that holds a proposal's records. Pure.
#pragma once

#include <cstdint>

#include "base/buffer.h"
#include "broker/coordinator/group/state/calls.h"

namespace kronika::broker {

// Compressed only from a megabyte on. Kafka never compresses these batches, and monitors that read
// the topic count on it; it refuses the larger ones.
Slice ProposalBatch(const GroupProposal& proposal, std::int64_t wall_ms);

}  // namespace kronika::broker
