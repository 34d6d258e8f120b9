// See lockout.h.
#include "client/admin/lockout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "metadata/acl/acl_store.h"
#include "metadata/acl/unmatchable.h"
#include "proto/kafka/describe_acls.h"

namespace kronika::client {
namespace {

using metadata::Acl;
using metadata::AclStore;

constexpr std::size_t kCallersNamedMax = 5;

// None: the broker makes it of a token, a ticket or a certificate, by rules of its own.
std::optional<std::string> OwnPrincipal(const Security& security) {
  // With extensions, the user is the id of a delegation token.
  if (security.login && !security.login->user.empty() && security.login->token_extensions.empty())
    return "User:" + security.login->user;
  if (security.login || security.tls) return std::nullopt;
  return std::string(metadata::kAnonymous);
}

// Our commands read ACLs before they change them.
bool MayChangeAcls(const AclStore& acls, const metadata::Caller& caller) {
  return acls.Allows(caller, metadata::Operation::kAlter, metadata::kClusterResource) &&
         acls.Allows(caller, metadata::Operation::kDescribe, metadata::kClusterResource);
}

bool MayUndoEnforcing(const AclStore& acls, const metadata::Caller& caller) {
  return acls.Allows(caller, metadata::Operation::kAlter, metadata::kClusterResource) &&
         acls.Allows(caller, metadata::Operation::kAlterConfigs, metadata::kClusterResource);
}

// Such as "User:a" and "User:b at 10.0.0.1". The principal User:* and the address * stand for those
// that no ACL names.
std::vector<std::string> LockedOutCallers(const AclStore& before, const AclChange& change,
                                          const std::optional<std::string>& own) {
  AclStore after = before;
  for (const auto& filter : change.removed) {
    for (const Acl& acl : before.Find(filter)) after.Remove(acl);
  }
  std::set<std::string> principals;
  std::set<std::string> addresses{std::string(metadata::kWildcard)};
  for (const Acl& acl : change.added) after.Add(acl);
  for (const AclStore* store : {&before, &std::as_const(after)}) {
    for (const Acl& acl : store->Find({.type = metadata::ResourceType::kCluster})) {
      principals.insert(acl.principal);
      addresses.insert(acl.host);
    }
  }
  if (own) principals = {*own};
  std::vector<std::string> out;
  for (const std::string& principal : principals) {
    for (const std::string& address : addresses) {
      const metadata::Caller caller{.principal = principal, .address = address};
      if (!MayChangeAcls(before, caller) || MayChangeAcls(after, caller)) continue;
      const bool anywhere = address == metadata::kWildcard;  // sorted before every address
      out.push_back(anywhere ? principal : principal + " at " + address);
      if (anywhere) break;
    }
  }
  return out;
}

bool CanTakeClusterRights(const AclChange& change) {
  using metadata::ResourceType;
  const auto denies = [](const Acl& acl) {
    return IsMembership(acl) ||
           (acl.type == ResourceType::kCluster && acl.permission == metadata::Permission::kDeny);
  };
  const auto removes = [](const metadata::AclFilter& filter) {
    return filter.type == ResourceType::kCluster || filter.type == ResourceType::kAny ||
           filter.type == ResourceType::kUserGroup;
  };
  return std::ranges::any_of(change.added, denies) || std::ranges::any_of(change.removed, removes);
}

}  // namespace

std::optional<std::string> LockoutWarning(Cluster& cluster, const AclChange& change) {
  if (!CanTakeClusterRights(change)) return std::nullopt;
  const auto present = DescribeAclStore(cluster);
  if (!present) return std::nullopt;
  const auto own = OwnPrincipal(cluster.options().security);
  auto callers = LockedOutCallers(*present, change, own);
  if (callers.empty()) return std::nullopt;
  // A cluster that tells no mode, such as Apache Kafka, enforces its ACLs.
  const auto mode = DescribeRightsMode(cluster);
  if (mode && *mode != NameOf(metadata::RightsMode::kEnforce)) return std::nullopt;
  const bool certain = own && callers.front() == *own;
  if (callers.size() > kCallersNamedMax) {
    callers.resize(kCallersNamedMax);
    callers.emplace_back("others");
  }
  return fmt::format(
      "this {} you out: afterwards {} can no longer list or change ACLs, unless as a super user. "
      "Restoring access requires {} by another user with ALTER on the cluster; if there is none, "
      "specify a principal under super_users in the node configuration files and restart the "
      "brokers one by one",
      certain ? "locks" : "may lock", fmt::join(callers, ", "),
      change.added.empty() ? "`kronika acl add --cluster`"
                           : "`kronika acl remove --cluster --deny`");
}

LockoutRisk RiskOfEnforcing(const AclStore& present, const Acls& added, const Security& security,
                            bool may_enforce_now) {
  AclStore after = present;
  for (const Acl& acl : added) after.Add(acl);
  std::set<std::string> principals{"User:*"};
  std::set<std::string> addresses{std::string(metadata::kWildcard)};
  for (const Acl& acl : after.Find({.type = metadata::ResourceType::kCluster})) {
    principals.insert(acl.principal);
    addresses.insert(acl.host.substr(0, acl.host.find('/')));  // of a range, its first address
  }
  for (const Acl& acl : added) {
    if (IsMembership(acl)) principals.insert(acl.principal);
  }
  if (const auto own = OwnPrincipal(security)) principals = {*own};
  bool may_pass = may_enforce_now;  // as a super user
  bool may_fail = false;
  for (const std::string& principal : principals) {
    for (const std::string& address : addresses) {
      const metadata::Caller caller{.principal = principal, .address = address};
      if (MayUndoEnforcing(present, caller) != may_enforce_now) continue;
      (MayUndoEnforcing(after, caller) ? may_pass : may_fail) = true;
    }
  }
  if (!may_pass) return LockoutRisk::kCertain;
  return may_fail ? LockoutRisk::kPossible : LockoutRisk::kNone;
}

Status TryAccessChange(Cluster& cluster, const AccessTrial& trial) {
  kafka::DescribeAclsRequest request;
  request.resource_type_filter = std::to_underlying(metadata::ResourceType::kCluster);
  request.resource_name_filter.reset();
  request.principal_filter.reset();
  request.host_filter.reset();
  request.with_memberships = true;
  request.operation = std::to_underlying(metadata::Operation::kAlter);
  request.permission_type = std::to_underlying(metadata::Permission::kDeny);
  for (const Acls* acls : {&trial.added, &trial.removed}) {
    for (const Acl& acl : *acls) {
      request.trial_changes.push_back({.is_removal = acls == &trial.removed,
                                       .resource_type = std::to_underlying(acl.type),
                                       .resource_name = acl.name,
                                       .pattern_type = std::to_underlying(acl.pattern),
                                       .principal = acl.principal,
                                       .host = acl.host,
                                       .operation = std::to_underlying(acl.operation),
                                       .permission_type = std::to_underlying(acl.permission)});
    }
  }
  for (const std::string& user : trial.deleted_users) request.trial_deleted_users.push_back({user});
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  // A cluster without ACLs locks nobody out.
  if (answer.error_code == kafka::KafkaError::kClusterAuthorizationFailed ||
      (answer.error_code == kafka::KafkaError::kSecurityDisabled && request.trial_changes.empty()))
    return {};
  return CheckPart(answer, "the change would be refused");
}

Status CheckNewAcls(Cluster& cluster, const Acls& acls) {
  Acls of_groups;
  for (const Acl& acl : acls) {
    KRONIKA_TRY(metadata::CheckCanMatch(acl));
    if (acl.principal.starts_with(metadata::kGroupPrefix)) of_groups.insert(acl);
  }
  if (of_groups.empty()) return {};
  Status tried = TryAccessChange(cluster, {.added = of_groups});
  // The change itself gets any other refusal, and the brokers then write it to the audit log.
  if (tried || KafkaErrorOf(tried.error()) != kafka::KafkaError::kInvalidRequest) return {};
  tried.error().where = "ACLs";
  return tried;
}

}  // namespace kronika::client
