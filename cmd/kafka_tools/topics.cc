// kafka-topics.sh: lists, makes, enlarges and deletes topics; what it describes is in
// topics_describe.cc.
#include "cmd/kafka_tools/topics.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/admin/admin.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/offsets_deletion.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/matching_topics.h"
#include "cmd/kafka_tools/tool.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"

namespace kronika::cmd {
namespace {

using kafka::KafkaError;

constexpr std::string_view kActions[] = {"--alter", "--create", "--describe", "--list", "--delete"};
constexpr std::string_view kReports[] = {"--under-replicated-partitions",
                                         "--unavailable-partitions", "--under-min-isr-partitions",
                                         "--at-min-isr-partitions"};

// The actions that an option goes with.
struct Use {
  std::string_view option;
  std::vector<std::string_view> actions;
};
const std::vector<Use>& Uses() {
  static const std::vector<Use> kUses = {{"--config", {"--alter", "--create"}},
                                         {"--partitions", {"--alter", "--create"}},
                                         {"--replication-factor", {"--create"}},
                                         {"--replica-assignment", {"--alter", "--create"}},
                                         {"--under-replicated-partitions", {"--describe"}},
                                         {"--under-min-isr-partitions", {"--describe"}},
                                         {"--at-min-isr-partitions", {"--describe"}},
                                         {"--unavailable-partitions", {"--describe"}},
                                         {"--topics-with-overrides", {"--describe"}},
                                         {"--if-exists", {"--alter", "--delete", "--describe"}},
                                         {"--if-not-exists", {"--create"}},
                                         {"--exclude-internal", {"--list", "--describe"}}};
  return kUses;
}

std::expected<void, WrongUse> CheckUses(const Arguments& arguments) {
  for (const Use& use : Uses()) {
    std::vector<std::string_view> wrong;
    std::ranges::copy_if(kActions, std::back_inserter(wrong), [&](std::string_view action) {
      return std::ranges::find(use.actions, action) == use.actions.end();
    });
    if (std::ranges::find(kReports, use.option) != std::end(kReports))
      wrong.emplace_back("--topics-with-overrides");
    if (auto well = Exclude(arguments, use.option, wrong); !well) return well;
  }
  if (!arguments.Has("--create")) return {};
  return Exclude(arguments, "--replica-assignment", {"--partitions", "--replication-factor"});
}

std::expected<void, WrongUse> Check(const Arguments& arguments) {
  const auto actions =
      std::ranges::count_if(kActions, [&](auto action) { return arguments.Has(action); });
  if (actions != 1) {
    return std::unexpected(
        WrongUse{"Command must include exactly one action: --list, --describe, --create, --alter "
                 "or --delete"});
  }
  if (arguments.Has("--describe") && arguments.Has("--if-exists") && !arguments.Has("--topic") &&
      !arguments.Has("--topic-id")) {
    return std::unexpected(WrongUse{"--topic or --topic-id is required to describe a topic"});
  }
  if (!arguments.Has("--list") && !arguments.Has("--describe")) {
    if (auto well = Require(arguments, {"--topic"}); !well) return well;
  }
  if (arguments.Has("--alter")) {
    if (arguments.Has("--config")) {
      return std::unexpected(
          WrongUse{"Option combination \"[bootstrap-server],[config]\" can't be used with option "
                   "\"[alter]\" (the kafka-configs CLI supports altering topic configs with a "
                   "--bootstrap-server option)"});
    }
    if (auto well = Require(arguments, {"--partitions"}); !well) return well;
  }
  return CheckUses(arguments);
}

std::optional<std::string> PatternOf(const Arguments& arguments) {
  return arguments.Has("--topic") ? std::optional(arguments.Text("--topic")) : std::nullopt;
}

std::expected<std::vector<client::TopicInfo>, TopicFailure> Matching(client::Cluster& cluster,
                                                                     const Arguments& arguments) {
  auto topics = MatchingTopics(cluster, PatternOf(arguments), !arguments.Has("--exclude-internal"));
  if (!topics) return std::unexpected(TextOf(topics.error()));
  const bool needs = arguments.Has("--topic") && !arguments.Has("--list");
  if (topics->empty() && needs && !arguments.Has("--if-exists")) {
    return std::unexpected(
        fmt::format("Topic '{}' does not exist as expected", arguments.Text("--topic")));
  }
  return std::move(*topics);
}

TopicEnd PrintTopicList(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto topics, Matching(cluster, arguments));
  if (topics.empty()) PrintLine("");
  for (const auto& topic : topics) PrintLine(topic.name);
  return {};
}

// "1:2,2:3": the replicas of each partition.
std::expected<std::vector<std::vector<std::int32_t>>, TopicFailure> ReadAssignment(
    std::string_view text) {
  std::vector<std::vector<std::int32_t>> out;
  for (const std::string_view word : SplitAt(text, ',')) {
    std::string one(word);
    std::ranges::replace(one, ':', ',');
    std::erase(one, ' ');
    auto replicas = ParseNumbers(one);
    if (!replicas) return std::unexpected(replicas.error().text);
    out.push_back(std::move(*replicas));
    if (out.back().size() != out.front().size()) {
      return std::unexpected(fmt::format("Partition {} has different replication factor: [{}]",
                                         out.size() - 1, fmt::join(out.back(), ", ")));
    }
  }
  return out;
}

// The number given for `option`, or -1.
std::expected<std::int32_t, TopicFailure> ReadCount(const Arguments& arguments,
                                                    std::string_view option,
                                                    std::string_view wrong) {
  if (!arguments.Has(option)) return -1;
  const auto count = ParseWhole<std::int32_t>(arguments.Text(option));
  if (!count || *count < 1) return std::unexpected(std::string(wrong));
  return *count;
}

TopicEnd Create(client::Cluster& cluster, const Arguments& arguments) {
  const std::string& name = arguments.Text("--topic");
  if (name.find_first_of("._") != std::string::npos) {
    PrintLine(
        "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore "
        "('_') could collide. To avoid issues it is best to use either, but not both.");
  }
  KRONIKA_ASSIGN(const auto partitions,
                 ReadCount(arguments, "--partitions", "The partitions must be greater than 0"));
  KRONIKA_ASSIGN(const auto replicas,
                 ReadCount(arguments, "--replication-factor",
                           "The replication factor must be between 1 and 32767 inclusive"));
  KRONIKA_ASSIGN(const auto assignment, ReadAssignment(arguments.Text("--replica-assignment")));
  kafka::CreateTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(cluster.options().request_timeout.count());
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = partitions;
  topic.replication_factor = static_cast<std::int16_t>(replicas);
  for (const auto& brokers : assignment) {
    topic.assignments.push_back(
        {.partition_index = static_cast<std::int32_t>(topic.assignments.size()),
         .broker_ids = brokers});
  }
  std::vector<std::pair<std::string, std::string>> configs;
  for (const auto& config : arguments.List("--config")) {
    auto pair = SplitPair(config, '=');
    if (!pair) {
      return std::unexpected(
          "requirement failed: Invalid topic config: all configs to be added must be in the "
          "format \"key=val\".");
    }
    configs.push_back(std::move(*pair));
  }
  for (const auto& [key, value] : configs) topic.configs.push_back({.name = key, .value = value});
  const auto answer = cluster.CallAny(request);
  if (!answer) return std::unexpected(answer.error().Describe());
  const auto& made = answer->topics.front();
  if (made.error_code == KafkaError::kTopicAlreadyExists && arguments.Has("--if-not-exists"))
    return {};
  if (made.error_code != KafkaError::kNone)
    return std::unexpected(FailureOf(made.error_code, made.error_message));
  PrintLine(fmt::format("Created topic {}.", name));
  return {};
}

TopicEnd Alter(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto topics, Matching(cluster, arguments));
  KRONIKA_ASSIGN(const auto count,
                 ReadCount(arguments, "--partitions", "The partitions must be greater than 0"));
  KRONIKA_ASSIGN(const auto assignment, ReadAssignment(arguments.Text("--replica-assignment")));
  if (topics.empty()) return {};
  kafka::CreatePartitionsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(cluster.options().request_timeout.count());
  for (const auto& known : topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = known.name;
    topic.count = count;
    topic.assignments = std::nullopt;
    if (assignment.empty()) continue;
    topic.assignments.emplace();
    for (std::size_t i = known.partitions.size(); i < assignment.size(); ++i)
      topic.assignments->push_back({.broker_ids = assignment[i]});
  }
  const auto answer = cluster.CallAny(request);
  if (!answer) return std::unexpected(answer.error().Describe());
  for (const auto& each : answer->results) {
    if (each.error_code != KafkaError::kNone)
      return std::unexpected(FailureOf(each.error_code, each.error_message));
  }
  return {};
}

TopicEnd RunDeleteTopics(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto topics, Matching(cluster, arguments));
  for (const auto& topic : topics) {
    if (!ConfirmDeletion(topic.name, false))
      return std::unexpected("Not confirmed: no topic was deleted.");
  }
  for (const auto& topic : topics) {
    if (auto gone = client::DeleteTopic(cluster, topic.name); !gone)
      return std::unexpected(gone.error().text);
  }
  return {};
}

TopicEnd Act(client::Cluster& cluster, const Arguments& arguments) {
  if (arguments.Has("--create")) return Create(cluster, arguments);
  if (arguments.Has("--alter")) return Alter(cluster, arguments);
  if (arguments.Has("--list")) return PrintTopicList(cluster, arguments);
  if (arguments.Has("--delete")) return RunDeleteTopics(cluster, arguments);
  return DescribeTopics(cluster, arguments);
}

ToolEnd RunTopics(const Arguments& arguments) {
  if (!arguments.Has("--bootstrap-server")) return FailTool("--bootstrap-server must be specified");
  KRONIKA_TRY(Check(arguments));
  const auto options = ReadServerOptions(arguments);
  if (!options) return FailTool(options.error().Describe());
  client::Cluster cluster(*options);
  const TopicEnd end = Act(cluster, arguments);
  if (end) return kExitOk;
  PrintLine("Error while executing topic command : " + end.error());
  return kExitError;
}

}  // namespace

TopicFailure FailureOf(KafkaError error, const std::optional<std::string>& told) {
  if (error == KafkaError::kTopicAuthorizationFailed) return client::FromKafka(error, "").text;
  return told && !told->empty() ? *told : std::string(kafka::Text(error));
}

Tool TopicsTool() {
  return {
      .name = "kafka-topics",
      .about = "This tool helps to create, delete, describe, or change a topic.",
      .options = WithServerOptions(
          {{.name = "--list", .help = "List the topics"},
           {.name = "--create", .help = "Create a topic"},
           {.name = "--delete", .help = "Delete topics"},
           {.name = "--alter", .help = "Increase the number of partitions"},
           {.name = "--describe", .help = "Show topics, their configs and partitions"},
           {.name = "--topic",
            .value = "topic",
            .help = "A regular expression; with --create the new topic's name"},
           {.name = "--topic-id", .value = "id", .help = "The topic to describe, by its id"},
           {.name = "--config",
            .value = "name=value",
            .help = "A config of the new topic; may be repeated",
            .repeated = true},
           {.name = "--partitions", .value = "number", .help = "Total number of partitions"},
           {.name = "--replication-factor",
            .value = "number",
            .help = "Replicas of each partition"},
           {.name = "--replica-assignment",
            .value = "1:2,2:3",
            .help = "The brokers of each partition"},
           {.name = "--under-replicated-partitions",
            .help = "Describe only under-replicated partitions"},
           {.name = "--unavailable-partitions",
            .help = "Describe only partitions without a leader"},
           {.name = "--under-min-isr-partitions",
            .help =
                "Describe only partitions with fewer in-sync replicas than min.insync.replicas"},
           {.name = "--at-min-isr-partitions",
            .help = "Describe only partitions with exactly min.insync.replicas in sync"},
           {.name = "--topics-with-overrides", .help = "Describe only topics with configs"},
           {.name = "--if-exists", .help = "A topic that does not exist is no error"},
           {.name = "--if-not-exists", .help = "A topic that exists is no error"},
           {.name = "--exclude-internal", .help = "Exclude internal topics"},
           {.name = "--partition-size-limit-per-response",
            .value = "number",
            .help = "Maximum partitions per response"}}),
      .run = &RunTopics,
      .refused = {kZooKeeper}};
}

}  // namespace kronika::cmd
