// What the admin port tells of the consumer groups that this broker coordinates.
//
// Pure; on the broker's loop. A partition whose high watermark nobody has told yet counts in no
// lag.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "broker/admin/status.h"
#include "broker/cluster/watermarks.h"
#include "broker/group/coordinator.h"

namespace kronika::broker {

// A coordinator with the map that it rests on.
struct Coordinated {
  const Coordinator* coordinator = nullptr;
  const GroupMap* map = nullptr;
};

// Of the partitions that some group has a committed offset of, the first `limit` that are not below
// `from`, each once.
std::vector<PartitionId> CommittedPartitions(const std::vector<Coordinated>& all,
                                             const PartitionId& from, std::size_t limit);

// By name.
std::vector<admin::ConsumerGroupSummary> SummarizeGroups(const std::vector<Coordinated>& all,
                                                         const metadata::Image& image,
                                                         const Watermarks& watermarks, Instant now);

}  // namespace kronika::broker
