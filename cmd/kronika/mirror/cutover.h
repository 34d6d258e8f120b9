// The steps of `kronika mirror promote` that a planned switch takes too. Main thread.
#pragma once

#include <string>
#include <vector>

#include "broker/mirror/promotion.h"
#include "cmd/kronika/mirror/invocation.h"

namespace kronika::cmd::mirrors {

// Its errors are usage errors.
Result<broker::PromotionRequest> ReadPromotion(const Invocation& call);
// The controller's notes, what was copied, and which producers have to restart.
std::vector<std::string> NotesOfPromotion(const broker::PromotionResponse& response);
// Those of the selected topics whose mirror has not ended in their log.
std::vector<std::string> UnwritablePartitions(const Invocation& call,
                                              const broker::MirrorLinkReport& link);

}  // namespace kronika::cmd::mirrors
