// What follows from the report of mirror links: lags, problems, and the response of /v1/mirrors.
//
// Pure; any thread; linear in the number of partitions.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "broker/api/mirrors.h"
#include "broker/mirror/report.h"

namespace kronika::broker {

inline bool StillMirrors(const MirrorTopicReport& topic) {
  return topic.mirror.state == metadata::MirrorState::kMirroring;
}

// Linear in the number of topics.
std::size_t CountPartitions(const MirrorReport& report);

// In records; -1 if it is unknown.
std::int64_t PartitionLag(const MirrorPartitionReport& partition);
// Of the topics that still mirror. -1 if it is unknown for one partition.
struct KnownLag {
  std::int64_t records = 0;
  std::int64_t age_ms = 0;  // of the oldest observation
};
KnownLag LagOf(std::span<const MirrorTopicReport> topics);
// -1: no offsets were copied.
std::int64_t OffsetsAgeMs(const MirrorLinkReport& link, std::int64_t now_ms);

// All that needs an operator, with one line for all partitions that have the same problem.
std::vector<std::string> ListProblems(const MirrorLinkReport& link);

api::Mirrors SummaryOf(const MirrorReport& report);

}  // namespace kronika::broker
