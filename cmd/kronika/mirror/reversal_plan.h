// Decides how the old source of a link becomes the mirror of the cluster that took over from it.
//
// Pure. The plan has only what is left to do, so an interrupted reversal can be repeated.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/report.h"
#include "cmd/services/mirror/inspect_messages.h"

namespace kronika::cmd::mirrors {

struct ReversalFacts {
  broker::MirrorReport current = {};  // only the link to reverse; none after a completed reversal
  broker::MirrorReport old = {};      // all links of the old source
  std::map<std::string, mirror::inspect::LocalTopic> old_topics = {};
  metadata::MirrorLink wanted = {};  // the name, addresses and profile of the link back
};

// All of it happens in the old source.
struct ReversalPlan {
  std::optional<Uuid> obsolete_link = {};         // it has ended, and has the name of the link back
  metadata::MirrorLink link = {};                 // with a zero id, it has to be created
  std::vector<metadata::MirrorBegun> begun = {};  // without the link's id
  std::vector<mirror::inspect::KeepRequest> kept = {};
  // These two include what an earlier run did.
  std::vector<std::string> continued = {};
  std::map<std::string, std::string> copied_anew = {};  // with the name that this run keeps it as
};

Result<ReversalPlan> PlanReversal(const ReversalFacts& facts);

}  // namespace kronika::cmd::mirrors
