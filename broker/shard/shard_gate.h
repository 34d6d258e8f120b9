// ShardGate: the DeletionGate of a shard. It repeats the permits that the main loop's DeletionGuard
// leases to it (safety rule G1).
//
// On the shard's loop.
// 1. A lease ends when its metadata is too old, so a main loop that stalls permits nothing.
// 2. A confirmation arrives behind the image that it confirms.
#pragma once

#include "base/mailbox.h"
#include "broker/model/deletion_gate.h"
#include "broker/replicas/deletion_guard.h"

namespace kronika::broker {

class ShardGate final : public DeletionGate {
 public:
  // `lease` outlives the gate, which replaces it after a confirmation.
  ShardGate(const Loop& loop, Remote<DeletionGuard> guard, PermitLease& lease)
      : loop_(loop), guard_(std::move(guard)), lease_(lease) {}

  Answer Check() override;
  void Confirm(Answered done) override;

 private:
  const Loop& loop_;
  const Remote<DeletionGuard> guard_;
  PermitLease& lease_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker
