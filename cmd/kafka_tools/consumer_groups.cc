// kafka-consumer-groups.sh: its options, and the actions that list and delete.
//
// Kafka's tool ends with exit code 0 when the cluster refuses something, and scripts rely on that.
// So does this one; a cluster that does not answer gives exit code 1.
#include "cmd/kafka_tools/consumer_groups.h"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <set>
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/text_pattern.h"

namespace kronika::cmd {
namespace {

using kafka::KafkaError;

// Without the groups of Kafka Connect and the like.
Result<std::vector<client::ListedGroup>> ListConsumerGroups(client::Cluster& cluster,
                                                            const client::GroupFilter& filter) {
  auto listed = client::ListGroups(cluster, filter);
  if (!listed) return listed;
  std::erase_if(*listed, [](const auto& each) {
    return !each.protocol_type.empty() && each.protocol_type != "consumer";
  });
  return listed;
}

// The names in `text`, spelled as in `valid`. `complaint` has places for both.
Result<std::vector<std::string>> ParseNames(const std::string& text,
                                            const std::vector<std::string>& valid,
                                            std::string_view complaint) {
  std::vector<std::string> out;
  for (const std::string_view name : SplitAt(text, ',')) {
    const auto found = std::ranges::find(valid, JavaLowerCase(JavaTrim(name)), &JavaLowerCase);
    if (found == valid.end())
      return BadInput(fmt::format(fmt::runtime(complaint), text, fmt::join(valid, ", ")));
    out.push_back(*found);
  }
  return out;
}

Status PrintGroupList(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto states,
                 ParseNames(arguments.Text("--state"),
                            {"PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty",
                             "Assigning", "Reconciling"},
                            "Invalid state list '{}'. Valid states are: {}"));
  KRONIKA_ASSIGN(const auto types, ParseNames(arguments.Text("--type"), {"Consumer", "Classic"},
                                              "Invalid types list '{}'. Valid types are: {}"));
  KRONIKA_ASSIGN(auto listed, ListConsumerGroups(cluster, {.states = states, .types = types}));
  ArrangeAsJava(listed, kJavaCapacity, [](const auto& each) { return JavaHashOf(each.group); });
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

Status RunDeleteGroups(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto groups, ChosenGroups(cluster, arguments));
  std::vector<std::string> deleted, failures;
  Status answered;
  for (const std::string& group : InJavaOrder(groups)) {
    client::Coordinator coordinator(cluster, group);
    const Status done = client::DeleteGroup(coordinator, cluster.RequestDeadline());
    if (done) {
      deleted.push_back("'" + Printable(group) + "'");
      continue;
    }
    if (!ExceptionOf(done.error())) answered = done;
    failures.push_back(fmt::format("* Group '{}' could not be deleted due to: {}", Printable(group),
                                   DescribeAsJava(done.error())));
  }
  if (failures.empty()) {
    PrintLine(fmt::format("Deletion of requested consumer groups ({}) was successful.",
                          fmt::join(deleted, ", ")));
    return {};
  }
  PrintLine(fmt::format("\nError: Deletion of some consumer groups failed:\n{}",
                        fmt::join(failures, "\n")));
  if (!deleted.empty())
    PrintLine(fmt::format("\nThese consumer groups were deleted successfully: {}",
                          fmt::join(deleted, ", ")));
  return answered;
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

UseCheck CheckViews(const Arguments& arguments) {
  const bool describe = arguments.Has("--describe"), list = arguments.Has("--list");
  for (const auto& [option, available] :
       std::initializer_list<std::pair<std::string_view, bool>>{{"--members", describe},
                                                                {"--offsets", describe},
                                                                {"--verbose", describe},
                                                                {"--state", describe || list},
                                                                {"--type", list}}) {
    if (available || !arguments.Has(option)) continue;
    return Misuse(
        fmt::format("Option(s) [{}] are unavailable given other options on the command line",
                    option.substr(2)));
  }
  if (arguments.Has("--members") + arguments.Has("--offsets") + arguments.Has("--state") > 1)
    return Misuse(
        "Option [describe] takes at most one of these options: [members], [offsets], [state]");
  if (describe && !arguments.Text("--state").empty())
    return Misuse("Option [describe] does not take a value for [state]");
  return {};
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
  if (arguments.Has("--delete-offsets")) {
    if (!arguments.Has("--group") || !arguments.Has("--topic"))
      return Misuse("Option [delete-offsets] takes the following options: [group], [topic]");
    if (arguments.List("--group").size() > 1)
      return Misuse("Found multiple arguments for option group, but you asked for only one");
  }
  if (arguments.Has("--reset-offsets")) KRONIKA_TRY(CheckResetUse(arguments));
  // Kafka's tool would delete in spite of it.
  KRONIKA_TRY(Exclude(arguments, "--dry-run", {"--delete", "--delete-offsets"}));
  KRONIKA_TRY(Exclude(arguments, "--group", {"--all-groups", "--list"}));
  return Exclude(arguments, "--topic", {"--list", "--describe"});
}

Status ActOnGroups(const Arguments& arguments) {
  if (arguments.Has("--validate-regex")) {
    const std::string& text = arguments.Text("--validate-regex");
    const auto pattern = TextPattern::Compile(text);
    PrintLine(fmt::format("The regular expression `{}` is {}.", text,
                          pattern ? "valid" : "invalid: " + pattern.error().text));
    return {};
  }
  KRONIKA_ASSIGN(auto options, ReadServerOptions(arguments));
  KRONIKA_TRY(TakeTimeoutOption(arguments, options));
  client::Cluster cluster(options);
  KRONIKA_TRY(cluster.DescribeBrokers());
  if (arguments.Has("--list")) return PrintGroupList(cluster, arguments);
  if (arguments.Has("--describe")) return DescribeChosenGroups(cluster, arguments);
  if (arguments.Has("--delete")) return RunDeleteGroups(cluster, arguments);
  if (arguments.Has("--delete-offsets")) return DeleteGroupOffsets(cluster, arguments);
  return ResetChosenGroups(cluster, arguments);
}

ToolEnd RunGroups(const Arguments& arguments) {
  KRONIKA_TRY(CheckGroupsUse(arguments));
  const Status done = ActOnGroups(arguments);
  if (done) return kExitOk;
  const Error& error = done.error();
  if (error.code == ErrorCode::kInvalidArgument && error.where.empty()) return Misuse(error.text);
  const std::string failed = "\nError: Executing consumer group command failed due to ";
  const auto exception = ExceptionOf(error);
  if (!exception) {
    PrintLine(failed + Printable(error.Describe()));
    return kExitError;
  }
  const bool wrapped = !arguments.Has("--reset-offsets");
  PrintLine(failed + (wrapped ? exception->Describe() : Printable(exception->message)));
  PrintErrorLine((wrapped ? "java.util.concurrent.ExecutionException: " : "") +
                 exception->Describe());
  return kExitOk;
}

}  // namespace

Result<std::vector<std::string>> ChosenGroups(client::Cluster& cluster,
                                              const Arguments& arguments) {
  const auto& given = arguments.List("--group");
  std::set<std::string> groups(given.begin(), given.end());
  if (arguments.Has("--all-groups")) {
    KRONIKA_ASSIGN(const auto listed, ListConsumerGroups(cluster, {}));
    for (const auto& each : listed) groups.insert(each.group);
  }
  return std::vector(groups.begin(), groups.end());
}

Result<std::vector<client::TopicPartition>> ChosenPartitions(client::Cluster& cluster,
                                                             const Arguments& arguments) {
  const auto choices = ReadChoices(arguments, "--topic");
  if (!choices) return BadInput("Invalid topic arg: " + choices.error().text);
  std::set<client::TopicPartition> out;
  std::vector<std::string> whole;
  for (const auto& [topic, partitions] : *choices) {
    if (partitions.empty()) whole.push_back(topic);
    for (const std::int32_t partition : partitions) out.insert({topic, partition});
  }
  KRONIKA_ASSIGN(const auto info, cluster.Describe(whole));
  for (const client::TopicInfo& topic : info.topics) {
    if (topic.partitions.empty()) out.insert({topic.name, -1});
    for (const auto& each : topic.partitions) out.insert({topic.name, each.index});
  }
  return std::vector(out.begin(), out.end());
}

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
          {.name = "--to-current", .help = "Reset to what is committed"},
          {.name = "--to-offset", .value = "offset", .help = "Reset to this offset"},
          {.name = "--shift-by", .value = "n", .help = "Move by n records; negative: back"},
          {.name = "--to-datetime", .value = "time", .help = "Reset to YYYY-MM-DDThh:mm:ss.sss"},
          {.name = "--by-duration", .value = "PnDTnHnMnS", .help = "Reset to this long ago"},
          {.name = "--from-file", .value = "file", .help = "Reset to what --export printed"},
          {.name = "--timeout", .value = "ms", .help = "The limit of each request"},
      }),
      .run = &RunGroups};
}

}  // namespace kronika::cmd
