// kafka-consumer-groups.sh: its options, and the actions that list and delete.
#include <fmt/format.h>
#include <algorithm>
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/groups/group_tools.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/text_pattern.h"

namespace kronika::cmd {
namespace {

using kafka::KafkaError;

Status PrintGroupList(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto states,
                 ParseNames(arguments.Text("--state"),
                            {"PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty",
                             "Assigning", "Reconciling"},
                            "Invalid state list '{}'. Valid states are: {}"));
  KRONIKA_ASSIGN(const auto types, ParseNames(arguments.Text("--type"), {"Consumer", "Classic"},
                                              "Invalid types list '{}'. Valid types are: {}"));
  KRONIKA_ASSIGN(const auto listed, ListGroupsOfKind(cluster, GroupKind::kConsumer,
                                                     {.states = states, .types = types}));
  if (!arguments.Has("--state") && !arguments.Has("--type")) {
    for (const auto& each : listed) PrintLine(Printable(each.group));
    return {};
  }
  PaddedRows rows;
  std::size_t width = 15;
  for (const auto& each : listed) {
    width = std::max(width, Printable(each.group).size());
    rows.push_back(
        {each.group, JavaLowerCase(each.type) == "consumer" ? "Consumer" : "Classic", each.state});
  }
  PrintPadded({{"GROUP", width + 10},
               {.title = "TYPE", .width = 20, .shown = arguments.Has("--type")},
               {.title = "STATE", .width = 20, .shown = arguments.Has("--state")}},
              rows);
  return {};
}

Status DeleteGroupOffsets(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(auto chosen, ChosenPartitions(cluster, arguments));
  auto asked = chosen;
  std::erase_if(asked, [](const auto& each) { return each.partition < 0; });
  client::Coordinator coordinator(cluster, arguments.Text("--group"));
  const auto answer = client::DeleteOffsets(coordinator, asked, cluster.RequestDeadline());
  client::PartitionErrors errors;
  if (answer) {
    errors = *answer;
    PrintLine(errors.empty()
                  ? fmt::format("Request succeeded for deleting offsets from group {}.",
                                Printable(coordinator.group()))
                  : "\nError: Encountered some partition-level error, see the follow-up details.");
  } else {
    const auto exception = ExceptionOf(answer.error());
    if (!exception) return std::unexpected(answer.error());
    PrintLine("\nError: " + exception->message);
    for (const auto& each : asked) errors[each] = exception->error;
  }
  // Kafka's tool sorts them as text.
  std::ranges::sort(chosen, {},
                    [](const auto& each) { return each.topic + std::to_string(each.partition); });
  PaddedRows rows;
  for (const auto& each : chosen) {
    if (each.partition < 0) errors[each] = KafkaError::kUnknownTopicOrPartition;
    rows.push_back(
        {each.topic, each.partition < 0 ? "-" : std::to_string(each.partition),
         errors.contains(each) ? "Error: " + ExceptionOf(errors[each]).Describe() : "Successful"});
  }
  PrintLine("");
  PrintPadded({{"TOPIC", 15, true}, {"PARTITION", 10}, {"STATUS", 15}}, rows);
  for (const auto& [where, error] : errors) {
    if (error == KafkaError::kTopicAuthorizationFailed)
      return std::unexpected(client::FromKafka(error, where.Describe()));
  }
  return {};
}

UseCheck CheckResetUse(const Arguments& arguments) {
  if (!arguments.Has("--dry-run") && !arguments.Has("--execute")) {
    PrintErrorLine(
        "WARN: No action will be performed as the --execute option is missing. In version 5.0, "
        "this command will require either --dry-run or --execute to be specified. You should add "
        "the --dry-run option explicitly if you are scripting this command and want to keep the "
        "current default behavior without prompting.");
  }
  KRONIKA_TRY(CheckOneScenario(arguments));
  if (arguments.Has("--all-topics") || arguments.Has("--topic") || arguments.Has("--from-file"))
    return {};
  return Misuse("One of the reset scopes should be defined: --all-topics, --topic.");
}

UseCheck CheckGroupsUse(const Arguments& arguments) {
  if (!arguments.Has("--validate-regex")) KRONIKA_TRY(Require(arguments, {"--bootstrap-server"}));
  KRONIKA_TRY(RequireOneAction(arguments, {"--list", "--describe", "--delete", "--reset-offsets",
                                           "--delete-offsets", "--validate-regex"}));
  KRONIKA_TRY(CheckViews(arguments));
  for (const std::string_view action : {"--describe", "--delete", "--reset-offsets"}) {
    if (arguments.Has(action) && !arguments.Has("--group") && !arguments.Has("--all-groups"))
      return Misuse(fmt::format("Option [{}] takes one of these options: [group], [all-groups]",
                                action.substr(2)));
  }
  if (arguments.Has("--delete") && arguments.Has("--topic"))
    return Misuse(
        "The consumer does not support topic-specific offset deletion from a consumer group.");
  if (arguments.Has("--reset-offsets")) KRONIKA_TRY(CheckResetUse(arguments));
  return CheckScope(arguments);
}

Status ActOnGroups(client::Cluster& cluster, const Arguments& arguments) {
  if (arguments.Has("--list")) return PrintGroupList(cluster, arguments);
  if (arguments.Has("--describe")) return DescribeConsumerGroups(cluster, arguments);
  if (arguments.Has("--delete-offsets")) return DeleteGroupOffsets(cluster, arguments);
  if (!arguments.Has("--delete"))
    return ResetChosenGroups(cluster, arguments, GroupKind::kConsumer);
  KRONIKA_ASSIGN(const auto groups, ChosenGroups(cluster, arguments, GroupKind::kConsumer));
  return DeleteChosenGroups(cluster, groups, GroupKind::kConsumer, {});
}

ToolEnd RunGroups(const Arguments& arguments) {
  KRONIKA_TRY(CheckGroupsUse(arguments));
  if (!arguments.Has("--validate-regex"))
    return RunGroupTool(arguments, GroupKind::kConsumer, &ActOnGroups);
  const std::string& text = arguments.Text("--validate-regex");
  const auto pattern = TextPattern::Compile(text);
  PrintLine(fmt::format("The regular expression `{}` is {}.", text,
                        pattern ? "valid" : "invalid: " + pattern.error().text));
  return kExitOk;
}

}  // namespace

Tool ConsumerGroupsTool() {
  return {
      .name = "kafka-consumer-groups",
      .about =
          "This tool helps to list all consumer groups, describe a consumer group, delete consumer "
          "group info, or reset consumer group offsets.",
      .options = WithServerOptions({
          {.name = "--list", .help = "List the groups"},
          {.name = "--describe", .help = "Show offsets and lag, members or state"},
          {.name = "--delete", .help = "Delete groups without members"},
          {.name = "--delete-offsets", .help = "Delete one group's offsets of --topic"},
          {.name = "--reset-offsets", .help = "Set the offsets of groups without members"},
          {.name = "--validate-regex",
           .value = "regex",
           .help = "Check a pattern for subscriptions"},
          {.name = "--group", .value = "name", .help = "A group to act on", .repeated = true},
          {.name = "--all-groups", .help = "Act on every group"},
          {.name = "--topic",
           .value = "name[:0,1]",
           .help = "A topic, or some of its partitions",
           .repeated = true},
          {.name = "--all-topics", .help = "Reset every partition that the group has an offset of"},
          {.name = "--offsets", .help = "With --describe: offsets and lag; the default"},
          {.name = "--members", .help = "With --describe: the members"},
          {.name = "--state",
           .value = "[states]",
           .help = "Show the state; with --list also a filter"},
          {.name = "--type",
           .value = "[types]",
           .help = "With --list: show the type; also a filter"},
          {.name = "--verbose", .help = "With --describe: more columns"},
          {.name = "--dry-run", .help = "Only show the new offsets; the default"},
          {.name = "--execute", .help = "Commit the new offsets"},
          {.name = "--export", .help = "Print the new offsets as CSV"},
          {.name = "--to-earliest", .help = "Reset to the start of the log"},
          {.name = "--to-latest", .help = "Reset to the end of the log"},
          {.name = "--to-current", .help = "Reset to the committed offset"},
          {.name = "--to-offset", .value = "offset", .help = "Reset to this offset"},
          {.name = "--shift-by", .value = "n", .help = "Shift offsets by n, which may be negative"},
          {.name = "--to-datetime", .value = "time", .help = "Reset to YYYY-MM-DDThh:mm:ss.sss"},
          {.name = "--by-duration", .value = "PnDTnHnMnS", .help = "Reset to this long ago"},
          {.name = "--from-file", .value = "file", .help = "Reset to what --export printed"},
          {.name = "--timeout", .value = "ms", .help = "Request timeout"},
      }),
      .run = &RunGroups};
}

}  // namespace kronika::cmd
