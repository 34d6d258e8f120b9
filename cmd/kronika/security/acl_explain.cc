// `kronika acl explain`: the ACL that decides a request, and the groups of the caller.
//
// Main thread. It reads all ACLs and memberships, and runs the brokers' own decision on them. It
// cannot know the super users of their node files.
#include <fmt/format.h>

#include <map>

#include "client/admin/access.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kronika/security/acl_choice.h"

namespace kronika::cmd {
namespace {

using metadata::Operation;
using metadata::ResourceType;

struct AccessRequest {
  metadata::Caller caller;
  Operation operation = Operation::kAny;
  ResourceType type = ResourceType::kCluster;
  std::string name{metadata::kClusterResource.name};
};

Result<metadata::Caller> ReadExplainedCaller(const Arguments& arguments) {
  const std::string& user = arguments.Text("--user");
  if (user.empty() || user.starts_with("User:"))
    return Fail(ErrorCode::kInvalidArgument, "--user takes a name, without 'User:'");
  metadata::Caller out{.principal = "User:" + user,
                       .address = metadata::NormalAddress(arguments.Text("--host"))};
  if (arguments.Has("--host") && out.address.empty())
    return Fail(ErrorCode::kInvalidArgument, "--host takes the one IP address of the client");
  for (const std::string& group : arguments.List("--token-group")) {
    KRONIKA_TRY(metadata::CheckUserGroupName(group));
    out.groups.push_back(metadata::PrincipalOfGroup(group));
  }
  return out;
}

Result<AccessRequest> ReadAccessRequest(const Arguments& arguments) {
  AccessRequest out;
  KRONIKA_ASSIGN(out.caller, ReadExplainedCaller(arguments));
  int resources = arguments.Has("--cluster") ? 1 : 0;
  for (const auto type :
       {ResourceType::kTopic, ResourceType::kGroup, ResourceType::kTransactionalId}) {
    const std::string option = "--" + AclWord(NameOf(type));
    if (!arguments.Has(option)) continue;
    ++resources;
    out.type = type;
    out.name = arguments.Text(option);
  }
  if (resources != 1) {
    return Fail(ErrorCode::kInvalidArgument,
                "specify exactly one of --topic, --group, --transactional-id and --cluster");
  }
  out.operation = ParseOperation(arguments.Text("--operation")).value_or(Operation::kAll);
  Operations possible = OperationsOf(out.type);
  possible.erase(Operation::kAll);
  if (possible.contains(out.operation)) return out;
  std::string words;
  for (const Operation each : possible)
    words += (words.empty() ? "" : ", ") + AclWord(NameOf(each));
  return Fail(ErrorCode::kInvalidArgument, "for this resource, --operation takes one of " + words);
}

bool IsAllowing(const std::optional<metadata::Acl>& acl) {
  return acl && acl->permission == metadata::Permission::kAllow;
}

std::optional<metadata::Acl> FindDecidingAcl(const metadata::AclStore& acls,
                                             const AccessRequest& request) {
  auto own = acls.Explain(request.caller, request.operation, {request.type, request.name});
  const bool cluster_counts =
      request.type == ResourceType::kTopic &&
      (request.operation == Operation::kCreate || request.operation == Operation::kDelete);
  if (IsAllowing(own) || !cluster_counts) return own;
  auto wider = acls.Explain(request.caller, request.operation, metadata::kClusterResource);
  return IsAllowing(wider) ? wider : own;
}

// The source of each of the caller's groups, by its principal: "stored" or "token".
using Memberships = std::map<std::string, std::string_view>;

Memberships MembershipsOf(const metadata::AclStore& acls, const metadata::Caller& caller) {
  Memberships out;
  for (const std::string& group : caller.groups) out[group] = "token";
  for (const std::string& group : acls.GroupsOf(caller.principal)) out[group] = "stored";
  return out;
}

void PrintMemberships(const metadata::Caller& caller, const Memberships& groups) {
  if (groups.empty()) return PrintLine(Printable(caller.principal + " is in no user group"));
  for (const auto& [group, source] : groups) {
    PrintLine(
        Printable(fmt::format("{} is in {} {}", caller.principal, group,
                              source == "stored" ? "by `kronika user-group`" : "by its token")));
  }
}

void AddMembership(kafka::JsonText& json, const Memberships::value_type& membership) {
  AddField(json, "group", membership.first.substr(metadata::kGroupPrefix.size()));
  AddField(json, "membership", membership.second);
}

void PrintDecision(Format format, const metadata::AclStore& acls, const AccessRequest& request) {
  const auto acl = FindDecidingAcl(acls, request);
  const std::string_view decision = IsAllowing(acl) ? "allowed" : "denied";
  const Memberships groups = MembershipsOf(acls, request.caller);
  if (ForPeople(format)) {
    PrintLine(Printable(acl ? fmt::format("{} by the ACL: {}", decision, Describe(*acl))
                            : "denied, because no ACL allows it"));
    return PrintMemberships(request.caller, groups);
  }
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "decision", decision);
  if (acl) {
    json.Key("acl");
    json.BeginObject();
    AclTable({*acl}).AddFields(json, 0);
    json.EndObject();
  }
  if (acl && groups.contains(acl->principal)) AddMembership(json, *groups.find(acl->principal));
  json.Key("groups");
  json.BeginArray();
  for (const auto& membership : groups) {
    json.BeginObject();
    AddMembership(json, membership);
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  PrintDocument(format, json.Take());
}

bool DependsOnHost(const metadata::AclStore& acls, AccessRequest request) {
  const bool allowed = acls.Allows(request.caller, request.operation, {request.type, request.name});
  std::set<std::string> hosts;
  for (const metadata::Acl& acl : acls.Find(
           {.type = request.type, .pattern = metadata::PatternType::kMatch, .name = request.name}))
    hosts.insert(acl.host);
  return std::ranges::any_of(hosts, [&](const std::string& host) {
    request.caller.address = host;
    return acls.Allows(request.caller, request.operation, {request.type, request.name}) != allowed;
  });
}

int ExplainAccess(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto request = ReadAccessRequest(arguments);
  if (!request) return UsageError(request.error());
  const auto acls = client::DescribeAclStore(cluster);
  if (!acls) return OperationError(acls.error());
  PrintDecision(format, *acls, *request);
  if (!arguments.Has("--host") && DependsOnHost(*acls, *request))
    PrintMessage("note: the answer differs for some client addresses; specify one with --host");
  const auto mode = client::DescribeRightsMode(cluster);
  if (mode && *mode != NameOf(metadata::RightsMode::kEnforce))
    PrintMessage(fmt::format("note: the authorization mode is '{}', so nothing is denied", *mode));
  return kExitOk;
}

}  // namespace

CommandList AclExplainCommands() {
  return {{.noun = "acl",
           .verb = "explain",
           .help = "Show which ACL allows or denies a request, unless it comes from a super user",
           .options = WithClientOptions(
               {{.name = "--user", .value = "USER", .help = "The user who asks", .required = true},
                {.name = "--token-group",
                 .value = "NAME",
                 .help = "A group in the user's OAuth token",
                 .repeated = true},
                {.name = "--host", .value = "ADDRESS", .help = "The client's IP address"},
                {.name = "--operation",
                 .value = "read|write|create|delete|alter|describe|describe-configs|alter-configs|"
                          "cluster-action|idempotent-write",
                 .help = "The one operation that is requested",
                 .required = true},
                {.name = "--topic", .value = "TOPIC", .help = "Topic resource"},
                {.name = "--group", .value = "GROUP", .help = "Consumer group resource"},
                {.name = "--transactional-id", .value = "ID", .help = "Transactional id resource"},
                {.name = "--cluster", .help = "The cluster resource"}}),
           .run = &WithCluster<ExplainAccess>}};
}

}  // namespace kronika::cmd
