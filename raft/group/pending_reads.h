// PendingReads: a group's ReadIndex requests. Each waits for a quorum to confirm the leader, and
// then for its index to be applied (SAFETY C1). On the group's loop.
#pragma once

#include <map>

#include "base/queue.h"
#include "base/result.h"
#include "raft/core/node.h"

namespace kronika::raft {

class PendingReads {
 public:
  // Returns the context under which the core is to be asked.
  std::uint64_t Add(Done<Index> done);
  // A read that is not granted fails with kNotLeader.
  void OnGrant(const ReadGrant& grant);
  void OnApplied(Index applied);
  // All fail with kShutdown; the last call.
  void Close();
  bool empty() const { return unconfirmed_.empty() && granted_.empty(); }

 private:
  std::uint64_t next_context_ = 1;
  std::map<std::uint64_t, Done<Index>> unconfirmed_;
  Queue<std::pair<Index, Done<Index>>> granted_;
};

}  // namespace kronika::raft
