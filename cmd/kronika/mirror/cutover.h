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
// Blocks, and updates `link`. The error says that the cut-over is decided all the same.
Status AwaitWritable(const Invocation& call, broker::MirrorLinkReport& link);

}  // namespace kronika::cmd::mirrors
