#include "raft/group/pending_reads.h"

namespace kronika::raft {

std::uint64_t PendingReads::Add(Done<Index> done) {
  unconfirmed_.emplace(next_context_, std::move(done));
  return next_context_++;
}

void PendingReads::OnGrant(const ReadGrant& grant) {
  auto read = unconfirmed_.extract(grant.context);
  if (!read) return;
  if (!grant.granted)
    return read.mapped()(
        Fail(ErrorCode::kNotLeader,
             "this broker could not confirm with a quorum that it is still the leader"));
  granted_.push_back({grant.index, std::move(read.mapped())});
}

void PendingReads::OnApplied(Index applied) {
  while (!granted_.empty() && granted_.front().first <= applied) {
    auto [index, done] = std::move(granted_.front());
    granted_.pop_front();
    done(index);
  }
}

void PendingReads::Close() {
  const auto closing = Fail(ErrorCode::kShutdown, "the replica is shutting down");
  for (auto& [context, done] : unconfirmed_) done(closing);
  for (auto& [index, done] : granted_) done(closing);
}

}  // namespace kronika::raft
