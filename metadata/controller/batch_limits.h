// Which ceiling of record batches may be set during an upgrade. Any may be otherwise: a leader
// refuses the batch that a replica's journal cannot take. A leader that runs an earlier program
// knows only its own journal, and a follower with a smaller one would fall behind.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Why replicas on `brokers` cannot have the ceiling `bytes` now, with the way out; none: they can.
std::optional<Refusal> CheckBatchBytes(const ControllerView& view, std::uint64_t bytes,
                                       std::span<const BrokerId> brokers);
// The same of the max.message.bytes among `configs`; none there: a broker's default is that
// broker's business.
std::optional<Refusal> CheckBatchBytes(const ControllerView& view,
                                       std::span<const ConfigValue> configs,
                                       const std::vector<std::vector<BrokerId>>& replicas);

}  // namespace kronika::metadata
