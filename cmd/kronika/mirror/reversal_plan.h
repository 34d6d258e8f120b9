// Decides how the old source of a link becomes the mirror of the cluster that took over from it.
//
// Pure. The plan has only what is left to do, so an interrupted reversal can be repeated.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/mirror/report.h"
#include "services/mirror/inspect_messages.h"

namespace kronika::cmd::mirrors {

// By topic and partition.
using MarkerRanges = std::map<std::pair<std::string, std::int32_t>, mirror::inspect::MarkerRange>;

// What a switch has left in one cluster. The times go by that cluster's clock; see MarkersResponse.
struct SwitchTraces {
  MarkerRanges markers = {};  // those among FindPossibleMarkers() that hold only abort markers
  std::map<Uuid, std::int64_t> switched_at_ms = {};  // by topic
  std::int64_t now_ms = -1;
};

struct ReversalFacts {
  broker::MirrorReport current = {};  // only the link to reverse; none after a completed reversal
  broker::MirrorReport old = {};      // all links of the old source
  std::map<std::string, mirror::inspect::LocalTopic> old_topics = {};
  // Read in this order, so that a delay between the two makes the switch look older, not younger.
  SwitchTraces old_traces = {};
  SwitchTraces current_traces = {};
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

// The old logs' tails that may be abort markers for the transactions that the end of the mirror
// aborted too. Both logs then have equivalent batches at these offsets.
std::vector<broker::LateRecords> FindPossibleMarkers(const ReversalFacts& facts);

Result<ReversalPlan> PlanReversal(const ReversalFacts& facts);

// Of the differences between the clusters, those that the plan and the link back do not remove, and
// the ACLs that they do.
mirror::control::Differences KeepRemaining(const ReversalPlan& plan,
                                           mirror::control::Differences differences);

}  // namespace kronika::cmd::mirrors
