// See shard_gate.h.
#include "broker/shard/shard_gate.h"

#include <chrono>
#include <utility>

namespace kronika::broker {

// The time follows the monotonic clock, since only the main loop watches the wall clock for jumps.
DeletionGate::Answer ShardGate::Check() {
  const Instant now = loop_.Now();
  if (!lease_.until || now > *lease_.until || is_frozen_()) return std::nullopt;
  if (!lease_.now_ms) return Permit(std::nullopt);
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - lease_.given_at);
  return Permit(*lease_.now_ms + age.count());
}

void ShardGate::Confirm(Answered done) {
  if (!Check()) return done(std::nullopt);
  guard_.Ask<PermitLease>(
      [](DeletionGuard& guard, Callback<PermitLease> answer) {
        guard.Confirm([&guard, answer = std::move(answer)](const Answer& permit) mutable {
          if (permit) return answer(guard.Lease());
          answer(Fail(ErrorCode::kUnavailable, "deletions are not permitted now"));
        });
      },
      lifetime_.Guard([this, done = std::move(done)](const Result<PermitLease>& lease) mutable {
        if (!lease) return done(std::nullopt);
        // Unless the shard has stopped meanwhile.
        if (lease_.until) lease_ = *lease;
        done(Check());
      }));
}

}  // namespace kronika::broker
