// Plans the reset of a group's offsets, for `kronika group` and the console.
//
// Blocking, through a Coordinator that the caller owns.
// 1. A group with members is left alone: they would go on where they are and commit over it.
// 2. A new offset lies between the start and the end of its partition's log.
#pragma once

#include <optional>
#include <vector>

#include "client/consumer_groups.h"
#include "client/reset/offset_planner.h"
#include "client/topic_choice.h"

namespace kronika::client {

struct OffsetMove {
  TopicPartition where;
  std::optional<std::int64_t> from;
  std::int64_t to = 0;
};

bool IsChosen(const std::vector<TopicChoice>& choices, const TopicPartition& where);
// kInvalidArgument: it has members.
Status RequireNoMembers(const GroupInfo& info);
// Sorted by partition. Without `choices`: of all topics that the group has offsets of, or
// kNotFound.
Result<std::vector<OffsetMove>> PlanReset(Coordinator& coordinator, GroupKind kind,
                                          std::vector<TopicChoice> choices,
                                          const SeekTarget& target, Moment deadline);

}  // namespace kronika::client
