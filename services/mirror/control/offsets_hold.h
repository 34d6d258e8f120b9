// Finds the partitions that hold back a link's group offsets (safety rule M5), and words that for
// `status` and the health check. Pure; any thread.
#pragma once

#include "client/consumer_groups.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

// A hold of this length is a problem, and a shorter one a note.
inline constexpr std::int64_t kOffsetsHoldMaxMs = 60'000;

struct Holder {
  client::TopicPartition where;
  std::string cause;
};

// The mirroring partitions that have stopped, or whose stable offset has not reached `ends`.
std::vector<Holder> FindHolders(const broker::MirrorLinkReport& report, const Ends& ends);
// The partitions of those `topics` that the source has recreated. Their copies have stopped, or are
// about to.
std::vector<Holder> FindRecreatedHolders(const client::ClusterInfo& source,
                                         const std::vector<metadata::TopicPtr>& topics);

// The text stays the same while the holders do, so that the log does not repeat it.
std::string DescribeHold(const std::vector<Holder>& holders, bool overdue);

}  // namespace kronika::mirror::control
