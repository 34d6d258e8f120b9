// DeletionGate: every decision by which the cluster itself ends data needs a permit from here
// (safety rule G1). Applying a committed entry and an operator's own command need none.
//
// Each loop has a gate of its own: replicas/deletion_guard.h on the main loop, and
// shard/shard_gate.h in a shard.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

namespace kronika::broker {

// Only a gate can make one. It is good for the turn of the loop in which it was given.
class DeletionPermit {
 public:
  // The wall time for rules by time. None: the clock is in doubt, and those rules end nothing.
  std::optional<std::int64_t> now_ms() const { return now_ms_; }
  // A limit of age as it applies now; -1 is no limit.
  std::int64_t AgeLimit(std::int64_t limit_ms) const { return now_ms_ ? limit_ms : -1; }

 private:
  friend class DeletionGate;
  explicit DeletionPermit(std::optional<std::int64_t> now_ms) : now_ms_(now_ms) {}

  std::optional<std::int64_t> now_ms_;
};

class DeletionGate {
 public:
  using Answer = std::optional<DeletionPermit>;  // none: refused
  using Answered = std::move_only_function<void(Answer)>;

  virtual ~DeletionGate() = default;
  // Answers at once, by metadata that was confirmed within the last seconds.
  virtual Answer Check() = 0;
  // A permit means that the image has every change that was committed before this call. So what the
  // caller had chosen by then, and the image still lets go, was not written under a newer config.
  // `done` runs within seconds, perhaps inside the call.
  virtual void Confirm(Answered done) = 0;

  bool AllowsRulesByTime() {
    const Answer permit = Check();
    return permit && permit->now_ms();
  }

 protected:
  static DeletionPermit Permit(std::optional<std::int64_t> now_ms) {
    return DeletionPermit(now_ms);
  }
};

}  // namespace kronika::broker
