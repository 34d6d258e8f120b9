// Decides what is left to do of a planned switch, and whether it may begin.
//
// Pure. Everything follows from the present state of both clusters, so an interrupted switch can be
// repeated. The *target* is the cluster that has the link, and takes the applications over.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/mirror/report.h"
#include "services/mirror/inspect_messages.h"
#include "services/mirror/switch_messages.h"

namespace kronika::cmd::mirrors {

enum class SwitchStep : std::uint8_t { kPromote, kReverse, kNone };

// `target` has only the link to switch, or none; `source` has all links of its source.
Result<SwitchStep> FindNextStep(const broker::MirrorReport& target,
                                const broker::MirrorReport& source);

// The names of the listeners to close, sorted: `wanted`, or all that the link does not use.
Result<std::vector<std::string>> ChooseListeners(const mirror::inspect::Site& source,
                                                 const mirror::inspect::LinkClients& link,
                                                 const std::vector<std::string>& wanted);

struct SwitchObstacles {
  std::vector<std::string> lasting = {};
  std::vector<std::string> passing = {};  // these may go by themselves within seconds
};
SwitchObstacles FindObstacles(const broker::MirrorLinkReport& link,
                              const mirror::inspect::Site& target,
                              const mirror::inspect::LinkClients& clients,
                              const mirror::inspect::CompareResponse& compared, bool accept_loss);

// For metadata::MirrorEnded. Only producers that return are known to have ids of the target.
std::int64_t SharedProducerIdsEnd(const broker::MirrorLinkReport& link,
                                  const mirror::inspect::Site& target,
                                  const mirror::inspect::Site& source);

}  // namespace kronika::cmd::mirrors
