// Root gives up its rights for those of a folder's owner, so that the service's user can use the
// files that `kronika format` writes there.
//
// Main thread, before other threads exist. There is no way back.
#pragma once

#include <string>

#include "base/result.h"

namespace kronika::cmd {

// Nothing changes for other users, for a folder that is missing or root's, or for one that its
// owner cannot reach: only root can run a broker there.
Status BecomeOwnerOf(const std::string& folder);

}  // namespace kronika::cmd
