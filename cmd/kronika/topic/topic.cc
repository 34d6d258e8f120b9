// `kronika topic`: the table of its commands, and `topic list`.
//
// Main thread.
#include <cstdio>
#include <set>

#include "client/admin/admin.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/name_filter.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/topic/topic_create.h"
#include "cmd/kronika/topic/topic_delete.h"
#include "cmd/kronika/topic/topic_describe.h"
#include "cmd/kronika/topic/topic_records.h"

namespace kronika::cmd {
namespace {

using client::Cluster;

int TopicList(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto named = ReadNameFilter(arguments, "TOPIC");
  if (!named) return UsageError(named.error());
  if (arguments.Has("--deleted")) return ListDeletedTopics(*named, cluster, format);
  auto info = cluster.Describe(std::nullopt);
  if (!info) return OperationError(info.error());
  Table table({{"NAME", "name"},
               {"PARTITIONS", "partitions", CellKind::kNumber},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"ID", "id"},
               {"INTERNAL", "internal", CellKind::kYesOrNo, ShownIn::kWide},
               {"BROKERS", "brokers", CellKind::kNumbers, ShownIn::kWide}});
  std::size_t hidden = 0;
  for (const auto& topic : info->topics) {
    if (!(*named)(topic.name)) continue;
    if (topic.internal && !arguments.Has("--internal")) {
      ++hidden;
      continue;
    }
    const std::size_t replicas =
        topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size();
    std::set<std::int32_t> brokers;
    for (const auto& each : topic.partitions)
      brokers.insert(each.replicas.begin(), each.replicas.end());
    table.Add({topic.name, std::to_string(topic.partitions.size()), std::to_string(replicas),
               topic.id.IsZero() ? "" : topic.id.ToString(), topic.internal ? "yes" : "no",
               JoinNumbers({brokers.begin(), brokers.end()})});
  }
  Print(format, table);
  if (hidden > 0) {
    std::fprintf(stderr, "kronika: %zu internal topic%s not listed; --internal lists all\n", hidden,
                 hidden == 1 ? " is" : "s are");
  }
  return kExitOk;
}

constexpr Option kTopic{.name = "TOPIC", .help = "The topic's name", .required = true};
constexpr Option kTopicNames{
    .name = "TOPIC", .help = "The topics' names", .required = true, .repeated = true};
constexpr Option kTopicId{
    .name = "--id",
    .value = "ID",
    .help = "Topic id, to choose among topics of the same name; see `topic list [--deleted]`"};

}  // namespace

CommandList TopicCommands() {
  return {{.noun = "topic",
           .verb = "create",
           .help = "Create topics and wait until each partition has a leader",
           .options = WithClientOptions(
               {kTopicNames,
                {.name = "--partitions",
                 .short_name = "-p",
                 .value = "N",
                 .help = "Number of partitions; -1 uses the cluster's default",
                 .default_value = "-1"},
                {.name = "--replication-factor",
                 .short_name = "-r",
                 .value = "N",
                 .help = "Replicas per partition; -1 uses the cluster's default",
                 .default_value = "-1"},
                {.name = "--config",
                 .short_name = "-c",
                 .value = "KEY=VALUE",
                 .help = "Set a topic config; repeatable",
                 .repeated = true},
                {.name = "--if-not-exists", .help = "Do not fail if the topic already exists"},
                kDryRunOption}),
           .run = &RunTopicCreate},
          {.noun = "topic",
           .verb = "list",
           .help = "List topics",
           .options = WithClientOptions(
               {{.name = "TOPIC", .help = "Only these topics", .repeated = true},
                kRegexOption,
                {.name = "--internal", .help = "Include internal topics"},
                {.name = "--deleted", .help = "List deleted topics that can still be restored"},
                kWatchOption}),
           .run = &Watched<TopicList>},
          TopicDescribeCommand(),
          {.noun = "topic",
           .verb = "delete",
           .help = "Delete topics and their records",
           .options = WithClientOptions(
               {kTopicNames,
                kRegexOption,
                {.name = "--now",
                 .help = "Delete permanently; if several live or deleted topics have the name, add "
                         "--id or --deleted"},
                {.name = "--deleted",
                 .help = "With --now: purge all deleted topics of the name, and never a live one"},
                kTopicId,
                {.name = "--force", .help = "Do not prompt before __consumer_offsets is deleted"},
                kDryRunOption}),
           .run = &RunTopicDelete},
          {.noun = "topic",
           .verb = "undelete",
           .help = "Restore deleted topics with their records, configs and group offsets",
           .options = WithClientOptions({kTopicNames,
                                         {.name = "--as",
                                          .value = "NAME",
                                          .help = "Restore under this name, without group offsets"},
                                         kTopicId}),
           .run = &RunTopicUndelete},
          {.noun = "topic",
           .verb = "produce",
           .help = "Produce one record for each line of standard input",
           .options = WithClientOptions(ProduceOptions(kTopic)),
           .run = &RunTopicProduce},
          {.noun = "topic",
           .verb = "consume",
           .help = "Consume topics and print their records",
           .options = WithClientOptions(ConsumeOptions(kTopicNames)),
           .run = &RunTopicConsume}};
}

}  // namespace kronika::cmd
