// kafka-share-groups.sh: its options, and the actions that list and delete.
#include "client/share_groups.h"
#include <fmt/format.h>
#include <algorithm>
#include <set>
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/groups/group_tools.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

Status PrintShareGroupList(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto states,
                 ParseNames(arguments.Text("--state"), {"Stable", "Dead", "Empty"},
                            "Invalid state list '{}'. Valid states are: {}"));
  KRONIKA_ASSIGN(const auto listed,
                 ListGroupsOfKind(cluster, GroupKind::kShare, {.states = states}));
  if (!arguments.Has("--state")) {
    for (const auto& each : listed) PrintLine(Printable(each.group));
    return {};
  }
  PaddedRows rows;
  for (const auto& each : listed) rows.push_back({each.group, each.state});
  PrintPadded({{"GROUP", 15, true}, {"STATE"}}, rows);
  return {};
}

// DeleteGroups would take a consumer group as well.
Status DeleteShareGroups(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto groups, ChosenGroups(cluster, arguments, GroupKind::kShare));
  KRONIKA_ASSIGN(const auto listed, ListGroupsOfKind(cluster, GroupKind::kShare, {}));
  std::map<std::string, std::string> states, objections;
  for (const auto& each : listed) states[each.group] = each.state;
  for (const std::string& group : groups) {
    if (!states.contains(group)) {
      objections[group] = fmt::format(
          "org.apache.kafka.common.errors.GroupIdNotFoundException: Group '{}' is not a "
          "share group.",
          Printable(group));
    } else if (states[group] != "Empty") {
      objections[group] = JavaException{kafka::KafkaError::kNonEmptyGroup,
                                        fmt::format("Share group '{}' is not EMPTY.", group)}
                              .Describe();
    }
  }
  return DeleteChosenGroups(cluster, groups, GroupKind::kShare, objections);
}

Status DeleteStartOffsets(client::Cluster& cluster, const Arguments& arguments) {
  const auto& given = arguments.List("--topic");
  const std::set<std::string> topics(given.begin(), given.end());
  client::Coordinator coordinator(cluster, arguments.Text("--group"));
  auto refused = client::DeleteShareOffsets(coordinator, topics, cluster.RequestDeadline());
  if (!refused) {
    const Error error = refused.error();
    const auto exception = ExceptionOf(error);
    if (!exception) return std::unexpected(error);
    PrintLine("\nError: " + Printable(exception->message));
    refused.emplace();
    for (const std::string& topic : topics) refused->emplace(topic, error);
  }
  PaddedRows rows;
  Status answered;
  for (const std::string& topic : topics) {
    const auto found = refused->find(topic);
    if (found == refused->end()) {
      rows.push_back({topic, "Successful"});
      continue;
    }
    const auto exception = ExceptionOf(found->second);
    if (!exception) answered = std::unexpected(found->second);
    rows.push_back({topic, "Error: " + (exception ? exception->message : found->second.text)});
  }
  PrintLine("");
  PrintPadded({{"TOPIC", 15, true}, {"STATUS"}}, rows);
  return answered;
}

UseCheck CheckShareResetUse(const Arguments& arguments) {
  const auto needs = [&](std::initializer_list<std::string_view> options,
                         std::string_view words) -> UseCheck {
    if (std::ranges::any_of(options, [&](auto each) { return arguments.Has(each); })) return {};
    return Misuse(fmt::format("Option [reset-offsets] takes {}", words));
  };
  KRONIKA_TRY(CheckOneScenario(arguments));
  KRONIKA_TRY(needs({"--execute", "--dry-run"}, "the option: [execute] or [dry-run]"));
  KRONIKA_TRY(needs({"--group"}, "the option: [group]"));
  KRONIKA_TRY(needs({"--all-topics", "--from-file", "--topic"},
                    "one of these options: [all-topics], [from-file], [topic]"));
  KRONIKA_TRY(needs({"--from-file", "--to-current", "--to-datetime", "--to-earliest", "--to-latest",
                     "--to-offset"},
                    "one of these options: [from-file], [to-current], [to-datetime], "
                    "[to-earliest], [to-latest], [to-offset]"));
  // Kafka's tool would take the topics that are named, or those of the file.
  KRONIKA_TRY(Exclude(arguments, "--topic", {"--all-topics", "--from-file"}));
  if (arguments.List("--group").size() == 1) return {};
  return Misuse("Found multiple arguments for option group, but you asked for only one");
}

UseCheck CheckShareGroupsUse(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server"}));
  const bool one = arguments.Has("--group"), all = arguments.Has("--all-groups");
  if (arguments.Has("--describe") && !one && !all)
    return Misuse("Option [describe] takes one of these options: [all-groups], [group]");
  KRONIKA_TRY(CheckViews(arguments));
  if (arguments.Has("--delete")) {
    if (!one && !all) return Misuse("Option [delete] takes the options [group] or [all-groups].");
    if (one && all)
      return Misuse("Option [delete] takes either [group] or [all-groups], not both.");
    if (arguments.Has("--topic") || arguments.Has("--all-topics"))
      return Misuse("Option [delete] does not take the options [topic] or [all-topics].");
  }
  if (arguments.Has("--reset-offsets")) KRONIKA_TRY(CheckShareResetUse(arguments));
  KRONIKA_TRY(CheckScope(arguments));
  if (RequireOneAction(arguments,
                       {"--list", "--describe", "--delete", "--reset-offsets", "--delete-offsets"}))
    return {};
  return Misuse(
      "Command must include exactly one action: --list, --describe, --delete, --reset-offsets, "
      "--delete-offsets.");
}

Status ActOnShareGroups(client::Cluster& cluster, const Arguments& arguments) {
  if (arguments.Has("--list")) return PrintShareGroupList(cluster, arguments);
  if (arguments.Has("--describe")) return DescribeShareGroups(cluster, arguments);
  if (arguments.Has("--delete")) return DeleteShareGroups(cluster, arguments);
  if (arguments.Has("--delete-offsets")) return DeleteStartOffsets(cluster, arguments);
  return ResetChosenGroups(cluster, arguments, GroupKind::kShare);
}

ToolEnd RunShareGroups(const Arguments& arguments) {
  KRONIKA_TRY(CheckShareGroupsUse(arguments));
  return RunGroupTool(arguments, GroupKind::kShare, &ActOnShareGroups);
}

}  // namespace

Tool ShareGroupsTool() {
  return {
      .name = "kafka-share-groups",
      .about = "This tool helps to list, describe, reset and delete share groups.",
      .options = WithServerOptions({
          {.name = "--list", .help = "List the share groups"},
          {.name = "--describe", .help = "Show start offsets and lag, members or state"},
          {.name = "--delete", .help = "Delete share groups without members"},
          {.name = "--delete-offsets", .help = "Delete one group's offsets of --topic"},
          {.name = "--reset-offsets", .help = "Set the start offsets of a group without members"},
          {.name = "--group", .value = "name", .help = "A group to act on", .repeated = true},
          {.name = "--all-groups", .help = "Act on every share group"},
          {.name = "--topic",
           .value = "name[:0,1]",
           .help = "A topic; for a reset also some of its partitions",
           .repeated = true},
          {.name = "--all-topics", .help = "Reset every partition that the group knows"},
          {.name = "--offsets", .help = "With --describe: start offsets and lag; the default"},
          {.name = "--members", .help = "With --describe: the members"},
          {.name = "--state",
           .value = "[states]",
           .help = "Show the state; with --list also a filter"},
          {.name = "--verbose", .help = "With --describe: more columns"},
          {.name = "--dry-run", .help = "Only show the new offsets"},
          {.name = "--execute", .help = "Set the new offsets"},
          {.name = "--to-earliest", .help = "Reset to the start of the log"},
          {.name = "--to-latest", .help = "Reset to the end of the log"},
          {.name = "--to-datetime", .value = "time", .help = "Reset to YYYY-MM-DDThh:mm:ss.sss"},
          {.name = "--to-current", .help = "Keep the start offset; without one, the end"},
          {.name = "--to-offset", .value = "offset", .help = "Reset to this offset"},
          {.name = "--from-file", .value = "file", .help = "Reset to what --export printed"},
          {.name = "--export", .help = "Print the new offsets as CSV"},
          {.name = "--timeout", .value = "ms", .help = "Request timeout"},
      }),
      .run = &RunShareGroups};
}

}  // namespace kronika::cmd
