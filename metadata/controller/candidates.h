// Which brokers may get replicas of new partitions. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "metadata/controller/controller.h"
#include "metadata/controller/placement.h"

namespace kronika::metadata {

struct Candidates {
  std::vector<PlacementBroker> brokers;
  std::string left_out;       // registered brokers that are not among them, for people
  std::int32_t cordoned = 0;  // of those left out
};
Candidates CandidatesFor(const ControllerView& view);

// New partitions with replicas on these brokers, as a record names them. GroupIdAllocator gives
// them their groups.
std::vector<PartitionPlaced> PlacedOn(const std::vector<std::vector<BrokerId>>& brokers,
                                      bool pinned);

}  // namespace kronika::metadata
