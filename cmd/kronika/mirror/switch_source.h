// SwitchSource takes the source of a planned switch through the phases of
// metadata/image/site_switch.h, and back (safety rule M11).
//
// Main thread; blocks.
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/mirror/invocation.h"
#include "cmd/services/mirror/switch_messages.h"

namespace kronika::cmd::mirrors {

// kUnsupported: the cluster's release or metadata version has no switches.
Result<mirror::inspect::Site> ReadSite(const MirrorAdmin& cluster, std::string_view role,
                                       bool lists_transactions = false);

class SwitchSource {
 public:
  // `state` has the present phase, and the target and listeners of all further ones.
  SwitchSource(const Invocation& call, const MirrorAdmin& source, metadata::SiteSwitch state)
      : call_(call), source_(source), state_(std::move(state)) {}

  // Lets the open transactions end, and closes the listeners. The result has the transactional ids
  // that are still open after `drain`; the listeners are then open.
  Result<mirror::inspect::Site> DrainAndClose(client::Milliseconds drain);
  // kFenced: the target has been promoted.
  Status CheckNotPromoted() const;
  // Lets the applications go on at the source, unless the target has been promoted.
  Status TakeBack();
  // The same without asking the target.
  Status Reopen();
  Status BecomeStandby();

 private:
  Status Enter(metadata::SwitchPhase phase);
  // Once every broker that answers is in this phase.
  Result<mirror::inspect::Site> AwaitBrokers(bool lists_transactions);

  const Invocation& call_;
  const MirrorAdmin& source_;
  // After a change with an unknown outcome, the later of the two phases.
  metadata::SiteSwitch state_;
};

}  // namespace kronika::cmd::mirrors
