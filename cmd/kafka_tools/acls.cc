// kafka-acls.sh: adds, removes and lists ACLs.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>
#include <iterator>

#include "client/admin/access.h"
#include "client/admin/lockout.h"
#include "cmd/cli/acl_words.h"
#include "cmd/cli/lockout_question.h"
#include "cmd/cli/terminal/input_lines.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

using client::Acls;
using metadata::Acl;
using metadata::Operation;
using metadata::PatternType;
using metadata::Permission;
using metadata::ResourceType;

struct Pattern {
  ResourceType type;
  PatternType pattern;
  std::string name;
  auto operator<=>(const Pattern&) const = default;

  metadata::AclFilter Filter() const { return {type, pattern, name}; }
  std::string Text() const {
    return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})", NameOf(type),
                       Printable(name), NameOf(pattern));
  }
};
using AclsByPattern = std::map<Pattern, Acls>;

std::string EntryOf(const Acl& acl) {
  return fmt::format("(principal={}, host={}, operation={}, permissionType={})",
                     Printable(acl.principal), Printable(acl.host), NameOf(acl.operation),
                     NameOf(acl.permission));
}

std::string LinesOf(const Acls& acls) {
  std::string out;
  for (const Acl& acl : acls) out += "\t" + EntryOf(acl) + "\n";
  return out;
}

std::set<std::string> TrimmedValues(const Arguments& arguments, std::string_view option) {
  std::set<std::string> out;
  for (const auto& value : arguments.List(option)) out.emplace(JavaTrim(value));
  return out;
}

UseCheck CheckAclsUse(const Arguments& arguments) {
  const auto has = [&](std::string_view option) { return arguments.Has(option); };
  if (!has("--bootstrap-server"))
    return Misuse("One of --bootstrap-server or --bootstrap-controller must be specified");
  if (has("--list") + has("--add") + has("--remove") != 1)
    return Misuse("Command must include exactly one action: --list, --add, --remove. ");
  KRONIKA_TRY(Exclude(arguments, "--list",
                      {"--producer", "--consumer", "--allow-host", "--allow-principal",
                       "--deny-host", "--deny-principal"}));
  for (const auto* role : {"--producer", "--consumer"})
    KRONIKA_TRY(Exclude(arguments, role, {"--operation", "--deny-principal", "--deny-host"}));
  if (has("--principal") && !has("--list"))
    return Misuse("The --principal option is only available if --list is set");
  if (has("--producer") && !has("--topic"))
    return Misuse("With --producer you must specify a --topic");
  if (has("--idempotent") && !has("--producer"))
    return Misuse("The --idempotent option is only available if --producer is set");
  const bool for_producers = !has("--producer") && (has("--cluster") || has("--transactional-id"));
  if (has("--consumer") && (!has("--topic") || !has("--group") || for_producers)) {
    return Misuse(
        "With --consumer you must specify a --topic and a --group and no --cluster or "
        "--transactional-id option should be specified.");
  }
  // Kafka's tool ignores these without a principal, and so would remove all ACLs of the resource.
  if (has("--allow-host")) KRONIKA_TRY(Require(arguments, {"--allow-principal"}));
  if (has("--deny-host")) KRONIKA_TRY(Require(arguments, {"--deny-principal"}));
  if (has("--remove") && (has("--operation") || has("--producer") || has("--consumer")) &&
      !has("--deny-principal"))
    KRONIKA_TRY(Require(arguments, {"--allow-principal"}));
  return {};
}

std::expected<PatternType, WrongUse> ReadPatternType(const Arguments& arguments) {
  if (!arguments.Has("--resource-pattern-type")) return PatternType::kLiteral;
  const std::string& text = arguments.Text("--resource-pattern-type");
  for (const auto type :
       {PatternType::kAny, PatternType::kMatch, PatternType::kLiteral, PatternType::kPrefixed}) {
    if (JavaLowerCase(NameOf(type)) != JavaLowerCase(text)) continue;
    if (type >= PatternType::kLiteral || !arguments.Has("--add")) return type;
    return Misuse(fmt::format(
        "A '--resource-pattern-type' value of '{}' is not valid when adding acls.", NameOf(type)));
  }
  return Misuse(fmt::format("Cannot parse argument '{}' of option resource-pattern-type", text));
}

std::set<Pattern> ReadPatterns(const Arguments& arguments, PatternType pattern) {
  std::set<Pattern> out;
  for (const auto& [option, type] : {std::pair{"--topic", ResourceType::kTopic},
                                     {"--group", ResourceType::kGroup},
                                     {"--transactional-id", ResourceType::kTransactionalId},
                                     {"--delegation-token", ResourceType::kDelegationToken},
                                     {"--user-principal", ResourceType::kUser}}) {
    for (const auto& name : TrimmedValues(arguments, option)) out.insert({type, pattern, name});
  }
  if ((arguments.Has("--cluster") && pattern == PatternType::kLiteral) ||
      arguments.Has("--idempotent"))
    out.insert({ResourceType::kCluster, PatternType::kLiteral,
                std::string(metadata::kClusterResource.name)});
  return out;
}

std::expected<Operations, WrongUse> ReadOperations(const Arguments& arguments, ResourceType type) {
  if (arguments.Has("--idempotent") && type == ResourceType::kCluster)
    return Operations{Operation::kIdempotentWrite};
  if (arguments.Has("--producer") || arguments.Has("--consumer"))
    return OperationsOfRoles(arguments, type);
  Operations out;
  for (const auto& word : arguments.List("--operation"))
    out.insert(ParseOperation(word).value_or(Operation::kAny));
  if (out.empty()) out.insert(Operation::kAll);
  if (std::ranges::includes(OperationsOf(type), out)) return out;
  std::vector<std::string_view> names;
  for (const auto operation : OperationsOf(type)) names.push_back(NameOf(operation));
  return Misuse(fmt::format("ResourceType {} only supports operations [{}]", NameOf(type),
                            fmt::join(names, ", ")));
}

Acls ReadEntries(const Arguments& arguments, const Pattern& on, const Operations& operations) {
  Acls out;
  for (const auto permission : {Permission::kAllow, Permission::kDeny}) {
    const std::string option = "--" + JavaLowerCase(NameOf(permission));
    auto hosts = TrimmedValues(arguments, option + "-host");
    if (hosts.empty()) hosts.emplace(metadata::kWildcard);
    for (const auto& principal : TrimmedValues(arguments, option + "-principal")) {
      for (const auto& host : hosts) {
        for (const auto operation : operations)
          out.insert({on.type, on.pattern, on.name, principal, host, operation, permission});
      }
    }
  }
  return out;
}

std::expected<AclsByPattern, WrongUse> ReadAcls(const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto type, ReadPatternType(arguments));
  AclsByPattern out;
  for (const Pattern& pattern : ReadPatterns(arguments, type)) {
    KRONIKA_ASSIGN(const auto operations, ReadOperations(arguments, pattern.type));
    if (operations.empty()) continue;
    out[pattern] = ReadEntries(arguments, pattern, operations);
    if (arguments.Has("--add") && out[pattern].empty())
      return Misuse(
          "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  }
  if (!out.empty() || arguments.Has("--list")) return out;
  return Misuse(
      "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or "
      "--delegation-token <Delegation Token ID>");
}

Status Add(client::Cluster& cluster, const Pattern& pattern, Acls acls) {
  KRONIKA_ASSIGN(const auto existing, client::DescribeAcls(cluster, pattern.Filter()));
  // "Already exists" must not confirm a rule that is stored but not in force.
  if (std::ranges::includes(existing, acls))
    KRONIKA_TRY(client::TryAccessChange(cluster, {.added = acls}));
  for (const Acl& acl : existing) {
    if (acls.erase(acl) > 0)
      PrintLine(
          fmt::format("Acl (pattern={}, entry={}) already exists.", pattern.Text(), EntryOf(acl)));
  }
  if (acls.empty()) return {};
  PrintLine(fmt::format("Adding ACLs for resource `{}`: \n {}", pattern.Text(), LinesOf(acls)));
  return client::CreateAcls(cluster, acls);
}

std::vector<metadata::AclFilter> FiltersOf(const Pattern& pattern, const Acls& acls) {
  std::vector<metadata::AclFilter> out;
  for (const Acl& acl : acls) out.push_back(client::FilterFor(acl));
  if (out.empty()) out.push_back(pattern.Filter());
  return out;
}

client::AclChange ChangeOf(const Arguments& arguments, const AclsByPattern& wanted) {
  client::AclChange out;
  for (const auto& [pattern, acls] : wanted) {
    if (arguments.Has("--add")) {
      out.added.insert(acls.begin(), acls.end());
    } else {
      std::ranges::move(FiltersOf(pattern, acls), std::back_inserter(out.removed));
    }
  }
  return out;
}

Status Remove(client::Cluster& cluster, const Pattern& pattern, const Acls& acls, bool force) {
  if (!force) {
    const std::string what =
        acls.empty() ? "delete all ACLs for" : "remove ACLs: \n " + LinesOf(acls) + " from";
    PrintLine(fmt::format("Are you sure you want to {} resource filter `{}`? (y/n)", what,
                          pattern.Text()));
    std::string answer;
    if (!InputLines(std::cin, [](std::string_view) {}).Next(answer).value_or(false))
      return BadInput("no confirmation was received; use --force to remove without a prompt");
    if (JavaLowerCase(JavaTrim(answer)) != "y") return {};
  }
  return client::DeleteAcls(cluster, FiltersOf(pattern, acls));
}

Status List(client::Cluster& cluster, const AclsByPattern& wanted,
            std::set<std::string> principals) {
  std::vector<metadata::AclFilter> filters(wanted.empty() ? 1 : 0);
  for (const auto& [pattern, acls] : wanted) filters.push_back(pattern.Filter());
  Acls all;
  for (const auto& filter : filters) {
    KRONIKA_ASSIGN(auto found, client::DescribeAcls(cluster, filter));
    all.merge(found);
  }
  if (principals.empty()) principals.emplace();
  for (const auto& principal : principals) {
    if (!principal.empty()) PrintLine("ACLs for principal `" + principal + "`");
    AclsByPattern shown;
    for (const Acl& acl : all) {
      if (principal.empty() || acl.principal == principal)
        shown[{acl.type, acl.pattern, acl.name}].insert(acl);
    }
    for (const auto& [pattern, acls] : shown)
      PrintLine(fmt::format("Current ACLs for resource `{}`:\n{}", pattern.Text(), LinesOf(acls)));
  }
  return {};
}

Status Act(const Arguments& arguments, const AclsByPattern& wanted) {
  for (const auto* option : {"--allow-principal", "--deny-principal", "--principal"}) {
    for (const auto& principal : arguments.List(option)) {
      if (!principal.contains(':'))
        return BadInput("expected a string in format principalType:principalName but got " +
                        principal);
    }
  }
  KRONIKA_ASSIGN(const auto options, ReadServerOptions(arguments));
  client::Cluster cluster(options);
  if (arguments.Has("--list"))
    return List(cluster, wanted, TrimmedValues(arguments, "--principal"));
  const client::AclChange change = ChangeOf(arguments, wanted);
  KRONIKA_TRY(client::CheckNewAcls(cluster, change.added));
  KRONIKA_TRY(ConfirmLockout(arguments, client::LockoutWarning(cluster, change)));
  for (const auto& [pattern, acls] : wanted)
    KRONIKA_TRY(arguments.Has("--add") ? Add(cluster, pattern, acls)
                                       : Remove(cluster, pattern, acls, arguments.Has("--force")));
  return {};
}

ToolEnd RunAcls(const Arguments& arguments) {
  KRONIKA_TRY(CheckAclsUse(arguments));
  KRONIKA_ASSIGN(const auto wanted, ReadAcls(arguments));
  const Status done = Act(arguments, wanted);
  if (done) return kExitOk;
  PrintLine("Error while executing ACL command: " + TextOf(done.error()));
  return kExitError;
}

Option Repeated(std::string_view name, std::string_view value, std::string_view help) {
  return {.name = name, .value = value, .help = help, .repeated = true};
}

}  // namespace

Tool AclsTool() {
  return {
      .name = "kafka-acls",
      .about = "This tool helps to manage acls on kafka.",
      .options = WithServerOptions({
          {.name = "--add", .help = "Add ACLs"},
          {.name = "--remove", .help = "Remove ACLs; without a principal, all of the resources"},
          {.name = "--list", .help = "List all ACLs, or those of the resources"},
          Repeated("--topic", "name", "A topic; '*' is all"),
          Repeated("--group", "name", "A consumer group; '*' is all"),
          Repeated("--transactional-id", "id", "A transactional id; '*' is all"),
          Repeated("--delegation-token", "id", "A delegation token"),
          Repeated("--user-principal", "principal", "The owner of such tokens"),
          {.name = "--cluster", .help = "The cluster"},
          {.name = "--resource-pattern-type",
           .value = "type",
           .help = "literal (default) or prefixed; for --list and --remove also any or match"},
          Repeated("--operation", "name",
                   "All (default), Read, Write, Describe, AlterConfigs, ..."),
          Repeated("--allow-principal", "User:name", "Who may"),
          Repeated("--deny-principal", "User:name", "Who may not"),
          Repeated("--allow-host", "address", "From where they may; default '*'"),
          Repeated("--deny-host", "address", "From where they may not; default '*'"),
          Repeated("--principal", "User:name", "With --list: only this one's"),
          {.name = "--producer", .help = "Write, Describe and Create on the topics"},
          {.name = "--idempotent", .help = "With --producer: IdempotentWrite on the cluster"},
          {.name = "--consumer", .help = "Read and Describe on the topics, Read on the groups"},
          {.name = "--force", .help = "Do not ask before removing, or before locking yourself out"},
      }),
      .run = &RunAcls,
      .refused = {kBootstrapController}};
}

}  // namespace kronika::cmd
