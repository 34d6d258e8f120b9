// The field `groups` of a login's audit line, for every port. Pure; any thread.
#pragma once

#include <set>
#include <span>
#include <string>

#include "metadata/acl/acl_store.h"

namespace kronika::broker {

// "Group:a,Group:b": the stored groups of `principal` and those of its token. Empty: it has none.
inline std::string DescribeSessionGroups(const metadata::AclStore& acls,
                                         const std::string& principal,
                                         std::span<const std::string> of_token) {
  const auto stored = acls.GroupsOf(principal);
  std::set<std::string> groups(stored.begin(), stored.end());
  groups.insert(of_token.begin(), of_token.end());
  std::string text;
  for (const std::string& group : groups) text += (text.empty() ? "" : ",") + group;
  return text;
}

}  // namespace kronika::broker
