// `kronika user-group`: the members of user groups that the cluster stores.
//
// Main thread. A group exists while it has members or ACLs. As with ACLs, adding what is there is a
// success, and removing what is not there is an error.
#include <fmt/format.h>

#include "client/admin/access.h"
#include "client/admin/lockout.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/lockout_question.h"
#include "cmd/cli/watch.h"
#include "metadata/acl/unmatchable.h"
#include "services/mirror/control/acl_scope.h"

namespace kronika::cmd {
namespace {

client::Acls ReadMemberships(const Arguments& arguments) {
  client::Acls out;
  for (const std::string& user : arguments.List("USER"))
    out.insert(metadata::Membership(arguments.Text("NAME"), "User:" + user));
  return out;
}

void PrintMemberships(Format format, const client::Acls& memberships, const std::string& result) {
  std::vector<Column> columns{{"GROUP", "group"}, {"USER", "user"}};
  if (!result.empty()) columns.push_back({"RESULT", "result"});
  Table table(columns);
  for (const metadata::Acl& each : memberships) {
    std::vector<std::string> row{each.name, each.principal.substr(each.principal.find(':') + 1)};
    if (!result.empty()) row.push_back(result);
    table.Add(std::move(row));
  }
  Print(format, table);
}

// Such a name is right for a certificate, a ticket or a token, and otherwise a typing error.
void NoteUsersWithoutPassword(client::Cluster& cluster, const std::vector<std::string>& names) {
  const auto known = client::DescribeUsers(cluster, {});
  for (const std::string& name : names) {
    if (known && !known->contains(name))
      PrintMessage(fmt::format(
          "note: the user '{}' has no password; check the name, unless it logs in otherwise",
          name));
  }
}

int AddMembers(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const client::Acls wanted = ReadMemberships(arguments);
  for (const metadata::Acl& each : wanted) {
    if (const Status usable = metadata::CheckCanMatch(each); !usable)
      return UsageError(usable.error());
  }
  // Apache Kafka would close the connection.
  if (const auto mode = client::DescribeRightsMode(cluster); !mode)
    return OperationError(mode.error());
  const std::string group = metadata::PrincipalOfGroup(arguments.Text("NAME"));
  const auto acls = client::DescribeAcls(cluster, {.principal = group});
  if (!acls) return OperationError(acls.error());
  Status done = ConfirmLockout(arguments, client::LockoutWarning(cluster, {.added = wanted}));
  const bool dry_run = arguments.Has("--dry-run");
  if (done)
    done = dry_run ? client::TryAccessChange(cluster, {.added = wanted})
                   : client::CreateAcls(cluster, wanted);
  if (!done) return OperationError(done.error());
  if (!dry_run) client::AwaitAcl(cluster, *wanted.rbegin(), /*present=*/true);
  PrintMemberships(format, wanted, dry_run ? "would be added" : "added");
  NoteUsersWithoutPassword(cluster, arguments.List("USER"));
  if (acls->empty())
    PrintMessage(
        fmt::format("note: no ACL names {} yet; `kronika acl add --user-group` adds one", group));
  return kExitOk;
}

int RemoveMembers(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const client::Acls wanted = ReadMemberships(arguments);
  const auto present = client::DescribeAclStore(cluster);
  if (!present) return OperationError(present.error());
  // A mirror link gives each member its own copy of the group's rules.
  if (const auto remaining = mirror::control::DescribeRemainingGrants(*present, wanted))
    PrintMessage("warning: " + *remaining);
  std::vector<metadata::AclFilter> filters;
  for (const metadata::Acl& each : wanted) {
    if (!present->Contains(each)) {
      return OperationError(
          {ErrorCode::kNotFound,
           fmt::format(
               "{} is not a member of {}, so nothing was removed; `kronika user-group list` "
               "lists the members, except those of OAuth tokens",
               each.principal, each.name)});
    }
    filters.push_back(client::FilterFor(each));
  }
  Status done = ConfirmLockout(arguments, client::LockoutWarning(cluster, {.removed = filters}));
  const bool dry_run = arguments.Has("--dry-run");
  if (done)
    done = dry_run ? client::TryAccessChange(cluster, {.removed = wanted})
                   : client::DeleteAcls(cluster, filters);
  if (!done) return OperationError(done.error());
  if (!dry_run) client::AwaitAcl(cluster, *wanted.rbegin(), /*present=*/false);
  PrintMemberships(format, wanted, dry_run ? "would be removed" : "removed");
  const std::string group = metadata::PrincipalOfGroup(arguments.Text("NAME"));
  if (!present->Find({.principal = group, .permission = metadata::Permission::kDeny}).empty())
    PrintMessage(fmt::format("note: the DENY ACLs of {} do not apply to former members", group));
  return kExitOk;
}

int ListMembers(const Arguments& arguments, client::Cluster& cluster, Format format) {
  auto all = client::DescribeAcls(cluster, metadata::kAclsAndMemberships);
  if (!all) return OperationError(all.error());
  std::erase_if(*all, [&](const metadata::Acl& each) {
    return !IsMembership(each) || (arguments.Has("NAME") && each.name != arguments.Text("NAME")) ||
           (arguments.Has("--user") && each.principal != "User:" + arguments.Text("--user"));
  });
  PrintMemberships(format, *all, "");
  return kExitOk;
}

}  // namespace

CommandList UserGroupCommands() {
  const auto changing = WithClientOptions(
      {{.name = "NAME", .help = "The group's name", .required = true},
       {.name = "USER", .help = "The users' names", .required = true, .repeated = true},
       kForceLockoutOption,
       kDryRunOption});
  return {{.noun = "user-group",
           .verb = "add",
           .help = "Add users to a group, however they log in",
           .options = changing,
           .run = &WithCluster<AddMembers>},
          {.noun = "user-group",
           .verb = "remove",
           .help = "Remove users from a group",
           .options = changing,
           .run = &WithCluster<RemoveMembers>},
          {.noun = "user-group",
           .verb = "list",
           .help = "List the members of all groups, or of one",
           .options = WithClientOptions(
               {{.name = "NAME", .help = "The group's name"},
                {.name = "--user", .value = "USER", .help = "Only the groups of this user"},
                kWatchOption}),
           .run = &Watched<ListMembers>}};
}

}  // namespace kronika::cmd
