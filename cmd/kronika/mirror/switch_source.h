// SwitchSource takes the source of a planned switch through the phases of
// metadata/image/site_switch.h, and back (safety rule M11).
//
// Main thread; blocks.
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/mirror/invocation.h"
#include "services/mirror/switch_messages.h"

namespace kronika::cmd::mirrors {

std::unexpected<Error> WithAdvice(Error error, std::string_view advice);

// Lets only `attempt` promote the target's link, or none if it is 0. False: the link has ended.
Result<bool> AllowAttempt(const MirrorAdmin& target, const Uuid& link, std::uint64_t attempt);

class SwitchSource {
 public:
  // `found` is the source's present state, and `own` the one to give it, whatever the phase.
  SwitchSource(const MirrorAdmin& source, metadata::SiteSwitch found, metadata::SiteSwitch own)
      : source_(source), known_(std::move(found)), own_(std::move(own)) {}

  // Fails if another command has changed the state.
  Status Enter(metadata::SwitchPhase phase);
  // Lets the open transactions end, and closes the listeners. The result has the transactional ids
  // that are still open after `drain`; the listeners are then open.
  Result<mirror::inspect::Site> DrainAndClose(client::Milliseconds drain);
  // Reads the state again, after a change with an unknown outcome. False: no switch is in
  // progress. kBusy: that of another attempt is.
  Result<bool> IsOwn();
  // Only once no attempt can promote the target.
  Status Reopen();

 private:
  // Once every broker that answers has the known state.
  Result<mirror::inspect::Site> AwaitBrokers(bool lists_transactions);

  const MirrorAdmin& source_;
  metadata::SiteSwitch known_;
  const metadata::SiteSwitch own_;
};

}  // namespace kronika::cmd::mirrors
