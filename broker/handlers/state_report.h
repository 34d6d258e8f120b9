// Progress of a broker that is drained or leaves: which partitions it still leads and has, and,
// where that does not change by itself, the reason.
//
// Pure; on the broker's loop. It rests on what this broker has heard, so any broker can be asked.
#pragma once

#include <functional>
#include <vector>

#include "broker/api/status.h"
#include "broker/model/leadership_view.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct StateFacts {
  const metadata::Image& image;
  const LeadershipView& leadership;
  // Of the replica here; 0: there is none.
  std::function<std::uint64_t(GroupId)> bytes_here;
};

// Of the brokers that are asked for, in their order.
std::vector<api::StateSummary> DescribeStates(const StateFacts& facts,
                                              const std::vector<BrokerId>& brokers);
// Those that an operator set aside.
std::vector<BrokerId> SetAside(const metadata::Image& image);

}  // namespace kronika::broker
