// The steps of a reversal, for `kronika mirror reverse` and `switch`. They gather the facts for
// reversal_plan.h, and carry out its plan.
//
// Main thread; they block.
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/mirror/invocation.h"
#include "cmd/kronika/mirror/reversal_plan.h"

namespace kronika::cmd::mirrors {

// The cluster that is, or was, the link's source.
struct OldSource {
  MirrorAdmin admin;
  metadata::MirrorLink link_back;  // its name, addresses and profile
};

// What still differs once the link back has caught up.
struct Remainder {
  mirror::control::Differences differences;
  std::vector<std::string> notes;
};

struct Reversal {
  ReversalFacts facts;
  ReversalPlan plan = {};
  Remainder remainder = {};
  // The forward link's copies of grants that the old source has revoked since.
  std::vector<mirror::inspect::SentAcl> revoked = {};
  bool changes_old = false;
  bool deletes_link = false;
};

// The errors of these two are usage errors.
Result<MirrorAdmin> ReadOldAdmin(const Invocation& call);
Result<OldSource> ReadOldSource(const Invocation& call);

// Changes nothing.
Result<Reversal> PrepareReversal(const Invocation& call, const OldSource& old);
// The plan that would follow a promotion of the whole link, if its source took no more writes.
// Changes nothing.
Result<ReversalPlan> RehearseReversal(const Invocation& call, const OldSource& old);
std::string ReversalWarning(const Reversal& reversal);
Status Reverse(const Invocation& call, const OldSource& old, const Reversal& reversal);

// Adds `continued`, `copied_anew` and `differences`.
void AddReversalFields(kafka::JsonText& json, const ReversalPlan& plan,
                       const mirror::control::Differences& differences);

}  // namespace kronika::cmd::mirrors
