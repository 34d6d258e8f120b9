// Whether the batches of a restore may enter a topic's log. They were in a log before, so they may
// be what no producer sends: markers, and batches that compaction has thinned out or emptied.
//
// Pure. One CRC and one pass over the records; nothing is copied. Whatever passes can be applied,
// read and compacted by every replica.
#pragma once

#include <cstddef>
#include <expected>

#include "base/buffer.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

// The request's batches, a slice each; or the refusal of all. `bytes_max` is max.message.bytes.
std::expected<Slices, AppendResult> CheckRestoredBatches(const RestoreRequest& request,
                                                         std::size_t bytes_max);

}  // namespace kronika::broker
