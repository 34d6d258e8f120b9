// PrefetchGroups: loads the state of several groups into the processor's cache before they are
// stepped or processed. On their manager's loop; it changes nothing.
//
// Among a thousand busy groups, each one's state has left the cache before its next turn, and it
// lies in several allocations that point to each other. One group after the other would wait for
// memory at every pointer. Here all groups follow their first pointers, then all their second ones,
// and so on, so that their waits overlap.
#pragma once

#include <span>

namespace kronika::raft {

class Group;

void PrefetchGroups(std::span<Group* const> groups);

}  // namespace kronika::raft
