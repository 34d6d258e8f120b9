// Names the replication throttles that limit repairs under way, with the commands that lift them.
//
// Pure; any thread. The other brokers' node files are taken to be like the controller's.
#pragma once

#include "metadata/balance/layout.h"

namespace kronika::metadata {

void WarnOfThrottledRepairs(Layout& layout);

}  // namespace kronika::metadata
