// `kronika acl`: who may do what.
//
// Main thread. Adding what is there is a success. Removing nothing is not: a right that was meant
// to end would go on.
#include <fmt/format.h>

#include <cstdio>

#include "client/admin/access.h"
#include "client/admin/lockout.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/lockout_question.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/security/acl_choice.h"
#include "services/mirror/control/acl_scope.h"

namespace kronika::cmd {
namespace {

using client::Acls;
using client::Cluster;
using metadata::Acl;

void TellIfNotEnforced(Cluster& cluster) {
  const auto mode = client::DescribeRightsMode(cluster);
  if (!mode || *mode == NameOf(metadata::RightsMode::kEnforce)) return;
  std::fprintf(stderr,
               "kronika: note: the authorization mode is '%s', so ACLs are not enforced until you "
               "run `kronika rights enforce`\n",
               mode->c_str());
}

// A mistyped name in a denial or a removal leaves a right that was meant to end.
void TellOfUnknownDenied(Cluster& cluster, const Acls& denials) {
  const auto all = client::DescribeAcls(cluster, metadata::kAclsAndMemberships);
  if (!all) return;
  std::set<std::string> unknown;
  for (const Acl& acl : denials) unknown.insert(acl.principal);
  unknown.erase(std::string(metadata::kEveryUser));
  unknown.erase(std::string(metadata::kAnonymous));
  for (const Acl& acl : *all) {
    if (acl.permission == metadata::Permission::kAllow) unknown.erase(acl.principal);
    if (IsMembership(acl)) unknown.erase(metadata::PrincipalOfGroup(acl.name));
  }
  for (const std::string& principal : unknown) {
    PrintMessage("note: no allow ACL names the principal '" + principal + "'; check its spelling");
  }
}

void TellOfMissing(const Acls& named, const Acls& found) {
  for (const Acl& acl : named) {
    if (found.contains(acl)) continue;
    PrintMessage(fmt::format("note: there is no ACL for '{}' to {} {} '{}'", acl.principal,
                             AclWord(NameOf(acl.operation)), AclWord(NameOf(acl.type)), acl.name));
  }
}

// A mirror link turns a wide rule into narrow ones, which its removal does not take along.
void TellOfRemainingGrants(Cluster& cluster, const Acls& removed) {
  const auto store = client::DescribeAclStore(cluster);
  if (!store) return;
  if (const auto remaining = mirror::control::DescribeRemainingGrants(*store, removed))
    PrintMessage("warning: " + *remaining);
}

int AclAdd(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto choice = AclChoice::Read(arguments);
  if (!choice) return UsageError(choice.error());
  if (const Status usable = choice->CheckForAdding(); !usable) return UsageError(usable.error());
  const Acls acls = choice->Combinations();
  if (const Status usable = client::CheckNewAcls(cluster, acls); !usable)
    return OperationError(usable.error());
  if (const Status wanted =
          ConfirmLockout(arguments, client::LockoutWarning(cluster, {.added = acls}));
      !wanted)
    return OperationError(wanted.error());
  if (arguments.Has("--dry-run")) {
    if (const Status valid = client::TryAccessChange(cluster, {.added = acls}); !valid)
      return OperationError(valid.error());
    Print(format, AclTable(acls, "would be added"));
    return kExitOk;
  }
  if (const Status made = client::CreateAcls(cluster, acls); !made)
    return OperationError(made.error());
  client::AwaitAcl(cluster, *acls.rbegin(), /*present=*/true);
  Print(format, AclTable(acls, "added"));
  if (arguments.Has("--deny")) TellOfUnknownDenied(cluster, acls);
  TellIfNotEnforced(cluster);
  return kExitOk;
}

int Remove(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto choice = AclChoice::Read(arguments);
  if (!choice) return UsageError(choice.error());
  auto acls = client::DescribeAcls(cluster, {});
  if (!acls) return OperationError(acls.error());
  const Acls exact = choice->Combinations();
  std::erase_if(*acls, [&](const Acl& acl) {
    return choice->complete() ? !exact.contains(acl)
                              : !choice->Takes(acl, AclChoice::Reach::kNamed);
  });
  if (acls->empty()) {
    if (choice->complete()) TellOfRemainingGrants(cluster, exact);
    return OperationError(
        {ErrorCode::kNotFound,
         "there is no such ACL; `kronika acl list` with the same options shows those that apply. "
         "Removing a denial needs --deny; removing an ACL for a host needs --host, as it is "
         "listed"});
  }
  if (choice->complete()) TellOfMissing(exact, *acls);
  std::vector<metadata::AclFilter> filters;
  for (const Acl& acl : *acls) filters.push_back(client::FilterFor(acl));
  const auto lockout = client::LockoutWarning(cluster, {.removed = filters});
  if (arguments.Has("--dry-run") || (!choice->complete() && !arguments.Has("--yes"))) {
    if (const Status valid = client::TryAccessChange(cluster, {.removed = *acls}); !valid)
      return OperationError(valid.error());
    Print(format, AclTable(*acls, "would be removed"));
    if (lockout) PrintMessage("warning: " + *lockout);
    if (arguments.Has("--dry-run")) return kExitOk;
    return UsageError({ErrorCode::kInvalidArgument,
                       "nothing was removed: specify user, resource and operations, or remove all "
                       "of these with --yes"});
  }
  if (const Status wanted = ConfirmLockout(arguments, lockout); !wanted)
    return OperationError(wanted.error());
  if (const Status gone = client::DeleteAcls(cluster, filters); !gone)
    return OperationError(gone.error());
  client::AwaitAcl(cluster, *acls->rbegin(), /*present=*/false);
  Print(format, AclTable(*acls, "removed"));
  TellOfRemainingGrants(cluster, choice->complete() ? exact : *acls);
  TellIfNotEnforced(cluster);
  return kExitOk;
}

int AclList(const Arguments& arguments, Cluster& cluster, Format format) {
  auto choice = AclChoice::Read(arguments);
  if (!choice) return UsageError(choice.error());
  const auto store = client::DescribeAclStore(cluster);
  if (!store) return OperationError(store.error());
  choice->AddGroupsOfUsers(*store);
  Acls applying;
  for (const Acl& acl : store->Find({})) {
    if (choice->Takes(acl, AclChoice::Reach::kApplying)) applying.insert(acl);
  }
  Print(format, AclTable(applying));
  if (!applying.empty() && !arguments.Has(kWatchOption.name)) TellIfNotEnforced(cluster);
  return kExitOk;
}

std::vector<Option> WithAclOptions(const std::vector<Option>& more) {
  std::vector<Option> out = {
      {.name = "--user",
       .value = "USER",
       .help = "User that the ACL applies to; '*' matches all users",
       .repeated = true},
      {.name = "--user-group",
       .value = "NAME",
       .help = "User group that the ACL applies to; see `kronika user-group`",
       .repeated = true},
      {.name = "--principal",
       .value = "User:NAME",
       .help = "A user or a user group, written as a principal: User:NAME or Group:NAME",
       .repeated = true},
      {.name = "--topic",
       .value = "TOPIC",
       .help = "Topic resource; '*' matches all topics",
       .repeated = true},
      {.name = "--group",
       .value = "GROUP",
       .help = "Group resource; '*' matches all groups",
       .repeated = true},
      {.name = "--transactional-id",
       .value = "ID",
       .help = "Transactional id resource; '*' matches all ids",
       .repeated = true},
      {.name = "--cluster", .help = "The cluster resource"},
      {.name = "--prefix", .help = "Treat resource names as prefixes"},
      {.name = "--operation",
       .value = "all|read|write|create|delete|alter|describe|describe-configs|"
                "alter-configs|cluster-action|idempotent-write",
       .help = "Comma-separated list of operations",
       .repeated = true},
      {.name = "--producer",
       .help = "Write, describe and create on topics; write and describe on transactional ids"},
      {.name = "--consumer", .help = "Read and describe on topics; read on groups"},
      {.name = "--deny", .help = "Deny ACLs, which take precedence over allow ACLs"},
      {.name = "--host",
       .value = "ADDRESS",
       .help = "Only from this IP address, or from a range such as 10.1.0.0/16",
       .repeated = true}};
  out.insert(out.end(), more.begin(), more.end());
  return WithClientOptions(std::move(out));
}

}  // namespace

CommandList AclCommands() {
  return {{.noun = "acl",
           .verb = "add",
           .help = "Allow or deny operations on topics, groups or the cluster",
           .options = WithAclOptions({kForceLockoutOption, kDryRunOption}),
           .run = &WithCluster<AclAdd>},
          {.noun = "acl",
           .verb = "remove",
           .help = "Remove the ACLs that `acl add` creates with the same options",
           .options = WithAclOptions(
               {{.name = "--yes",
                 .help = "If user, resource or operations are omitted, remove all matching ACLs"},
                kForceLockoutOption,
                kDryRunOption}),
           .run = &WithCluster<Remove>},
          {.noun = "acl",
           .verb = "list",
           .help = "List all ACLs, or those that apply to the given user or resource",
           .options = WithAclOptions({kWatchOption}),
           .run = &Watched<AclList>}};
}

}  // namespace kronika::cmd
