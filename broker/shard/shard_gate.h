// ShardGate: the DeletionGate of a shard. It repeats the permits that the main loop's DeletionGuard
// leases to it (safety rule G1).
//
// On the shard's loop.
// 1. A lease ends when its metadata is too old, so a main loop that stalls permits nothing.
// 2. A confirmation arrives behind the image that it confirms.
// 3. A frozen shard gets no permit, even by a lease that was on its way (safety rule B14).
#pragma once

#include <functional>
#include <utility>

#include "base/mailbox.h"
#include "broker/model/deletion_gate.h"
#include "broker/replicas/deletion_guard.h"

namespace kronika::broker {

class ShardGate final : public DeletionGate {
 public:
  // `lease` outlives the gate, which replaces it after a confirmation.
  ShardGate(const Loop& loop, Remote<DeletionGuard> guard, PermitLease& lease,
            std::function<bool()> is_frozen)
      : loop_(loop), guard_(std::move(guard)), lease_(lease), is_frozen_(std::move(is_frozen)) {}

  Answer Check() override;
  void Confirm(Answered done) override;

 private:
  const Loop& loop_;
  const Remote<DeletionGuard> guard_;
  PermitLease& lease_;
  const std::function<bool()> is_frozen_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
