// Discards: a broker whose disk fills up asks for the end of the hidden topics that it holds,
// before its reserve is reached and records are refused (broker/partition/disk_reserve.h).
//
// On the worker's loop. The controller ends a topic only if it is still hidden.
#pragma once

#include <cstdint>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "broker/rpc/admin_forwarder.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct DiscardEnvironment {
  Loop& loop;
  Log& log;
  AdminForwarder& admin;
  BrokerId self;
  std::uint64_t disk_reserve_bytes = 0;
};

// Empty while there is room.
op::DeleteTopics::Request TopicsToDiscard(const metadata::Image& image, BrokerId self,
                                          std::uint64_t free_bytes,
                                          std::uint64_t disk_reserve_bytes);

// To be called with each look at the disk; what fails is asked for again with the next one.
void DiscardIfShortOfRoom(const DiscardEnvironment& environment, const metadata::Image& image,
                          std::uint64_t free_bytes);

}  // namespace kronika::broker
