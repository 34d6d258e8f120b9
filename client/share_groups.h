// What the command line asks about share groups: who is in one, and where it stands in each
// partition. They are listed and deleted like consumer groups (consumer_groups.h).
//
// Blocking, through a Coordinator that the caller owns. Source: KIP-932, KIP-1226.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/consumer_groups.h"

namespace kronika::client {

// None: the cluster has no share group of this name.
Result<std::optional<GroupInfo>> DescribeShareGroup(Coordinator& coordinator, Moment deadline);

// What the unfinished records wait for. Only Kronika tells it.
struct ShareLagParts {
  std::optional<std::int64_t> available;
  std::optional<std::int64_t> locked;
  std::optional<std::int64_t> delayed;
  std::optional<std::int64_t> dead_letters_due;
  std::optional<std::int64_t> oldest_age_ms;
};
// The parts cost each leader a read of its log.
enum class LagDetail : std::uint8_t { kTotal, kParts };

struct SharePosition {
  std::int64_t start_offset = -1;  // of the first unfinished record; -1: the group has not begun
  std::int64_t lag = -1;           // unfinished records; -1: not known
  std::int32_t leader_epoch = -1;
  kafka::KafkaError error = kafka::KafkaError::kNone;  // why the partition's leader told nothing
  ShareLagParts parts = {};
};
using SharePositions = std::map<TopicPartition, SharePosition>;
// In all partitions that the group knows; none for a group that does not exist.
Result<SharePositions> DescribeShareOffsets(Coordinator& coordinator, Moment deadline,
                                            LagDetail detail = LagDetail::kTotal);

// Of a group without members. The topics that were refused, and why.
Result<std::map<std::string, Error>> DeleteShareOffsets(Coordinator& coordinator,
                                                        const std::set<std::string>& topics,
                                                        Moment deadline);

// A consumer group's committed offsets, or a share group's start offsets. These are -1 where the
// group has not begun. A partition without a leader is awaited, or left out if it is not needed.
using IsNeeded = std::function<bool(const TopicPartition&)>;
Result<CommittedOffsets> FetchGroupOffsets(Coordinator& coordinator, GroupKind kind,
                                           Moment deadline, const IsNeeded& is_needed = nullptr);
// Of a group without members; one that does not exist is made as `kind`. A share group forgets
// what it had finished in these partitions. The partitions that were refused, and why.
Result<PartitionErrors> SetGroupOffsets(Coordinator& coordinator, GroupKind kind,
                                        const CommittedOffsets& offsets, Moment deadline);

}  // namespace kronika::client
