// See acl_choice.h.
#include "cmd/kronika/security/acl_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "cmd/cli/client_arguments.h"
#include "metadata/acl/address_range.h"

namespace kronika::cmd {
namespace {

using metadata::Acl;
using metadata::PatternType;
using metadata::Permission;
using metadata::ResourceType;

std::unexpected<Error> InvalidChoice(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

}  // namespace

std::string AclWord(std::string_view name) {
  std::string out;
  for (const unsigned char letter : name)
    out += letter == '_' ? '-' : static_cast<char>(std::tolower(letter));
  return out;
}

Table AclTable(const std::set<Acl>& acls, const std::string& result) {
  std::vector<Column> columns{{"PRINCIPAL", "principal"},   {"HOST", "host"},
                              {"PERMISSION", "permission"}, {"OPERATION", "operation"},
                              {"RESOURCE", "resource"},     {"NAME", "name"},
                              {"PATTERN", "pattern"}};
  if (!result.empty()) columns.push_back({"RESULT", "result"});
  Table table(columns);
  for (const Acl& acl : acls) {
    std::vector<std::string> row{acl.principal,
                                 acl.host,
                                 AclWord(NameOf(acl.permission)),
                                 AclWord(NameOf(acl.operation)),
                                 AclWord(NameOf(acl.type)),
                                 acl.name,
                                 AclWord(NameOf(acl.pattern))};
    if (!result.empty()) row.push_back(result);
    table.Add(std::move(row));
  }
  return table;
}

Result<AclChoice> AclChoice::Read(const Arguments& arguments) {
  AclChoice out(arguments);
  KRONIKA_TRY(out.ReadCallers());
  const auto pattern = arguments.Has("--prefix") ? PatternType::kPrefixed : PatternType::kLiteral;
  for (const auto type :
       {ResourceType::kTopic, ResourceType::kGroup, ResourceType::kTransactionalId}) {
    for (const auto& name : arguments.List("--" + AclWord(NameOf(type))))
      out.resources_.push_back({.type = type, .pattern = pattern, .name = name});
  }
  if (arguments.Has("--prefix") && out.resources_.empty())
    return InvalidChoice("--prefix requires --topic, --group or --transactional-id");
  if (arguments.Has("--cluster"))
    out.resources_.push_back(
        {.type = ResourceType::kCluster, .name = std::string(metadata::kClusterResource.name)});
  for (const auto& list : arguments.List("--operation")) {
    if (list.empty()) return InvalidChoice("--operation is empty");
    for (const auto word : SplitAt(list, ',')) {
      const auto operation = ParseOperation(word);
      if (!operation)
        return InvalidChoice(fmt::format("unknown operation '{}'; --help lists them", word));
      out.operations_.insert(*operation);
    }
  }
  return out;
}

Status AclChoice::ReadCallers() {
  for (const auto& user : arguments_.List("--user")) {
    if (user.empty() || user.starts_with(metadata::kUserPrefix))
      return InvalidChoice("--user takes a name, without 'User:'");
    principals_.insert("User:" + user);
  }
  for (const auto& group : arguments_.List("--user-group")) {
    if (group.empty() || group.starts_with(metadata::kGroupPrefix))
      return InvalidChoice("--user-group takes a name, without 'Group:'");
    principals_.insert(metadata::PrincipalOfGroup(group));
  }
  for (const auto& principal : arguments_.List("--principal")) principals_.insert(principal);
  for (const auto& host : arguments_.List("--host")) {
    const std::string normal = metadata::NormalHost(host);
    if (!metadata::AddressRange::Parse(normal).is_valid())
      return InvalidChoice(
          "--host takes an IP address, a range such as 10.1.0.0/16, or '*', not '" + host + "'");
    hosts_.insert(normal);
  }
  return {};
}

bool AclChoice::names_operations() const {
  return !operations_.empty() || arguments_.Has("--producer") || arguments_.Has("--consumer");
}

Operations AclChoice::OperationsOn(ResourceType type) const {
  Operations out = OperationsOfRoles(arguments_, type);
  out.insert(operations_.begin(), operations_.end());
  return out;
}

std::set<Acl> AclChoice::Combinations() const {
  const auto permission = arguments_.Has("--deny") ? Permission::kDeny : Permission::kAllow;
  const auto hosts = hosts_.empty() ? std::set{std::string(metadata::kWildcard)} : hosts_;
  std::set<Acl> out;
  for (const Acl& on : resources_) {
    for (const auto operation : OperationsOn(on.type)) {
      for (const auto& principal : principals_) {
        for (const auto& host : hosts)
          out.insert({on.type, on.pattern, on.name, principal, host, operation, permission});
      }
    }
  }
  return out;
}

Status AclChoice::CheckForAdding() const {
  if (principals_.empty())
    return InvalidChoice("a principal is required: --user, --user-group or --principal");
  if (resources_.empty())
    return InvalidChoice(
        "a resource is required: --topic, --group, --transactional-id or --cluster");
  if (!names_operations())
    return InvalidChoice("an operation is required: --operation, --producer or --consumer");
  if (arguments_.Has("--deny") && (arguments_.Has("--producer") || arguments_.Has("--consumer")))
    return InvalidChoice(
        "--deny requires --operation: producers and consumers both need describe, so denying one "
        "role would block both");
  for (const Acl& resource : resources_) {
    if (OperationsOn(resource.type).empty())
      return InvalidChoice(
          fmt::format("--{} requires --operation, because the role has no operation on it",
                      AclWord(NameOf(resource.type))));
  }
  for (const Acl& acl : Combinations()) KRONIKA_TRY(metadata::CheckCanMatch(acl));
  return {};
}

void AclChoice::AddGroupsOfUsers(const metadata::AclStore& acls) {
  for (const std::string& principal : std::set(principals_)) {
    const auto groups = acls.GroupsOf(principal);
    principals_.insert(groups.begin(), groups.end());
  }
}

bool AclChoice::Takes(const Acl& acl, Reach reach) const {
  const bool wide = reach == Reach::kApplying;
  const auto among = [wide](const auto& named, const auto& value, const auto& wildcard) {
    return named.empty() || named.contains(value) || (wide && value == wildcard);
  };
  const auto covers = [&](const Acl& resource) {
    const bool widened = wide && resource.pattern == PatternType::kLiteral;
    return metadata::Matches(
        {resource.type, widened ? PatternType::kMatch : resource.pattern, resource.name}, acl);
  };
  const Operations operations = OperationsOn(acl.type);
  if (names_operations() && operations.empty()) return false;
  const bool denies = acl.permission == Permission::kDeny;
  if (arguments_.Has("--deny") ? !denies : denies && !wide) return false;
  const auto in_range = [&](const std::string& host) {
    return wide &&
           metadata::AddressRange::Parse(acl.host).Contains(metadata::AddressRange::Parse(host));
  };
  return among(principals_, acl.principal, metadata::kEveryUser) &&
         (among(hosts_, acl.host, metadata::kWildcard) || std::ranges::any_of(hosts_, in_range)) &&
         among(operations, acl.operation, metadata::Operation::kAll) &&
         (resources_.empty() || std::ranges::any_of(resources_, covers));
}

}  // namespace kronika::cmd
