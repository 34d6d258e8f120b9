// OffsetPlanner: computes where a reset puts a group's offset in a partition. `kronika group seek`,
// the console and Kafka's tools share it; each chooses the partitions and prints the outcome.
//
// Blocking. It lists a topic's offsets only when they are needed, and once for each timestamp.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "client/admin/admin.h"
#include "client/consumer_groups.h"

namespace kronika::client {

struct SeekTarget {
  enum class To { kEarliest, kLatest, kCurrent, kOffset, kShift, kTime };
  To to = To::kEarliest;
  std::int64_t number = 0;  // of kOffset, kShift and kTime (milliseconds since 1970)
};

class OffsetPlanner {
 public:
  struct Resolved {
    std::int64_t offset = 0;
    bool fell_back_to_end = false;  // the log has no record at or after the target's time
  };

  // Without a deadline, each request gets the cluster's request timeout.
  explicit OffsetPlanner(Cluster& cluster, std::optional<Moment> deadline = {})
      : cluster_(cluster), deadline_(deadline) {}

  // The offset that `target` stands for, which may lie outside the log. `committed` is negative if
  // the group has no offset: kCurrent then means the end, and kShift fails with kInvalidArgument.
  Result<Resolved> Resolve(const TopicPartition& where, const SeekTarget& target,
                           std::int64_t committed);
  // The nearest offset between the start and the end of the log.
  Result<std::int64_t> Clamp(const TopicPartition& where, std::int64_t offset);
  // `timestamp` may be kStartOfLog or kEndOfLog. The reference lasts as long as the planner.
  const KnownOffsets& List(const std::string& topic, std::int64_t timestamp);

 private:
  Result<Resolved> ResolveTimestamp(const TopicPartition& where, std::int64_t timestamp);
  Result<std::int64_t> OffsetAt(const TopicPartition& where, std::int64_t timestamp);

  Cluster& cluster_;
  std::optional<Moment> deadline_;
  std::map<std::pair<std::string, std::int64_t>, KnownOffsets> listed_;
};

}  // namespace kronika::client
