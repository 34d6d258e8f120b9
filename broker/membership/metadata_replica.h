// MetadataReplica: this broker's replica of the metadata group: when it is made, when it may vote,
// and who owns its state machine before and after. On the broker's loop.
//
// Source: safety rules A3 and A4.
// 1. A replica that the disk holds runs at once, and votes after its Admission.
// 2. A founder that has nothing on disk has no replica before it may vote.
// 3. The replica of a broker that joins is made only when the cluster has placed it, and begins
//    empty.
// 4. The state machine outlives the group: hellos and timers ask for the image after Stop().
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/membership/admission.h"
#include "metadata/identity/identity.h"
#include "metadata/store/state_machine.h"

namespace kronika::broker {

class MetadataReplica {
 public:
  struct Environment {
    metadata::StateMachine::Environment machine;
    raft::GroupManager& groups;
    const metadata::Identity& identity;
    BrokerId self;
    Uuid cluster;
    const std::vector<metadata::FoundingVoter>& founders;  // empty: this broker joins
    // The group was made; null: it is about to be closed.
    std::function<void(raft::Group*)> on_group;
    // The peers of a founder that has nothing on disk refuse it for good.
    std::function<void(const Error&)> on_refused;
  };

  MetadataReplica(Environment environment, std::optional<metadata::StoredImage> stored);

  // `stored`: the replica that the disk holds, if any.
  void Start(std::optional<raft::GroupSpec> stored);
  // Unless this broker is joining; once the groups run.
  void AskBeforeVoting();
  void JoinAs(raft::ReplicaId replica);
  // Halts all groups, and closes this one.
  void Stop();

  metadata::StateMachine& machine() { return *machine_; }
  // The disk had no replica at this start.
  bool began_empty() const { return began_empty_; }
  bool founding() const { return founding_.has_value(); }
  bool joining() const { return waiting_machine_ && !founding_; }
  // Null unless this broker waits to vote.
  Admission* admission() const { return admission_.get(); }

 private:
  void AddGroup(raft::GroupSpec spec);

  Environment environment_;
  // Owned by the metadata group; before there is one and after its end, by one of the next lines.
  metadata::StateMachine* machine_ = nullptr;
  std::unique_ptr<metadata::StateMachine> waiting_machine_;
  std::unique_ptr<raft::StateMachine> stopped_machine_;
  std::optional<raft::GroupSpec> founding_;
  std::unique_ptr<Admission> admission_;
  bool began_empty_ = false;
};

}  // namespace kronika::broker
