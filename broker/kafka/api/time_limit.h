// How long Produce and DeleteRecords wait for a partition.
//
// Pure. In Kafka a request's timeout bounds only the wait for followers: the leader's own write is
// done, and told as done, even with a timeout of 0. Here that write takes a sync.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/loop.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// `partition` exists.
inline bool HasFollowers(const metadata::Topic& topic, std::int32_t partition) {
  return topic.partitions[static_cast<std::size_t>(partition)]->members.voters.size() > 1;
}

// `has_local_write`: the answer about some partition waits for nothing but the leader's disk.
inline Duration WriteTimeLimit(std::int32_t timeout_ms, bool has_local_write) {
  constexpr std::int32_t kLocalWriteMs = 5'000;
  return std::chrono::milliseconds(std::max(timeout_ms, has_local_write ? kLocalWriteMs : 0));
}

}  // namespace kronika::broker
