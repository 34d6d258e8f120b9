// See unmatchable.h.
#include "metadata/acl/unmatchable.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <vector>

namespace kronika::metadata {
namespace {

template <class... Values>
std::unexpected<Error> CannotMatch(fmt::format_string<Values...> text, Values&&... values) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format(text, std::forward<Values>(values)...));
}

bool HasPrincipalType(std::string_view name) {
  return name.starts_with(kUserPrefix) || name.starts_with(kGroupPrefix);
}

bool HasOuterWildcard(std::string_view name) {
  return name.starts_with('*') || name.ends_with('*');
}

Status CheckIsNoPattern(std::string_view what, std::string_view name) {
  if (!HasOuterWildcard(name)) return {};
  return CannotMatch(
      "'{}' would be treated as the literal name of a {}, not as a wildcard: name each one", name,
      what);
}

// The name of one user or user group, without the type.
Status CheckPrincipalName(std::string_view what, std::string_view name) {
  if (name.empty()) return CannotMatch("the name of the {} is empty", what);
  KRONIKA_TRY(CheckNoOuterBlanks(what, name));
  if (HasPrincipalType(name) || name.starts_with("user:") || name.starts_with("group:"))
    return CannotMatch("'{}' is not the name of a {}: specify it without '{}'", name, what,
                       name.substr(0, name.find(':') + 1));
  return CheckIsNoPattern(what, name);
}

Status CheckAclPrincipal(std::string_view principal) {
  if (principal == kEveryUser) return {};
  if (!HasPrincipalType(principal))
    return CannotMatch("a principal must have the form User:NAME or Group:NAME, not '{}'",
                       principal);
  const std::string_view name = principal.substr(principal.find(':') + 1);
  if (principal.starts_with(kGroupPrefix)) return CheckUserGroupName(name);
  if (name.starts_with(kGroupPrefix))
    return CannotMatch("'{0}' is a user group, not a user: use --user-group, or the principal {0}",
                       name);
  return CheckPrincipalName("user", name);
}

// No connection comes from the address on which servers listen for all.
Status CheckIsClientAddress(std::string_view address) {
  if (address != "0.0.0.0" && address != "::" && address != "0:0:0:0:0:0:0:0") return {};
  return CannotMatch("no client has the address {}: leave it out to mean every client", address);
}

Status CheckAclResource(const Acl& acl) {
  const std::string& name = acl.name;
  if (name == kWildcard && acl.pattern == PatternType::kLiteral) return {};
  if (name.empty()) return CannotMatch("the name of the resource is empty");
  KRONIKA_TRY(CheckNoOuterBlanks("resource", name));
  if (HasOuterWildcard(name)) {
    return CannotMatch(
        "'{}': the wildcard * is valid only as a whole literal name; to match a prefix, specify it "
        "without * and choose the pattern PREFIXED (--prefix)",
        name);
  }
  const bool fits_user = name.starts_with(kUserPrefix) ||
                         (acl.pattern != PatternType::kLiteral && kUserPrefix.starts_with(name));
  if (acl.type == ResourceType::kUser && !fits_user)
    return CannotMatch("a user as a resource has the form User:NAME, not '{}'", name);
  const bool fits_topic = std::ranges::all_of(name, [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '_' || letter == '-';
  });
  if (fits_topic || acl.type != ResourceType::kTopic) return {};
  return CannotMatch("'{}' is not a valid topic name; specify the topic once for each name", name);
}

Status CheckAclOperation(const Acl& acl) {
  std::set<Operation> possible = OperationsOf(acl.type);
  // Brokers check it before they delete a topic, although Kafka's tool cannot grant it.
  if (acl.type == ResourceType::kCluster) possible.insert(Operation::kDelete);
  if (possible.contains(acl.operation)) return {};
  std::vector<std::string_view> names;
  for (const Operation operation : possible) names.push_back(NameOf(operation));
  return CannotMatch("{} does not apply to a {}, which takes the operations {}",
                     NameOf(acl.operation), NameOf(acl.type), fmt::join(names, ", "));
}

}  // namespace

std::set<Operation> OperationsOf(ResourceType type) {
  using enum Operation;
  switch (type) {
    case ResourceType::kTopic:
      return {kAll,   kRead,     kWrite,           kCreate,      kDelete,
              kAlter, kDescribe, kDescribeConfigs, kAlterConfigs};
    case ResourceType::kGroup:
      return {kAll, kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
    case ResourceType::kCluster:
      return {kAll,           kCreate,          kAlter,        kDescribe,
              kClusterAction, kDescribeConfigs, kAlterConfigs, kIdempotentWrite};
    case ResourceType::kTransactionalId:
      return {kAll, kWrite, kDescribe, kTwoPhaseCommit};
    case ResourceType::kDelegationToken:
      return {kAll, kDescribe};
    case ResourceType::kUser:
      return {kAll, kCreateTokens, kDescribeTokens};
    case ResourceType::kUserGroup:
      return {kAll};
    case ResourceType::kAny:
      break;
  }
  return {};
}

Status CheckCanMatch(const Acl& acl) {
  KRONIKA_TRY(CheckAclPrincipal(acl.principal));
  if (!IsMembership(acl)) {
    KRONIKA_TRY(CheckIsClientAddress(acl.host));
    KRONIKA_TRY(CheckAclResource(acl));
    return CheckAclOperation(acl);
  }
  if (acl.principal == kEveryUser || !acl.principal.starts_with(kUserPrefix))
    return CannotMatch("a member must be one user, not {}", acl.principal);
  return CheckUserGroupName(acl.name);
}

Status CheckQuotaName(std::string_view type, std::string_view name) {
  if (name == kWildcard || name == "<default>") {
    return CannotMatch(
        "'{}' would be treated as a literal name: use --default-{}, or <default> in the console",
        name, type);
  }
  if (type == "ip") KRONIKA_TRY(CheckIsClientAddress(name));
  if (type != "user") {
    KRONIKA_TRY(CheckNoOuterBlanks(type, name));
    return CheckIsNoPattern(type, name);
  }
  if (name.starts_with(kGroupPrefix))
    return CannotMatch("user groups have no quotas: set one for each member of {}", name);
  return CheckPrincipalName(type, name);
}

Status CheckUserGroupName(std::string_view name) {
  return CheckPrincipalName("user group", name);
}

Status CheckNoOuterBlanks(std::string_view what, std::string_view name) {
  // Text that is copied from a web page can end in a no-break or zero-width space.
  for (const std::string_view blank : {" ", "\t", "\r", "\n", "\u00a0", "\u200b"}) {
    if (name.starts_with(blank) || name.ends_with(blank))
      return CannotMatch("the {} '{}' begins or ends with a blank: remove it", what, name);
  }
  return {};
}

}  // namespace kronika::metadata
