// FenceCheck: a damaged replica is fenced only if the others stay a majority. The ISR cannot tell,
// since it names a fenced replica for seconds longer, so the peers in it are asked.
//
// A peer does not count while it checks for itself. So of two replicas that check at the same time,
// none relies on the other. On the shard's loop.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "base/ids.h"
#include "broker/rpc/calls.h"
#include "broker/rpc/shard/remote_calls.h"

namespace kronika::broker {

class FenceCheck {
 public:
  struct Peers {
    std::vector<BrokerId> in_sync;
    std::size_t voters = 0;  // with the replica here
  };

  FenceCheck(Loop& loop, RemoteCalls calls, std::function<bool(GroupId)> is_open_voter);

  // The answer to a peer that checks: whether the replica here counts for it.
  Result<Nothing> ConfirmVoter(GroupId group) const;
  // `done` may run at once. The caller fences there, in a task that it posts there, or not at all.
  void Start(GroupId group, const Peers& peers, std::function<void(bool may_fence)> done);

 private:
  Loop& loop_;
  const RemoteCalls calls_;
  const std::function<bool(GroupId)> is_open_voter_;
  std::shared_ptr<std::multiset<GroupId>> checking_ = std::make_shared<std::multiset<GroupId>>();
};

}  // namespace kronika::broker
