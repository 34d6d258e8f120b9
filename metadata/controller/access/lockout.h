// Lockout protection: the controller refuses a change after which nobody could administer the
// cluster (decision 0095).
//
// An *administrator* is a super user or has ALTER on the cluster, with which it can obtain every
// other permission. It also has to be able to log in: it is the caller, or a listener accepts its
// password. The cluster cannot know who holds a certificate, a ticket or a token, so where a
// listener takes those, only super users are presumed to have one. Pure; any thread.
#pragma once

#include <string_view>

#include "metadata/acl/login_methods.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

inline constexpr std::string_view kLockoutRefusal =
    "no user who is known to be able to log in on a listener would be left to administer the "
    "cluster. Grant ALTER on the cluster to another user, make the change as another "
    "administrator, configure super_users, or run "
    "`kronika config set kronika.lockout.protection=false`";

// Whether the cluster has an administrator now, and would have none after `records`. Always false
// unless ACLs are enforced and kLockoutProtectionConfig is on.
bool LocksOut(const Image& before, const LoginMethods& logins, const Caller& caller,
              const Records& records);

}  // namespace kronika::metadata
