// What a set of ACLs allows, said as plainly as possible: the model that AclStore is compared with.
#pragma once

#include <algorithm>
#include <set>

#include "metadata/acl/acl.h"
#include "metadata/acl/caller.h"

namespace kronika::metadata {

inline bool ModelAllows(const std::set<Acl>& acls, const Caller& caller, Operation asked,
                        Resource resource) {
  using enum Operation;
  bool allowed = false;
  for (const Acl& acl : acls) {
    if (acl.type != resource.type) continue;
    if (acl.principal != caller.principal && acl.principal != "User:*") continue;
    if (acl.host != caller.address && acl.host != "*") continue;
    const bool named = acl.pattern == PatternType::kPrefixed
                           ? resource.name.starts_with(acl.name)
                           : acl.name == resource.name || acl.name == "*";
    if (!named) continue;
    const Operation given = acl.operation;
    const bool same = given == asked || given == kAll;
    const bool implied = (asked == kDescribeConfigs && given == kAlterConfigs) ||
                         (asked == kDescribe && (given == kRead || given == kWrite ||
                                                 given == kDelete || given == kAlter));
    if (acl.permission == Permission::kDeny && same) return false;
    if (acl.permission == Permission::kAllow && (same || implied)) allowed = true;
  }
  return allowed;
}

}  // namespace kronika::metadata
