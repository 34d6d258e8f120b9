// The assignor of streams groups, `sticky`: which member should run which task, and which members
// should keep copies of its state.
//
// Pure, so it may run on any thread. Equal input gives equal output.
// 1. Every task is active on one member. Members' numbers of active tasks differ by one at most,
//    and processes get the tasks beyond an equal share in proportion to their members.
// 2. Within rule 1, a task stays where it is. Otherwise it goes to a member that has it as a
//    standby, or to a process that has had it or reports its state, or to the least loaded member.
// 3. A stateful task has as many standbys as asked for, or one in each other process if those are
//    fewer. No process has a task twice (safety rule K6).
// 4. The copies of a task differ in the values of the rack-aware tags as far as possible.
//
// Source: KIP-1071, KIP-708.
#pragma once

#include "broker/coordinator/group/state/assignor.h"
#include "broker/coordinator/group/state/streams_layout.h"

namespace kronika::broker {

inline constexpr std::string_view kStickyAssignor = "sticky";

struct TaskAssignorInput {
  struct Member {
    std::string process;
    std::vector<std::string> tags = {};  // the values of the rack-aware tags, in one order for all
    Assignment previous = {};            // its last target; may name tasks that no longer exist
    std::shared_ptr<const TaskOffsets> offsets = {};
  };
  std::map<Uuid, StreamsLayout::Tasks> tasks;
  std::int32_t standby_replicas = 0;
  std::vector<Member> members = {};  // of equally suited ones, the first gets the next task
};

// One assignment for each member, in the order of `input.members`.
std::vector<Assignment> AssignTasks(const TaskAssignorInput& input);

}  // namespace kronika::broker
