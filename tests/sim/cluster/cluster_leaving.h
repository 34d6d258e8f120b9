// An operator who drains brokers and takes them back, and, in a share of the seeds, takes the
// fourth one out of the cluster while everything else goes on.
//
//   four brokers ─▶ decommission (taken back, begun again) ─▶ gone ─▶ it knows, has nothing left,
//   and is not let in again ─▶ three brokers
//
// A command that is refused, or not answered, because of other faults is given again later.
#pragma once

#include <optional>

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

// Has one broker drained at a time.
class Drainer {
 public:
  explicit Drainer(SimCluster& cluster) : cluster_(cluster) {}

  // False: the controller has not taken it.
  bool Drain(SimBroker& victim);
  bool DrainWhileSound(SimBroker& victim);
  void Undrain();
  BrokerId drained() const { return drained_.value_or(kNoBroker); }

 private:
  SimCluster& cluster_;
  std::optional<BrokerId> drained_;
};

// Does nothing in a seed with three founders.
class Decommission {
 public:
  explicit Decommission(SimCluster& cluster) : cluster_(cluster) {}

  // One step of it, whatever else is wrong.
  void Pursue();
  // The rest, in a healed cluster.
  void Finish();
  bool begun() const { return leaves_; }
  bool Removes(const SimBroker& broker) const { return leaves_ && &broker == Leaver(); }

 private:
  SimBroker* Leaver() const;  // null: there is none, or it has left
  bool LeaverIsGone();
  void TakeBack();
  void LetGo();

  SimCluster& cluster_;
  bool leaves_ = false;  // the fourth one was told to
};

}  // namespace kronika::sim
