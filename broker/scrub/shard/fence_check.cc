// See fence_check.h.
#include "broker/scrub/shard/fence_check.h"

#include <utility>
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kFenceCheckTimeout = std::chrono::seconds(2);

struct Tally {
  std::size_t unanswered = 0;
  std::size_t confirmed = 0;
  std::function<void(bool)> done;
};

}  // namespace

FenceCheck::FenceCheck(Loop& loop, RemoteCalls calls, std::function<bool(GroupId)> is_open_voter)
    : loop_(loop), calls_(std::move(calls)), is_open_voter_(std::move(is_open_voter)) {}

Result<Nothing> FenceCheck::ConfirmVoter(GroupId group) const {
  if (!is_open_voter_(group))
    return Fail(ErrorCode::kUnavailable, "the broker's replica is not open, or is not a voter");
  if (checking_->contains(group))
    return Fail(ErrorCode::kBusy, "the other broker's replica is also corrupt");
  return Nothing();
}

void FenceCheck::Start(GroupId group, const Peers& peers, std::function<void(bool)> done) {
  if (2 * peers.in_sync.size() <= peers.voters) return done(false);
  checking_->insert(group);
  const auto tally = std::make_shared<Tally>(Tally{peers.in_sync.size(), 0, std::move(done)});
  auto count = [&loop = loop_, weak = std::weak_ptr(checking_), group, tally,
                voters = peers.voters](const Result<Nothing>& answer) {
    if (answer) ++tally->confirmed;
    if (--tally->unanswered > 0 || weak.expired()) return;
    tally->done(2 * tally->confirmed > voters);
    loop.Post([weak, group] {
      if (const auto checking = weak.lock()) checking->erase(checking->find(group));
    });
  };
  for (const BrokerId peer : peers.in_sync)
    rpc::ConfirmVoter::Send(calls_, peer, group, kFenceCheckTimeout, count);
}

}  // namespace kronika::broker
